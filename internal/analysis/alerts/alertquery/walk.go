package alertquery

import (
	"strings"

	"testudo/internal/platform/jsontext"
)

// maxDepth is above the nesting of any alert, whose data comes from JSON of at most 1,000 levels.
const maxDepth = 1100

// Walker reads the values of alerts. Its zero value is ready, and it reuses its buffers.
type Walker struct {
	// Fields, unless empty, lets Walk skip the objects that hold none of these paths.
	Fields []string

	path, value []byte
	valueEnd    int // the offset in the line at which the visited value ends
	visit       func(path, value []byte) bool
}

// Walk calls visit with the path and the text of every string, number and literal in a line,
// until visit returns false. The elements of a list share its path. Both slices are valid only
// during the call. Walk reports whether it has read a whole, valid JSON object.
func (w *Walker) Walk(line []byte, visit func(path, value []byte) bool) bool {
	w.visit, w.path = visit, w.path[:0]
	in := jsontext.NewScanner(line, jsontext.Lenient)
	return in.Peek() == '{' && walkValue(w, &in, maxDepth) && in.End() == nil
}

func walkValue(w *Walker, in *jsontext.Scanner[[]byte], depth int) bool {
	switch first := in.Peek(); {
	case first == '"':
		text, isEscaped := in.RawString()
		if isEscaped {
			text = w.unescape(text)
		}
		w.valueEnd = in.Offset()
		return in.OK() && w.visit(w.path, text)
	case first != '{' && first != '[':
		text := in.Literal()
		w.valueEnd = in.Offset()
		return in.OK() && w.visit(w.path, text)
	case depth == 0:
		return false
	case first == '[':
		for in.Enter('['); in.More(']'); {
			if !walkValue(w, in, depth-1) {
				return false
			}
		}
		return in.OK()
	}
	parent := len(w.path)
	for in.Enter('{'); in.More('}'); w.path = w.path[:parent] {
		if parent > 0 {
			w.path = append(w.path, '.')
		}
		w.path = append(w.path, in.Key()...)
		if !w.isWanted() {
			in.Skip(depth - 1)
		} else if !walkValue(w, in, depth-1) {
			return false
		}
	}
	return in.OK()
}

// isWanted reports whether the current path leads to one of w.Fields, or lies below one.
func (w *Walker) isWanted() bool {
	for _, field := range w.Fields {
		if n := min(len(field), len(w.path)); field[:n] == string(w.path[:n]) {
			return true
		}
	}
	return len(w.Fields) == 0
}

// unescape decodes a string. An invalid escape stays as it is written.
func (w *Walker) unescape(raw []byte) []byte {
	for w.value, raw = jsontext.Unescape(w.value[:0], raw); len(raw) > 0; {
		w.value, raw = jsontext.Unescape(append(w.value, raw[0]), raw[1:])
	}
	return w.value
}

// isBelow reports whether path is a member of the object field, at any depth.
func isBelow(path, field string) bool {
	return len(path) > len(field) && path[len(field)] == '.' && strings.HasPrefix(path, field)
}
