package pcre

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
)

// property parses \p{NAME}, \P{NAME} or their one-letter forms, starting after the
// backslash. Bytes are treated as Latin-1 characters.
func (p *parser) property() (set, error) {
	if p.utf {
		return set{}, unsupported(`\p is not supported with (*UTF)`)
	}
	negative := p.next() == 'P'
	p.at++
	name := ""
	if p.accept("{") {
		inner, closed := p.until('}')
		if !closed {
			return set{}, errors.New(`\p{ is never closed`)
		}
		var caret bool
		name, caret = strings.CutPrefix(inner, "^")
		negative = negative != caret
	} else if p.at < len(p.pattern) {
		name = p.pattern[p.at : p.at+1]
		p.at++
	}
	has, ok := propertyTest(name)
	if !ok {
		return set{}, fmt.Errorf(`there is no property %q`, name)
	}
	var s set
	for c := range 256 {
		if has(rune(c)) != negative {
			s.add(byte(c))
		}
	}
	return s, nil
}

// propertyTest returns the test for a general category or a script.
func propertyTest(name string) (func(r rune) bool, bool) {
	switch name {
	case "Any":
		return func(rune) bool { return true }, true
	case "L&":
		return func(r rune) bool { return unicode.In(r, unicode.Lu, unicode.Ll, unicode.Lt) }, true
	}
	table := unicode.Categories[name]
	if table == nil {
		table = unicode.Scripts[name]
	}
	return func(r rune) bool { return unicode.Is(table, r) }, table != nil
}
