package engine

import (
	"net/netip"
	"strings"

	"testudo/internal/analysis/fold"
	"testudo/internal/analysis/match"
	"testudo/internal/analysis/rule"
)

// key is a property of events by which an index finds rules.
type key struct {
	kind    keyKind
	literal int32        // for hasLiteral
	subject rule.Subject // unless the kind is hasDecoder
	text    string       // for hasDecoder and hasValue
	network netip.Prefix // for inNetwork
}

type keyKind uint8

// The kinds of keys. Among equally good keys, an earlier kind wins.
const (
	hasDecoder keyKind = iota
	hasValue
	inNetwork
	hasLiteral
	isPresent
)

// fewSiblings is the number of siblings that cost as much to try as to look at one
// more field.
const fewSiblings = 4

// chooseKeys returns for each sibling keys of which an event must have one to match
// it, nil if there are none. It takes the condition that the fewest siblings share:
// of a thousand rules for one decoder, each is found by its own field value.
func chooseKeys(siblings []*rule.Node) [][]key {
	choices := make([][][]key, len(siblings))
	users := make(map[key]int, len(siblings))
	for i, n := range siblings {
		choices[i] = possibleKeys(n.Rule)
		for _, keys := range choices[i] {
			for _, k := range keys {
				users[k]++
			}
		}
	}
	cost := func(keys []key) int {
		shared := fewSiblings
		for _, k := range keys {
			shared = max(shared, users[k])
		}
		if keys[0].kind == isPresent {
			shared = len(siblings)
		}
		return shared<<8 | int(keys[0].kind)
	}
	chosen := make([][]key, len(siblings))
	for i := range siblings {
		for _, keys := range choices[i] {
			if chosen[i] == nil || cost(keys) < cost(chosen[i]) {
				chosen[i] = keys
			}
		}
	}
	return chosen
}

// possibleKeys returns the keys of each condition by which a rule can be found.
func possibleKeys(r *rule.Rule) (choices [][]key) {
	for i := range r.Conditions {
		switch c := &r.Conditions[i]; c.Test {
		case rule.DecodedAs:
			choices = append(choices, []key{{kind: hasDecoder, text: c.Text}})
		case rule.Fits, rule.Equals, rule.InNetworks, rule.InList:
			choices = append(choices, keysOf(c))
		case rule.Diff, rule.FirstSeen:
			return choices // they remember the event even if a later condition fails
		}
	}
	return choices
}

// keysOf returns the keys of a condition on a text of the event, at least one.
func keysOf(c *rule.Condition) (keys []key) {
	switch values := exactValues(c); {
	case c.Negate:
	case values != nil:
		for _, value := range values {
			keys = append(keys, key{kind: hasValue, subject: c.Subject, text: value})
		}
	case c.Test == rule.InNetworks:
		for _, network := range c.Networks.Prefixes() {
			keys = append(keys, key{kind: inNetwork, subject: c.Subject, network: network})
		}
	default:
		for _, literal := range c.Literals {
			keys = append(keys, key{kind: hasLiteral, subject: c.Subject, literal: int32(literal)})
		}
	}
	if keys == nil {
		return []key{{kind: isPresent, subject: c.Subject}}
	}
	return keys
}

// plain are the characters that stand for themselves in all pattern languages.
const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_/:, "

// exactValues returns the only texts, in lower case, that a condition can hold
// for. It returns nil if it doesn't know them.
func exactValues(c *rule.Condition) []string {
	if c.Subject == rule.Log || c.Negate {
		return nil
	}
	if c.Test == rule.Equals {
		return []string{fold.ToLower(strings.TrimSuffix(c.Text, "\n"))}
	}
	if c.Test != rule.Fits {
		return nil
	}
	var values []string
	for piece := range strings.SplitSeq(c.Pattern.String(), "|") {
		value, start := strings.CutPrefix(piece, "^")
		value, end := strings.CutSuffix(value, "$")
		allowed := plain
		if c.Pattern.Language() != match.PCRE2 {
			allowed += "."
		}
		if !start || !end || strings.Trim(value, allowed) != "" {
			return nil
		}
		values = append(values, fold.ToLower(value))
	}
	return values
}
