package rulecheck

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"testudo/internal/analysis/pattern/match"
	"testudo/internal/analysis/rules/rule"
	"testudo/internal/platform/lazyregexp"
)

// pattern is a pattern as written in a rule or decoder.
type pattern struct {
	patternKey
	element string // name of the XML element, in lower case
	at      Place
	plain   bool // set for <action> without a type, which is compared as plain text
}

// defaultLanguage returns an element's default pattern language, or false if the
// element holds no pattern.
func defaultLanguage(element string) (match.Language, bool) {
	if element == "prematch" || element == "field" || element == "if_matched_regex" {
		return match.OSRegex, true
	}
	return rule.PatternLanguage(element)
}

// patterns returns the patterns of a definition. Repeated elements are concatenated
// into one pattern, except for <field>.
func (d *definition) patterns() (all []*pattern) {
	for _, e := range d.Children {
		name := strings.ToLower(e.Name)
		language, ok := defaultLanguage(name)
		if !ok {
			continue
		}
		p := first(all, func(p *pattern) bool { return p.element == name && name != "field" })
		if p == nil {
			p = &pattern{element: name, at: d.at(e)}
			all = append(all, p)
		}
		word, _ := e.Attr("type")
		named, typed := match.ParseLanguage(word)
		if typed && name != "if_matched_regex" && (named != match.OSMatch || d.Is("rule")) {
			language = named
		}
		p.language, p.plain = language, name == "action" && !typed
		p.text += e.Text
	}
	return all
}

func (c *checker) checkPatterns(d *definition) {
	c.checkAttributes(d)
	for _, p := range d.patterns() {
		s := c.shape(p.patternKey)
		if s == nil {
			continue
		}
		c.checkCharacters(p)
		c.checkSyntax(p)
		c.checkNegation(p)
		c.checkPorts(p)
		c.checkUndefinedVariable(p)
		c.checkAlternatives(p, s)
		if p.language == match.PCRE2 && isExponential(p.text) {
			c.report(costlyPattern, p.at, "A repeated group in <%s> can split the same text in many ways. A log that nearly matches is slow, and the search may give up.", p.element).
				advise(`Remove the inner or the outer repetition, as in [\w ]+ for (\w+ ?)+, or make the inner one possessive (++).`)
		}
	}
}

// withoutAttributes lists further conditions that have no attributes.
var withoutAttributes = []string{"decoded_as", "time", "weekday", "category", "compiled_rule", "check_diff", "parent"}

// checkAttributes reports attributes of conditions that the loaders silently ignore.
func (c *checker) checkAttributes(d *definition) {
	for _, e := range d.Children {
		name := strings.ToLower(e.Name)
		var known []string
		switch _, isPattern := defaultLanguage(name); {
		case strings.HasPrefix(name, "if_") || isComparison(e) || slices.Contains(withoutAttributes, name):
		case name == "plugin_decoder":
			known = []string{"offset"}
		case name == "program_name" && d.Is("decoder"):
			known = []string{"type"}
		case name == "srcip" || name == "dstip":
			known = []string{"negate"}
		case !isPattern:
			continue
		case d.Is("decoder"):
			known = []string{"type", "offset"}
		case name == "field":
			known = []string{"name", "type", "negate"}
		default:
			known = []string{"type", "negate"}
		}
		for _, a := range e.Attrs {
			if slices.Contains(known, a.Name) {
				continue
			}
			f := c.report(noEffect, d.at(e), "The attribute %s of <%s> is ignored.", a.Name, name).advise("Remove it: this element has no attributes.")
			if a.Name == "negate" && d.Is("rule") {
				f.advise("This element can't be negated. Write the opposite condition, or take the unwanted events with a child rule of level 0.")
			} else if known != nil {
				f.advise("Its attributes are, in lower case: %s.", enumerate(known))
			}
		}
	}
}

var entity = lazyregexp.New(`&(?:lt|gt|amp|quot|apos);`)

// checkCharacters reports characters that usually come from an editor or a web page:
// line breaks, typographic quotes and dashes, invisible characters and XML entities.
func (c *checker) checkCharacters(p *pattern) {
	for _, r := range p.text {
		var what string
		switch {
		case r == '\n' && !strings.Contains(p.text, "(?x"):
			c.report(oddCharacter, p.at, "<%s> spans several lines. The line break and the indentation are part of the pattern.", p.element).
				advise("Write the pattern on one line, directly between the tags.")
			return
		case strings.ContainsRune("‘’‚“”„", r):
			what = fmt.Sprintf("the typographic quote %#U", r)
		case strings.ContainsRune("‐‑–—−", r):
			what = fmt.Sprintf("the typographic dash %#U", r)
		case !unicode.IsPrint(r) && !strings.ContainsRune("\t\r\n", r):
			what = fmt.Sprintf("the invisible character %U", r)
		default:
			continue
		}
		c.report(oddCharacter, p.at, "<%s> has %s, which matches only itself.", p.element, what).
			advise("Unless the logs contain exactly this character, type the pattern again with plain ones.")
		return
	}
	// Allow entities in <field>, since the agent leaves them in the fields of Windows
	// events.
	if found := entity.FindString(p.text); found != "" && p.element != "field" {
		c.report(oddCharacter, p.at, "<%s> looks for the text %s, since these files have no XML entities.", p.element, found).
			advise(`Unless the logs have this text, write the character itself; for <, write \< in a regex.`)
	}
}

// foreignSyntax maps each pattern language to a regexp that detects syntax from a richer
// language. The pattern's own language treats that syntax as literal text. Capture group 1
// is the offending syntax.
var foreignSyntax = map[match.Language]*lazyregexp.Regexp{
	match.OSMatch: lazyregexp.New(`(\\[dwsSp.][+*]|\d\\\.\d|\\\.(?:com|org|exe|php)\b|\.[*+]|\(\?i\)|` + classSyntax + `|\([\w -]+(?:\|[\w -]+)+\)|\\[\[\]()])`),
	match.OSRegex: lazyregexp.New(`^(?:\\.|[^\\])*?(\.[*+]|\(\?[i:=!]|` + classSyntax + `|\\[dwsS.]\{\d+,?\d*\}|\\[ds]\?|\\\.[*+]\?\)|\)[*?])`),
}

const classSyntax = `\[\^[^\]]+\]|\[[^\] ]*(?:\d-\d|a-[fz]|A-[FZ])[^\] ]*\]`

// checkSyntax reports patterns that seem to be written in a different language than
// their type.
func (c *checker) checkSyntax(p *pattern) {
	if p.plain {
		if strings.ContainsAny(p.text, "|^$") {
			c.report(wrongSyntax, p.at, "<action> must equal the text %q; without a type it isn't a pattern.", p.text).advise(`Add type="osmatch".`)
		}
		return
	}
	if p.language == match.PCRE2 {
		return
	}
	if found := foreignSyntax[p.language].FindStringSubmatch(p.text); found != nil {
		c.report(wrongSyntax, p.at, "<%s> is an %s pattern, in which %s doesn't have its usual meaning: the characters stand for themselves.", p.element, p.language, found[1]).
			advise(`Add type="pcre2" and write the whole pattern as PCRE2, or see docs/reference/patterns.md for %s.`, p.language)
	}
}

var (
	misplacedAnchor = lazyregexp.New("[^" + marks + "]" + gap + "*" + textStart + "|" + textEnd + gap + "*[^" + marks + "]")
	adjacentGroups  = lazyregexp.New(`^(?:\\.|[^\\])*\)\(`)
	innerAnchor     = lazyregexp.New(`^ +\^|^\(\^|[^\\]\$\)$`)
)

// checkAlternatives reports alternatives that match nothing, or everything.
func (c *checker) checkAlternatives(p *pattern, s *shape) {
	alternatives := p.alternatives()
	isEmpty := func(text string) bool { return text == "" || text == "^" || text == "$" }
	if len(alternatives) > 1 && slices.ContainsFunc(alternatives, isEmpty) && !p.plain && s.pattern.Match(unrelatedLog) {
		c.report(alwaysMatches, p.at, "<%s> matches every text: it has an empty alternative.", p.element).
			advise(`Remove the extra |. For the character itself, write \| in a regex.`)
	}
	for _, text := range alternatives {
		switch {
		case p.language == match.PCRE2:
			if strings.ContainsAny(text, "^$") && slices.ContainsFunc(s.outlines, misplacedAnchor.MatchString) && c.isImpossible(text) {
				c.report(neverMatches, p.at, "%s can't match: it asks for text before ^ or after $.", text).
					advise(`Move the anchor, or write \^ or \$ for the character.`)
			}
		case p.language == match.OSRegex && adjacentGroups.MatchString(text):
			c.report(neverMatches, p.at, "<%s> has two groups in a row, which osregex can't match: it looks for a ( between them.", p.element).
				advise(`Put a character between the groups, or use type="pcre2".`)
		case innerAnchor.MatchString(text):
			c.report(wrongSyntax, p.at, "In '%s', ^ or $ is an ordinary character: %s has anchors only at the very ends of an alternative.", text, p.language).
				advise("Move the anchor out of the group, and remove blanks before it.")
		}
	}
}

// isImpossible reports whether every alternative of a PCRE2 pattern has a misplaced
// anchor.
func (c *checker) isImpossible(text string) bool {
	s := c.shape(patternKey{match.PCRE2, text})
	return s != nil && !slices.ContainsFunc(s.outlines, func(o string) bool { return !misplacedAnchor.MatchString(o) })
}
