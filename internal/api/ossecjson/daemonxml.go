package ossecjson

import (
	"strings"

	"testudo/internal/analysis/rulexml"
	"testudo/internal/installation/ossecxml"
)

// FromDaemon converts elements as agents and the analysis read them. Their reader takes
// forms that package ossecxml refuses, such as a tag over two lines, and a file that is
// in use must be shown.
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
