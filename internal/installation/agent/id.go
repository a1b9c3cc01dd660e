package agent

import (
	"errors"
	"fmt"
	"math"
)

// ErrID is returned for a text that is not an agent id.
var ErrID = errors.New("no agent id")

// ID is the number of an agent. 0 is the manager itself, and enrolled agents start at
// 1. A negative value is used only when paging through agents, to mean "start from the
// beginning".
type ID int32

// Manager is the id under which the manager itself appears in the list of agents.
const Manager ID = 0

// MaxIDLength bounds the length of an id's text, including leading zeros.
const MaxIDLength = 32

// String returns the id with at least three digits, such as "007".
func (id ID) String() string { return fmt.Sprintf("%03d", int32(id)) }

// ParseID parses an unsigned decimal number, which may have leading zeros. It returns
// ErrID for other text and for numbers above 2147483647.
func ParseID(text string) (ID, error) {
	if text == "" || len(text) > MaxIDLength {
		return 0, ErrID
	}
	var n int64
	for i := range len(text) {
		c := text[i]
		if c < '0' || c > '9' {
			return 0, ErrID
		}
		if n = n*10 + int64(c-'0'); n > math.MaxInt32 {
			return 0, ErrID
		}
	}
	return ID(n), nil
}
