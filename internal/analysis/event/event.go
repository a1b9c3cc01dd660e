// Package event holds the types that the parts of the analysis share: an event
// with its fields, the decoder that read it, the rule that fired, and the
// verdict that alerts are written from.
package event

import "time"

// Event is one message on its way from the input socket to the alerts. Its
// strings share the memory of Full, so keeping one of them keeps the whole text.
type Event struct {
	Kind     byte      // first byte of the message: '1' for log lines
	AgentID  string    // "000" for this node
	Location string    // "(web-01) 10.0.0.5->/var/log/auth.log", or "/var/log/auth.log"
	Received time.Time // arrival at this node

	Full string // the text as received
	Log  string // the text after the syslog header: input of decoders and rules

	Stamp    string // time stamp of the header, "" if none
	Hostname string // agent's name; for local events the header's host, else this machine
	Program  string // program name of the header, "" if none

	// HasProgram is set if the header has a program name, also an empty one as in
	// "Dec 29 10:00:01 fw : %ASA-6-302013".
	HasProgram bool

	hasHost bool // the header has a host name, perhaps an empty one

	Decoder *Decoder // nil if none fits
	Static  Fields
	Dynamic []Named // decoded fields without a slot of their own, in order of arrival

	ForwardedRule int // rule of an alert that another manager forwarded; 0 for all other events
}

// Named is a decoded field with a name of the decoder's choice.
type Named struct {
	Name, Value string
}

// Field is a decoded field that has a slot in every event. The constants stand
// in the order in which alerts show them.
type Field uint8

// Fields with a slot of their own.
const (
	Protocol Field = iota
	Action
	SrcIP
	SrcPort
	SrcUser
	DstIP
	DstPort
	DstUser
	ID
	Status
	URL
	Data
	ExtraData
	SystemName
	FieldCount
)

// Fields holds the static fields of an event. A field can be present and empty.
type Fields struct {
	values  [FieldCount]string
	present uint16
}

// Set stores a field, also an empty one.
func (f *Fields) Set(field Field, value string) {
	f.values[field] = value
	f.present |= 1 << field
}

// Get returns a field and whether it is present.
func (f *Fields) Get(field Field) (string, bool) {
	return f.values[field], f.present&(1<<field) != 0
}

// Has returns whether a field is present.
func (f *Fields) Has(field Field) bool { return f.present&(1<<field) != 0 }

// IsEmpty returns whether no field is present.
func (f *Fields) IsEmpty() bool { return f.present == 0 }

// Reset prepares e for the next message and keeps the memory of its lists.
func (e *Event) Reset() {
	clear(e.Dynamic)
	*e = Event{Dynamic: e.Dynamic[:0]}
}
