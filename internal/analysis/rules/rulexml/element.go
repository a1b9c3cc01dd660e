// Package rulexml parses the non-standard XML dialect of decoder and rule files. Its rules
// are these:
//
//   - A file has any number of root elements. Text outside them is ignored.
//   - There are no entities: "&lt;" is four characters. `\<` is a literal '<', and both
//     characters stay in the text.
//   - The '<' of a PCRE2 look-behind or group name needs no escape. Wazuh refuses such a file.
//   - Comments begin with "<!" and end with "-->" or "!>".
//   - Attribute values need quotes and can't contain '>'. No name may occur twice.
//   - The text of an element is the text after its last child, untrimmed.
//   - <var name="X">text</var> defines a variable. From there on, $X in element text
//     and attribute values is replaced by that text.
package rulexml

import "strings"

// Element is one element of a file. Variables in its Text and attribute values are
// already substituted.
type Element struct {
	Name     string // the name as written, in any case; compare it with Element.Is
	Text     string
	Attrs    []Attr // in the order written
	Line     int    // line of the opening '<', starting at 1
	Children []*Element
}

// Attr is one attribute of an element.
type Attr struct {
	Name, Value string
}

// Is reports whether the element has this name, ignoring case.
func (e *Element) Is(name string) bool { return strings.EqualFold(e.Name, name) }

// Attr returns the value of the attribute with exactly this name.
func (e *Element) Attr(name string) (value string, ok bool) {
	for _, a := range e.Attrs {
		if a.Name == name {
			return a.Value, true
		}
	}
	return "", false
}
