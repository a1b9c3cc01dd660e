package ossecxml

import (
	"io"
	"strings"
)

// optionDepth is the nesting depth of an option in ossec.conf: root element, section,
// option.
const optionDepth = 3

// CheckUnambiguous is like Parse, but also returns a *SyntaxError if Wazuh's C daemons
// could read the document differently. They have their own parser.
func CheckUnambiguous(r io.Reader, limits Limits) error {
	_, _, err := parse(r, limits, true)
	return err
}

// ambiguity describes the construct at the current position if Wazuh's C daemons would
// parse it differently. Otherwise it returns "".
func (p *parser) ambiguity() string {
	rest := p.rest()
	if rest[0] != '<' {
		if n := len(p.stack); n < optionDepth || len(p.stack[n-1].element.Children) == 0 {
			return ""
		}
		if text, _, _ := strings.Cut(rest, "<"); strings.TrimSpace(text) != "" {
			return "text behind an element inside an option" // Wazuh's daemons would use this text as the option's value
		}
		return ""
	}
	before := p.text[:p.pos]
	escaped := (len(before)-len(strings.TrimRight(before, `\`)))%2 == 1
	comment, isComment := strings.CutPrefix(rest, "<!--")
	switch isMarkup := isComment || p.atTag(); {
	case isMarkup && escaped:
		return "a backslash before a tag or comment"
	case isComment:
		// Check whether Wazuh's daemons would end the comment earlier. They also end it at
		// "!>", and can reuse the dashes of "<!--" as those of "-->".
		comment, _, _ = strings.Cut(comment, "-->")
		if strings.Contains(comment, "!>") || strings.HasPrefix(comment, ">") || strings.HasPrefix(comment, "->") {
			return "a comment that ends before its '-->'"
		}
	case !isMarkup && (!escaped || strings.HasPrefix(rest, "<!")):
		return "a '<' that starts neither a comment nor a tag on one line"
	}
	return ""
}
