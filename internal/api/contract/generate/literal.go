package main

import (
	"fmt"
	"strconv"
	"strings"
)

// literal holds the fields of a Go struct literal. Its methods leave out zero values.
type literal []string

// code adds a field whose value is a Go expression.
func (l *literal) code(field, expression string) {
	if expression != "" {
		*l = append(*l, field+": "+expression)
	}
}

func (l *literal) text(field, value string) {
	if value != "" {
		l.code(field, strconv.Quote(value))
	}
}

func (l *literal) flag(field string, value bool) {
	if value {
		l.code(field, "true")
	}
}

func (l *literal) texts(field string, values []string) {
	if len(values) > 0 {
		l.code(field, fmt.Sprintf("%#v", values))
	}
}

// slice adds a slice of the given element type, with one element on each line.
func (l *literal) slice(field, elementType string, elements []string) {
	if len(elements) > 0 {
		l.code(field, "[]"+elementType+block(elements))
	}
}

// String returns the literal on one line, without its type.
func (l *literal) String() string { return "{" + strings.Join(*l, ", ") + "}" }

// block returns the elements in braces, one on each line.
func block(elements []string) string { return "{\n" + strings.Join(elements, ",\n") + ",\n}" }
