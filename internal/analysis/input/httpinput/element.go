package httpinput

import (
	"errors"
	"slices"
	"strings"

	"testudo/internal/platform/jsontext"
)

// This file splits JSON into values, and finds the next one after a damaged value: on the next line, or as
// the array's next element. After a missing bracket in the middle of an array, the rest is one damaged value.

// whiteSpace is that of JSON.
const whiteSpace = " \t\r\n"

// element is a JSON value, or the text in place of one.
type element struct {
	text   string
	offset int                   // of text, in the input
	flaw   *jsontext.SyntaxError // nil if text is valid; its offset counts from the start of text
}

func causeOf(flaw *jsontext.SyntaxError) string { return "invalid JSON; expected " + flaw.Want }

// validElement returns the value at an offset of text. If that is damaged, the element has no text.
func validElement(text string, offset int) element {
	s := jsontext.NewScanner(text[offset:], jsontext.Strict)
	value := s.Value(maxDepth)
	if flaw, isDamaged := errors.AsType[*jsontext.SyntaxError](s.Err()); isDamaged {
		return element{offset: offset, flaw: flaw}
	}
	return element{text: value, offset: offset}
}

// eachElement visits the elements of the array at an offset of text, until visit returns false. It
// returns the offset after the array, or after the last element that it has visited.
func eachElement(text string, offset int, visit func(element) bool) (end int) {
	previous := ""
	for end = offset + len("["); ; {
		end = skip(text, end, whiteSpace+",")
		if end == len(text) {
			return end
		}
		if text[end] == ']' {
			return end + 1
		}
		e := validElement(text, end)
		if e.flaw != nil {
			e.text = damagedElement(text[end:], e.flaw.Offset, previous)
		} else if e.text[0] == '{' {
			previous = e.text
		}
		end += len(e.text)
		if !visit(e) {
			return end
		}
	}
}

// skip returns the first offset of text, from at on, whose byte isn't in set.
func skip(text string, at int, set string) int {
	return len(text) - len(strings.TrimLeft(text[at:], set))
}

// damagedElement returns the element at the start of text, which is invalid from the offset flaw on. A
// stray quote confuses the count of brackets. So the element also ends where an object begins like it, or
// like the previous valid one.
func damagedElement(text string, flaw int, previous string) string {
	openings := [...]string{openingOf(text), openingOf(previous)}
	isNext := func(at int) bool {
		begins := func(opening string) bool {
			return opening != "" && at > max(flaw-len(opening), 0) && strings.HasPrefix(text[at:], opening)
		}
		isValueOfMember := at > 0 && text[at-1] == ':'
		return text[at] == '{' && !isValueOfMember && slices.ContainsFunc(openings[:], begins)
	}
	return text[:max(valueLength(text, isNext), 1)]
}

// openingOf returns an object's text up to the name of its first member, or "".
func openingOf(object string) string {
	const maxOpening = 64
	opening, _, hasMember := strings.Cut(object[:min(len(object), maxOpening)], ":")
	if !hasMember {
		return ""
	}
	return opening
}

// valueLength returns the length of the value at the start of text by its brackets alone. The value
// also ends at an offset for which isNext, if not nil, returns true.
func valueLength(text string, isNext func(at int) bool) int {
	depth := 0
	isQuoted := false
	for at := 0; at < len(text); at++ {
		switch c := text[at]; {
		case isNext != nil && isNext(at):
			return at
		case c == '\\':
			at++
		case c == '"':
			isQuoted = !isQuoted
		case isQuoted:
		case c == '{' || c == '[':
			depth++
		case depth == 0 && (c == ',' || c == ']'):
			return at
		case c == '}' || c == ']':
			depth--
			if depth <= 0 {
				return at + 1
			}
		}
	}
	return len(text)
}

// paragraphEnd returns the end of the line at an offset of text, together with the indented or
// closing lines that follow.
func paragraphEnd(text string, at int) int {
	for {
		length := strings.IndexByte(text[at:], '\n')
		if length < 0 {
			return len(text)
		}
		at += length + 1
		if at == len(text) || strings.IndexByte(" \t}]", text[at]) < 0 {
			return at
		}
	}
}
