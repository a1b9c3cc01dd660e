package enrolment

import (
	"errors"
	"fmt"
	"strings"

	"testudo/internal/installation/agent"
)

const (
	// MaxLine is the maximum number of bytes that a node reads of a request
	// (docs/internals/enrolment-messages.md#the-request).
	MaxLine = 65536 + 4096

	minName    = 2
	maxName    = 128
	maxVersion = 2048
	maxGroups  = 65536 // maximum size of the whole group list, in bytes
	maxAddress = 46
	hashSize   = 40
)

// Request is an agent's request for a key.
type Request struct {
	Name    string
	Version string   // the agent's version as it was sent; "" if absent
	Groups  []string // nil if no groups are requested
	Address string   // "", AddressOfPeer or an address; after ParseLine, in the form of Address.Requested
	KeyHash string   // KeyHash of the agent's current key; "" if it has none
	Origin  Origin   // set by the node that receives the request; not part of the line

	// IsAnonymous means that the port required neither a password nor a client certificate.
	IsAnonymous bool
}

// AddressOfPeer asks the node to register the connection's remote address.
const AddressOfPeer = "src"

// Line encodes the request as an agent sends it
// (docs/internals/enrolment-messages.md#the-request), including the newline. An empty
// password is omitted. Line doesn't validate the values: see Check.
func (r Request) Line(password agent.Secret) []byte {
	var b strings.Builder
	if p := password.Reveal(); p != "" {
		b.WriteString("OSSEC PASS: " + p + " ")
	}
	b.WriteString("OSSEC A:'" + r.Name + "'")
	part := func(word, value string) {
		if value != "" {
			b.WriteString(" " + word + ":'" + value + "'")
		}
	}
	part("V", r.Version)
	part("G", agent.GroupsText(r.Groups))
	part("IP", r.Address)
	part("K", r.KeyHash)
	b.WriteByte('\n')
	return []byte(b.String())
}

// Check validates a request before it is sent. It returns an error for a value that a
// node would refuse.
func (r Request) Check() error {
	if err := CheckName(r.Name); err != nil {
		return err
	}
	if len(r.Version) > maxVersion || strings.ContainsAny(r.Version, "'\x00") {
		return errors.New("the agent's version is too long or holds a quote")
	}
	if r.Groups != nil {
		if _, err := CheckGroups(agent.GroupsText(r.Groups)); err != nil {
			return err
		}
	}
	if r.Address != "" && r.Address != AddressOfPeer {
		if _, err := ParseAddress(r.Address); err != nil {
			return fmt.Errorf("address %q: %w", r.Address, err)
		}
	}
	if len(r.KeyHash) > hashSize || strings.ContainsAny(r.KeyHash, "'\x00") {
		return errors.New("the hash of the key is too long or holds a quote")
	}
	return nil
}

// CheckName returns a *Refusal unless name is 2 to 128 letters, digits, '-', '_'
// and '.', and isn't reserved.
func CheckName(name string) error {
	if !plainWord(name) || agent.CheckName(name) != nil {
		return InvalidName(name)
	}
	return nil
}

// plainWord reports whether text consists of 2 to 128 characters that are letters,
// digits, '-', '_' or '.'. Agent names must have this form. Agents also require it of
// the key that they receive.
func plainWord(text string) bool {
	if len(text) < minName || len(text) > maxName {
		return false
	}
	for i := range len(text) {
		switch c := text[i]; {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9', c == '-', c == '_', c == '.':
		default:
			return false
		}
	}
	return true
}
