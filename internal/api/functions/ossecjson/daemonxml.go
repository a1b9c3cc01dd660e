package ossecjson

import (
	"strings"

	"testudo/internal/analysis/rules/rulexml"
	"testudo/internal/installation/ossecxml"
)

// FromDaemon converts elements from rulexml, the parser that matches Wazuh's daemons,
// to ossecxml elements. rulexml accepts syntax that ossecxml rejects, such as a tag
// that spans two lines, and the API must be able to show every file that the daemons
// accept.
func FromDaemon(read []*rulexml.Element) []*ossecxml.Element {
	elements := make([]*ossecxml.Element, len(read))
	for i, e := range read {
		elements[i] = &ossecxml.Element{Name: strings.ToLower(e.Name), Text: e.Text, Inner: e.Text, Line: e.Line, Children: FromDaemon(e.Children)}
		for _, a := range e.Attrs {
			elements[i].Attrs = append(elements[i].Attrs, ossecxml.Attr(a))
		}
	}
	return elements
}
