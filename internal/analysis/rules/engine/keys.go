package engine

import (
	"net/netip"
	"strings"

	"testudo/internal/analysis/pattern/match"
	"testudo/internal/analysis/rules/rule"
	"testudo/internal/platform/fold"
)

// key is a property of an event, such as a field's value, under which an index files a
// rule.
type key struct {
	kind    keyKind
	literal int32        // the literal's number, if kind is hasLiteral
	subject rule.Subject // the field; unused if kind is hasDecoder
	text    string       // decoder name for hasDecoder, field value for hasValue
	network netip.Prefix // the network, if kind is inNetwork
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

// fewSiblings is the break-even point of the index: trying this many sibling rules
// costs about as much as looking up one more field.
const fewSiblings = 4

// chooseKeys returns the keys under which to index each sibling rule, or nil for a rule
// that can't be indexed. An event can match a rule only if it has at least one of the
// rule's keys.
//
// The keys come from the condition that the rule shares with the fewest siblings. For
// example, a thousand rules for the same decoder are each indexed by their own field
// value, not by the decoder.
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

// possibleKeys returns the alternative ways to index a rule: one set of index keys for
// each of its suitable conditions.
func possibleKeys(r *rule.Rule) (choices [][]key) {
	for i := range r.Conditions {
		switch c := &r.Conditions[i]; c.Test {
		case rule.DecodedAs:
			choices = append(choices, []key{{kind: hasDecoder, text: c.Text}})
		case rule.Matches, rule.Equals, rule.InNetworks, rule.InList:
			choices = append(choices, keysOf(c))
		case rule.Diff, rule.FirstSeen:
			return choices // don't index by later conditions: this one has side effects, so it must still run
		}
	}
	return choices
}

// keysOf returns the keys of a condition on a field. It returns at least one.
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

// plain lists characters that have no special meaning in any pattern language.
const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_/:, "

// exactValues returns, in lower case, the only values that can meet a condition. It
// returns nil if they can't be listed.
func exactValues(c *rule.Condition) []string {
	if c.Subject == rule.Log || c.Negate {
		return nil
	}
	if c.Test == rule.Equals {
		return []string{fold.ToLower(strings.TrimSuffix(c.Text, "\n"))}
	}
	if c.Test != rule.Matches {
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
