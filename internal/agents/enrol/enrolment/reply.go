package enrolment

import (
	"errors"
	"fmt"
	"strings"

	"testudo/internal/installation/agent"
)

// AcceptedPrefix starts every reply that carries a key.
const AcceptedPrefix = "OSSEC K:'"

// ErrAccepted is returned by ParseAccepted if the reply that should carry a key is
// malformed.
var ErrAccepted = errors.New("the manager's reply holds no valid id, name, address and key")

const maxIDDigits = 8

// Accepted returns the reply that gives an agent its key
// (docs/internals/enrolment-messages.md#the-reply), without a newline. Pass the address
// as it is written in the field [Address.Requested].
func Accepted(id, name, address string, key agent.Secret) []byte {
	return fmt.Appendf(nil, "%s%s %s %s %s'", AcceptedPrefix, id, name, address, key.Reveal())
}

// ParseAccepted parses the reply that gives an agent its key, in the same way as agents
// do (docs/internals/enrolment-messages.md#what-agents-do). It ignores text after the
// closing quote. The error is ErrAccepted.
func ParseAccepted(text []byte) (agent.Key, error) {
	rest, ok := strings.CutPrefix(string(text), AcceptedPrefix)
	if !ok {
		return agent.Key{}, ErrAccepted
	}
	line, _, ok := strings.Cut(rest, "'")
	parts := strings.Split(line, " ")
	if !ok || len(parts) != 4 || !validID(parts[0]) || !plainWord(parts[1]) || !plainWord(parts[3]) {
		return agent.Key{}, ErrAccepted
	}
	id, err := agent.ParseID(parts[0])
	if err != nil {
		return agent.Key{}, ErrAccepted
	}
	if _, err := ParseAddress(parts[2]); err != nil {
		return agent.Key{}, ErrAccepted
	}
	return agent.Key{ID: id, Text: parts[0], Name: parts[1], Address: parts[2], Secret: agent.NewSecret(parts[3])}, nil
}

// validID reports whether text consists of 1 to 8 digits.
func validID(text string) bool {
	if text == "" || len(text) > maxIDDigits {
		return false
	}
	for i := range len(text) {
		if !isDigit(text[i], 10) {
			return false
		}
	}
	return true
}
