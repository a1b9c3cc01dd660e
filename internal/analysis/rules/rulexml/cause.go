package rulexml

import (
	"fmt"
	"slices"
	"strings"

	"testudo/internal/platform/lazyregexp"
)

// cause is the mistake behind a syntax error. The parser often notices it many lines later.
type cause struct {
	line   int
	advice string
}

// openElement is an element whose end tag the parser hasn't read yet.
type openElement struct {
	*Element
	start int // position after its '<'
}

const (
	cdataAdvice  = `CDATA isn't supported and counts as the start of a comment; write the text itself, with \< for <.`
	cutOffAdvice = "The file ends inside a tag. Complete the tag, or copy the file again if it was cut off."
	groupsAdvice = `A 4.7.5 node refuses a file with "<" in a look-behind or a group's name; for such nodes, write (*plb:...), (*nlb:...) or (?'name'...).`
	nestedAdvice = "The comment that starts here contains another <!-- and ends at the first -->. Close it before the next one: comments can't be nested."
	quotesAdvice = `Replace typographic quotes and no-break spaces with " and a plain space.`
)

// containers lists the elements of decoder and rule files that hold elements instead of text.
var containers = []string{"group", "rule", "decoder", "mitre"}

var plainName = lazyregexp.New(`^[A-Za-z_][\w.-]*$`)

// fail returns a syntax error in Wazuh's wording. It records the innermost open element as
// the cause.
func (p *parser) fail(advice, format string, args ...any) error {
	return p.failAt(p.open[len(p.open)-1].Line, advice, format, args...)
}

// failAt is like fail for a cause in the given line.
func (p *parser) failAt(line int, advice, format string, args ...any) error {
	p.cause = cause{line, advice}
	return errorf(format, args...)
}

// unclosed returns the error for a file that ends inside an element.
func (p *parser) unclosed() error {
	name := p.open[len(p.open)-1].Name
	return p.fail(fmt.Sprintf("<%.40s> is never closed. Add </%.40[1]s>.", name), "End of file and some elements were not closed.")
}

// mismatch returns the error for an end tag, in the given line, that doesn't close e.
func (p *parser) mismatch(e *Element, closing string, line int) error {
	var advice string
	switch rest, isPrefix := strings.CutPrefix(closing, e.Name); {
	case strings.EqualFold(closing, e.Name):
		advice = "The closing tag must have the same letter case as the opening tag."
	case strings.Contains(e.Name, "\u00a0"):
		line, advice = e.Line, quotesAdvice
	case slices.ContainsFunc(p.open, func(o openElement) bool { return o.Name == closing }):
		line, advice = e.Line, fmt.Sprintf("<%.40s> is still open at </%.40s>. Add </%.40[1]s>, or write <%.40[1]s/> if it has no content.", e.Name, closing)
	case isPrefix && !plainName.MatchString("a"+rest):
		advice = fmt.Sprintf("Write the closing tag as </%.40s>, without spaces.", e.Name)
	default:
		advice = fmt.Sprintf(`</%.40s> doesn't match <%.40s> in line %d. Correct the name or remove the tag; in a regex, write \< for <.`, closing, e.Name, e.Line)
	}
	return p.failAt(line, advice, "Element '%s' not closed.", e.Name)
}

// commentAdvice returns advice on a comment that may hide more than its author intended, or
// "". body is the text after "<!".
func commentAdvice(body string) string {
	switch {
	case strings.HasPrefix(body, "[CDATA["):
		return cdataAdvice
	case !strings.HasPrefix(body, "--") && strings.Contains(body, "</"):
		return `"<!" starts a comment, even after a backslash. To match it, write \x3c! with type="pcre2". Write a look-behind as (?<!...) and a comment as <!-- ... -->.`
	case strings.Contains(body, "<!--"):
		return nestedAdvice
	}
	return ""
}

// diagnose returns the most likely cause of the syntax error at which the parser stopped.
func (p *parser) diagnose() cause {
	if p.elements > maxElements {
		return p.cause
	}
	if p.oddComment.advice != "" && (len(p.open) == 0 || p.open[len(p.open)-1].start < p.oddCommentAt) {
		return p.oddComment
	}
	for i, e := range p.open {
		if strings.Contains(p.text[e.start:p.pos], `\</`+e.Name+">") {
			return cause{e.Line, fmt.Sprintf(`The backslash before </%.40s> makes this tag part of the text. In a regex, write \\ for a backslash.`, e.Name)}
		}
		if i == 0 {
			continue
		}
		parent := p.open[i-1]
		if strings.TrimPrefix(e.Name, `\`) == parent.Name && strings.HasPrefix(p.text[e.start:], e.Name+">") {
			return cause{e.Line, fmt.Sprintf("<%.40s> opens another element. To close the first, write </%.40s>.", e.Name, parent.Name)}
		}
		restOfLine, _, _ := strings.Cut(p.text[e.start:], "\n")
		if !p.strict && !slices.ContainsFunc(containers, parent.Is) && (!plainName.MatchString(e.Name) || strings.Contains(restOfLine, "</"+parent.Name+">")) {
			return cause{e.Line, lessThanAdvice(parent.Element)}
		}
	}
	return p.cause
}

// lessThanAdvice returns how to write a '<' in the text of e.
func lessThanAdvice(e *Element) string {
	remedy := `Write \< and add type="osregex" or type="pcre2": OS_Match has no way to write it.`
	switch language, typed := e.Attr("type"); {
	case e.Is("description") || e.Is("info"):
		remedy = `Use words instead, or write \<; alerts then show the backslash too.`
	case typed && !strings.EqualFold(language, "osmatch"), !typed && slices.ContainsFunc([]string{"regex", "prematch", "field", "if_matched_regex", "var"}, e.Is):
		remedy = `Write \< instead.`
	}
	return fmt.Sprintf(`A "<" in the text of <%.40s> starts a tag. %s`, e.Name, remedy)
}
