package keystore

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/keytable"
)

// Entry is an agent that has a key.
type Entry struct {
	ID      string // as written in the file: "7" and "007" are different entries
	Name    string
	Address string // allowed source, as in client.keys: "any", an IP address or a network
	Secret  agent.Secret
	Added   time.Time // enrolment time, in whole seconds; zero if unknown
}

// Same reports whether e and o are equal apart from Added.
func (e Entry) Same(o Entry) bool {
	return e.ID == o.ID && e.Name == o.Name && e.Address == o.Address && e.Secret.Equal(o.Secret)
}

// line returns the entry's line of client.keys, without a newline. mark is put before the name.
func (e Entry) line(mark string) string {
	return e.ID + " " + mark + e.Name + " " + e.Address + " " + e.Secret.Reveal()
}

// entryOf converts a line that has a key. added is the enrolment time in Unix seconds, or 0.
func entryOf(l keytable.Line, added int64) Entry {
	key := l.Key()
	e := Entry{ID: key.Text, Name: key.Name, Address: key.Address, Secret: key.Secret}
	if added != 0 {
		e.Added = time.Unix(added, 0)
	}
	return e
}

// find returns the first agent's line in t whose field has the value. Unlike t.Find, it compares
// ids as text. It skips the lines for whose offset skip, which may be nil, returns true.
func find(t *keytable.Text, f keytable.Field, value string, skip func(at int) bool) (keytable.Line, bool) {
	return t.Find(f, value, func(l keytable.Line) bool {
		return (f != keytable.ID || strings.HasPrefix(l.Text, value+" ")) && (skip == nil || !skip(l.At))
	})
}

// Addition is an entry to add, with the entries that it replaces.
type Addition struct {
	Entry // an empty ID means the next free id; a zero Added means now

	// Requested is the address as the agent requested it, and is used to check for
	// duplicates. It defaults to Address. The two differ for an address such as
	// "10.0.0.7/32", which is stored without its prefix length.
	Requested string

	// Replace lists entries to remove together with this addition. An entry that has
	// been removed or changed since the caller read it is ignored.
	Replace []Entry

	// Groups lists the agent's groups. Only a store with a ledger uses it: it commits
	// them together with the key.
	Groups []string

	// Undelivered marks the key in the ledger as not yet received by its agent, until
	// Store.Delivered is called.
	Undelivered bool
}

var (
	// ErrDuplicateID is wrapped by a ConflictError if another entry has the id.
	ErrDuplicateID = errors.New("id is taken")
	// ErrDuplicateName is wrapped by a ConflictError if another entry has the name.
	ErrDuplicateName = errors.New("name is taken")
	// ErrDuplicateAddress is wrapped by a ConflictError if another entry has the
	// address.
	ErrDuplicateAddress = errors.New("address is taken")

	// ErrUnknown is returned for an id that no entry has.
	ErrUnknown = errors.New("no such agent")
	// ErrNoID is returned when the next id would have more than eight digits.
	ErrNoID = errors.New("no ids are left")
	// ErrEntry is returned for an entry that would corrupt client.keys.
	ErrEntry = errors.New("isn't valid in client.keys")
	// ErrBusy is returned when too many operations are already queued.
	ErrBusy = errors.New("too many changes of client.keys are queued")
	// ErrClosed is returned after the store has been closed.
	ErrClosed = errors.New("key store is closed")
)

// ConflictError identifies the existing entry that prevents an addition.
type ConflictError struct {
	Err     error // ErrDuplicateID, ErrDuplicateName or ErrDuplicateAddress
	Present Entry
}

// Error names the conflict and the existing entry.
func (e *ConflictError) Error() string {
	return fmt.Sprintf("%v by agent %s (%q)", e.Err, e.Present.ID, e.Present.Name)
}

// Unwrap returns e.Err.
func (e *ConflictError) Unwrap() error { return e.Err }

// anyAddress is the address of an agent that may connect from anywhere.
const anyAddress = "any"

const (
	maxID       = keytable.MaxID
	maxIDDigits = 8
	maxLine     = agent.MaxKeyLine
)

// numericID returns id as a number, or 0 if it isn't a number or exceeds maxID.
func numericID(id string) int {
	n, err := strconv.Atoi(id)
	if err != nil || n > maxID {
		return 0
	}
	return n
}

// check returns an error wrapping ErrEntry if e would corrupt client.keys. An empty id
// is allowed.
func (e Entry) check() error {
	for _, c := range []byte(e.ID) {
		if c < '0' || c > '9' || len(e.ID) > maxIDDigits || numericID(e.ID) == int(agent.Manager) {
			return fmt.Errorf("agent id %q %w", e.ID, ErrEntry)
		}
	}
	if !isField(e.Name) || agent.CheckName(e.Name) != nil {
		return fmt.Errorf("agent name %q %w", e.Name, ErrEntry)
	}
	if !isField(e.Address) || e.Address[0] == '!' {
		return fmt.Errorf("agent address %q %w", e.Address, ErrEntry)
	}
	if !isField(e.Secret.Reveal()) {
		return fmt.Errorf("the key of agent %q %w", e.Name, ErrEntry)
	}
	if len(e.ID)+len(e.Name)+len(e.Address)+len(e.Secret.Reveal())+len("12345678   ") > maxLine {
		return fmt.Errorf("the entry of agent %q... %w: too long", e.Name[:min(len(e.Name), 32)], ErrEntry)
	}
	return nil
}

// isField reports whether text is valid as one of the four fields of a line.
func isField(text string) bool {
	for i := range len(text) {
		if text[i] <= ' ' || text[i] == 0x7f {
			return false
		}
	}
	return text != ""
}
