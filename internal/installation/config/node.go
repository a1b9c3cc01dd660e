package config

import (
	"errors"
	"fmt"

	"testudo/internal/platform/textfile"
)

// kind is the type of a JSON or YAML value.
type kind int

const (
	kindNull kind = iota
	kindBool
	kindNumber
	kindText
	kindList
	kindObject
)

func (k kind) String() string {
	return [...]string{"nothing", "true or false", "a number", "a text", "a list", "an object"}[k]
}

// node is a JSON or YAML value with its line number.
type node struct {
	kind    kind
	line    int
	text    string // a string's content, a number as written, or "true" or "false"
	list    []*node
	members []member
}

// member is one key of an object. Keys are unique.
type member struct {
	key   string
	line  int
	value *node
}

// Limits for configuration files, which are small and written by hand.
const (
	maxFileBytes = 1 << 20
	maxDepth     = 16
	maxMembers   = 1000 // maximum number of keys in one object
)

// lineError is a syntax error at a line. Its text omits the line number, which the
// report adds.
type lineError struct {
	line int
	text string
}

func (e *lineError) Error() string { return e.text }

// cleanText converts a file's content to UTF-8 with LF line ends, whatever encoding and
// line ends it was saved with. Errors are *lineError.
func cleanText(data []byte) ([]byte, error) {
	text, err := textfile.Clean(data)
	if damage, ok := errors.AsType[*textfile.Error](err); ok {
		return nil, &lineError{damage.Line, damage.Cause}
	}
	return []byte(text), err
}

// addMember adds a member to an object, and fails if the key already exists.
func (n *node) addMember(key string, line int, value *node) error {
	for _, m := range n.members {
		if m.key == key {
			return &lineError{line, fmt.Sprintf("key %q is given twice, first on line %d", key, m.line)}
		}
	}
	if len(n.members) >= maxMembers {
		return &lineError{line, fmt.Sprintf("more than %d keys in one object", maxMembers)}
	}
	n.members = append(n.members, member{key, line, value})
	return nil
}
