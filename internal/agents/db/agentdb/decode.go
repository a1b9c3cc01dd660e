package agentdb

import (
	"strings"

	"testudo/internal/platform/jsontext"
)

// maxDepth is the deepest nesting of arrays and objects allowed in a report.
const maxDepth = 64

// scanner reads the JSON that cluster nodes exchange: agent reports and group
// assignments.
type scanner struct{ jsontext.Scanner[string] }

func newScanner(text string) scanner { return scanner{jsontext.NewScanner(text, jsontext.Strict)} }

// kind is the type of a value.
type kind uint8

const (
	absent kind = iota // missing, null, or a type that no column accepts
	number
	text
)

// value is a number or a string in a report.
type value struct {
	kind   kind
	number int32  // the integer part, clamped to 32 bits (docs/internals/agentdb.md#json)
	text   string // the string up to its first NUL byte
}

// value reads one JSON value that is nested at most depth levels deep. Arrays, objects
// and booleans are skipped and get the kind "absent".
func (s *scanner) value(depth int) value {
	switch c := s.Peek(); {
	case c == '"':
		t := s.String()
		if i := strings.IndexByte(t, 0); i >= 0 {
			t = t[:i]
		}
		return value{kind: text, text: t}
	case c == '-' || c >= '0' && c <= '9':
		return value{kind: number, number: jsontext.Int32(s.Number())}
	}
	s.Skip(depth)
	return value{}
}
