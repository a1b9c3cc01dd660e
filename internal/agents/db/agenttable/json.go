package agenttable

import (
	"math"
	"strconv"
	"strings"

	"testudo/internal/platform/jsontext"
)

// maxDepth limits the nesting of JSON values.
const maxDepth = 1000

// member is the value of a member of a JSON object. The zero value is an absent member.
type member struct {
	kind memberKind
	text string // a decoded string, or the JSON text of any other value
}

type memberKind uint8

const (
	absent memberKind = iota
	jsonNull
	jsonBool
	jsonNumber
	jsonString
	jsonObject
	jsonArray
)

// readMembers parses the JSON value at the start of input and stores the member called
// names[i] in members[i]. As in cJSON, names match in any letter case and the first
// match wins. A value that isn't an object has no members. readMembers returns the text
// after the value without leading white space, and false if the value is invalid.
func readMembers(input string, names []string, members []member) (rest string, ok bool) {
	s := jsontext.NewScanner(input, jsontext.Lenient)
	if s.Peek() == '{' {
		for s.Enter('{'); s.More('}'); {
			if i := indexOf(names, s.Key()); i >= 0 && members[i].kind == absent {
				members[i] = readMember(&s)
			} else {
				s.Skip(maxDepth)
			}
		}
	} else {
		s.Skip(maxDepth)
	}
	s.Peek()
	return s.Rest(), s.OK()
}

// indexOf returns the index of name in names, which are in lower case, or -1. It
// ignores the case of name.
func indexOf(names []string, name string) int {
	for i, known := range names {
		if len(known) == len(name) && known[0] == name[0]|0x20 && (known == name || strings.EqualFold(known, name)) {
			return i
		}
	}
	return -1
}

func readMember(s *jsontext.Scanner[string]) member {
	switch s.Peek() {
	case '"':
		decoded, _, _ := strings.Cut(s.String(), "\x00") // cut at the first NUL, like a C string
		return member{jsonString, decoded}
	case '{':
		return member{jsonObject, s.Value(maxDepth)}
	case '[':
		return member{jsonArray, s.Value(maxDepth)}
	case 't', 'f':
		return member{jsonBool, s.Literal()}
	case 'n':
		return member{jsonNull, s.Literal()}
	}
	return member{jsonNumber, s.Number()}
}

// read calls readMembers on m if m is an object. m must be valid JSON.
func (m member) read(names []string, members []member) {
	if m.kind == jsonObject {
		readMembers(m.text, names, members)
	}
}

func (m member) isString() bool { return m.kind == jsonString }

func (m member) isNumber() bool { return m.kind == jsonNumber }

// textOrNull converts a JSON string to an SQL text value, and any other JSON value to NULL.
func (m member) textOrNull() value {
	if m.isString() {
		return text(m.text)
	}
	return value{}
}

// asJSON returns the JSON text of m, or NULL if m is absent.
func (m member) asJSON() value {
	switch m.kind {
	case absent:
		return value{}
	case jsonString:
		return text(string(jsontext.AppendRaw(nil, m.text)))
	default:
		return text(m.text)
	}
}

// float returns the value of a number, and 0 for any other value.
func (m member) float() float64 {
	if !m.isNumber() {
		return 0
	}
	f, _ := strconv.ParseFloat(m.text, 64) // returns an infinity when out of range
	return f
}

// integer returns a number without its fraction, clamped to 64 bits. As in cJSON, it
// returns 1 for true and 0 for any other value.
func (m member) integer() int64 {
	if m.kind == jsonBool && m.text == "true" {
		return 1
	}
	if !m.isNumber() {
		return 0
	}
	if n, err := strconv.ParseInt(m.text, 10, 64); err == nil {
		return n
	}
	switch f := m.float(); {
	case f >= math.MaxInt64:
		return math.MaxInt64
	case f <= math.MinInt64:
		return math.MinInt64
	default:
		return int64(f)
	}
}
