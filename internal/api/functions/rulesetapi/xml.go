package rulesetapi

import (
	"errors"
	"strings"

	"testudo/internal/analysis/rules/rulexml"
	"testudo/internal/api/functions/ossecjson"
	"testudo/internal/installation/ossecxml"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/textfile"
)

// parseXML parses a rule or decoder file. It accepts every encoding and letter case
// that the analysis engine accepts. If a file isn't UTF-8 and declares no encoding, its
// invalid bytes become U+FFFD.
func parseXML(data []byte) ([]*ossecxml.Element, error) {
	text, _, err := rulexml.Decode(data)
	if err != nil {
		return nil, err
	}
	roots, err := ossecxml.Parse(strings.NewReader(strings.ToValidUTF8(textfile.UnixLines(text), "\uFFFD")), ossecxml.Limits{})
	if err != nil { // fall back to the analysis engine's parser, which also accepts multi-line tags and \<
		if read, analysisErr := rulexml.Parse("", data); analysisErr == nil && !errors.Is(err, ossecxml.ErrLimit) {
			roots, err = ossecjson.FromDaemon(read), nil
		}
	}
	lowerAttributes(roots)
	return roots, err
}

func lowerAttributes(elements []*ossecxml.Element) {
	for _, e := range elements {
		for i := range e.Attrs {
			e.Attrs[i].Name = strings.ToLower(e.Attrs[i].Name)
		}
		lowerAttributes(e.Children)
	}
}

// appendText appends s to dst as a JSON string. Invalid UTF-8 becomes U+FFFD.
func appendText(dst []byte, s string) []byte {
	return jsontext.AppendASCII(dst, strings.ToValidUTF8(s, "\uFFFD"))
}

// elementsToJSON encodes elements as one JSON object. The API returns a file in this
// form unless the request sets "raw" (docs/internals/functions.md#reading-one-file).
func elementsToJSON(elements []*ossecxml.Element) []byte {
	return appendContent(nil, nil, elements, "")
}

// appendContent appends an element's content as a JSON object: first the attributes,
// with "@" before each name, then the child elements, then the text as "#text".
// Children with the same name become an array.
func appendContent(dst []byte, attrs []ossecxml.Attr, children []*ossecxml.Element, text string) []byte {
	dst = append(dst, '{')
	first := true
	name := func(n string) {
		if !first {
			dst = append(dst, ", "...)
		}
		first = false
		dst = append(appendText(dst, n), ": "...)
	}
	for _, a := range attrs {
		name("@" + a.Name)
		dst = appendText(dst, a.Value)
	}
	for _, same := range byName(children) {
		name(same[0].Name)
		if len(same) == 1 {
			dst = appendElement(dst, same[0])
			continue
		}
		dst = jsontext.AppendArray(dst, same, appendElement)
	}
	if text != "" {
		name("#text")
		dst = appendText(dst, text)
	}
	return append(dst, '}')
}

// appendElement appends an element as JSON: null if it is empty, a string if it has
// only text, and an object otherwise.
func appendElement(dst []byte, e *ossecxml.Element) []byte {
	text := strings.TrimSpace(e.Text)
	switch {
	case len(e.Attrs) > 0 || len(e.Children) > 0:
		return appendContent(dst, e.Attrs, e.Children, text)
	case text == "":
		return append(dst, "null"...)
	}
	return appendText(dst, text)
}

// byName groups elements by name, in order of first appearance.
func byName(elements []*ossecxml.Element) (groups [][]*ossecxml.Element) {
	at := map[string]int{}
	for _, e := range elements {
		i, ok := at[e.Name]
		if !ok {
			i = len(groups)
			at[e.Name] = i
			groups = append(groups, nil)
		}
		groups[i] = append(groups[i], e)
	}
	return groups
}
