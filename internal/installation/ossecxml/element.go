package ossecxml

import (
	"errors"
	"fmt"
)

// ErrLimit is returned (inside a *SyntaxError) when a document is larger,
// deeper or holds more elements or attributes than the limits allow.
var ErrLimit = errors.New("limit exceeded")

// SyntaxError reports why and where a document can't be parsed.
type SyntaxError struct {
	Line int    // line number, starting at 1
	Text string // description without control characters
	Err  error  // ErrLimit, or nil
}

// Error returns the text followed by the line.
func (e *SyntaxError) Error() string { return fmt.Sprintf("%s: line %d", e.Text, e.Line) }

// Unwrap returns ErrLimit if a limit was exceeded, and nil otherwise.
func (e *SyntaxError) Unwrap() error { return e.Err }

// Attr is an attribute of an element. Entities in its value are decoded.
type Attr struct {
	Name  string // as written; not converted to lower case
	Value string
}

// Element is one element of a document.
type Element struct {
	Name     string     // converted to lower case
	Text     string     // decoded text before the first child element, not trimmed
	Inner    string     // everything between the tags, as written
	Attrs    []Attr     // attributes in document order; their names are unique
	Line     int        // line number of the opening '<', starting at 1
	Children []*Element // child elements in document order
	// Start and End are the offsets of the opening '<' and after the closing '>', in the
	// document with "\n" as line end.
	Start, End int
}

// Attr returns the value of the attribute called name (case matters).
func (e *Element) Attr(name string) (string, bool) {
	for _, a := range e.Attrs {
		if a.Name == name {
			return a.Value, true
		}
	}
	return "", false
}

// Child returns the last child with the given lower-case name, or nil. In this format a
// later element overrides an earlier one.
func (e *Element) Child(name string) *Element {
	for i := len(e.Children) - 1; i >= 0; i-- {
		if e.Children[i].Name == name {
			return e.Children[i]
		}
	}
	return nil
}

// Limits bounds the input of Parse. Zero fields get their defaults.
type Limits struct {
	Bytes    int64 // maximum size of the document; default 16 MiB
	Depth    int   // maximum nesting depth of elements; default 64
	Elements int   // maximum number of elements; default 200,000
	Attrs    int   // maximum number of attributes in one element; default 256
}

// Defaults of Limits.
const (
	DefaultBytes    = 16 << 20
	DefaultDepth    = 64
	DefaultElements = 200_000
	DefaultAttrs    = 256
)

// withDefaults replaces zero fields with their defaults.
func (l Limits) withDefaults() Limits {
	if l.Bytes <= 0 {
		l.Bytes = DefaultBytes
	}
	if l.Depth <= 0 {
		l.Depth = DefaultDepth
	}
	if l.Elements <= 0 {
		l.Elements = DefaultElements
	}
	if l.Attrs <= 0 {
		l.Attrs = DefaultAttrs
	}
	return l
}
