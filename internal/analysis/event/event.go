// Package event parses incoming messages into events, and defines the types that all stages
// of the analysis share. These are the event with its fields, the decoder that matched it,
// the rule that fired, and the verdict from which alerts are written.
package event

import (
	"math/bits"
	"slices"
	"strings"
	"time"
)

// Event is one message being analysed. Its strings point into the same buffer as Full,
// or into a buffer that its decoder reuses, so copy those that must outlive the event.
type Event struct {
	Kind     byte      // first byte of the message: '1' for log lines
	AgentID  string    // "000" for this node
	Location string    // "(web-01) 10.0.0.5->/var/log/auth.log", or "/var/log/auth.log"
	Received time.Time // time of arrival at this node

	// Written is the time that the line or its envelope states, or zero if that is unknown.
	Written time.Time
	IsLate  bool // Written is certain and lies well before Received, so an alert shows both
	// Shipped is the time of a shipper's record. It stands in if the line has no stamp.
	Shipped time.Time

	Repeats int // how many further equal lines a "message repeated" stands for

	Full string // the text as received
	Log  string // the text after the syslog header: input of decoders and rules

	Envelope   *Envelope // nil unless Full wraps another line
	IsFragment bool      // Full wraps a later piece of a line, which decoders must not take for a beginning

	deferred TextSource // if not nil, Full and Log are empty until BuildText is called

	Stamp    string // time stamp of the header, "" if none
	Hostname string // agent's name; for local events the host in the header, or else this machine's name
	Program  string // program name of the header, "" if none

	// HasProgram is set if the header has a program name, even an empty one as in "Dec
	// 29 10:00:01 fw : %ASA-6-302013".
	HasProgram bool

	// Reparsed is true if UseHeader has replaced the syslog header that Parse found. Sender
	// is then the host name in the new header, or "" if it has none.
	Reparsed bool
	Sender   string

	HeaderHost string // the syslog header's host field, unchecked; also set for an agent's event

	// Package origin decides these two.
	Host       string // the host that the line or its record names; "" if none. See also Device
	ShippedLog string // a shipper's file, or JournalLog, or ContainerLog and a name; "" if it is unknown

	machine string // this machine's name; "" for an agent's event

	Decoder *Decoder // nil if no decoder matched
	Static  Fields
	Dynamic []DynamicField // all other decoded fields, in the order they were decoded

	HasFields bool  // the decoder has taken something from the log, other than its id and its text
	NamesHost bool  // a <regex> or a <set> has stored SystemName, and no plugin has guessed it
	Reach     Reach // set by the rules

	Refinement string // name of the decoder with <refines> that has recognised the fields; "" if none

	Windows WindowsValues // nil unless the event is from the Windows event channel

	Ancestry Ancestry // of the process that auditd or Sysmon for Linux reports; set for the Sigma rules

	trailer string // see AddTrailer

	locator  Locator // see UseLocator
	src, dst located

	FirstSeen bool // set by a built-in decoder: the event is new, for rules with <if_fts>

	Cut Cut // the parts that parsing and decoding have lost

	ForwardedRule int // rule id if the event is an alert that another manager forwarded; else 0

	// GaveUp lists the decoders and rules whose pattern search reached its limit on this
	// event, such as "decoder sshd" or "rule 5760". Such a search counts as no match.
	GaveUp []string

	Memo     Memo // see Settle; may be nil
	IsReplay bool // its analysis may have begun before a crash
}

// The values of Event.ShippedLog that are no path.
const (
	JournalLog   = "journald" // also the location of an agent's or a node's journal
	ContainerLog = "container "
)

// Memo keeps the answers of [Event.Settle] across a crash.
type Memo interface {
	Settle(question, answer string) string
}

// Settle returns answer, or the answer that this event got to the same question before a
// crash. Call it with a value that was read from a file or database, before the event changes
// that value. Otherwise an event that is analysed again would find its own change, and raise
// no alert. The question is a short constant name.
func (e *Event) Settle(question, answer string) string {
	if e.Memo == nil {
		return answer
	}
	return e.Memo.Settle(question, answer)
}

// SettleFound is like Settle for the result of a lookup.
func (e *Event) SettleFound(question, value string, found bool) (string, bool) {
	answer := ""
	if found {
		answer = "=" + value
	}
	return strings.CutPrefix(e.Settle(question, answer), "=")
}

// NoteGaveUp records in e.GaveUp that a pattern of the named decoder or rule hit its search
// limit.
func (e *Event) NoteGaveUp(name string) {
	if !slices.Contains(e.GaveUp, name) {
		e.GaveUp = append(e.GaveUp, name)
	}
}

// Field returns the first dynamic field with exactly this name, or "".
func (e *Event) Field(name string) string {
	for i := range e.Dynamic {
		if f := &e.Dynamic[i]; f.Name == name {
			return f.Value
		}
	}
	return ""
}

// UsedBudget returns a FieldBudget that counts the event's present fields.
func (e *Event) UsedBudget() (budget FieldBudget) {
	for _, f := range e.Dynamic {
		budget += FieldBudget(len(f.Name) + len(f.Value))
	}
	return budget
}

// DynamicField is a decoded field whose name the decoder chooses.
type DynamicField struct {
	Name, Value string
}

// Limits of an event's dynamic fields. A decoder drops further fields, and sets CutFields.
const (
	MaxFields     = 10000
	MaxFieldBytes = 512 << 10 // all names and values together
)

// FieldBudget counts the bytes of one event's dynamic fields.
type FieldBudget int

// Add adds a dynamic field to e, unless that would exceed MaxFields or MaxFieldBytes.
func (b *FieldBudget) Add(e *Event, name, value string) {
	size := *b + FieldBudget(len(name)+len(value))
	if size > MaxFieldBytes || len(e.Dynamic) >= MaxFields {
		e.Cut |= CutFields
		return
	}
	*b, e.Dynamic = size, append(e.Dynamic, DynamicField{name, value})
}

// Field identifies a static field: a decoded field with a fixed slot in every event.
// The constants are in the order in which alerts show them.
type Field uint8

// The static fields.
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

var fieldNames = [FieldCount]string{
	Protocol: "protocol", Action: "action", SrcIP: "srcip", SrcPort: "srcport", SrcUser: "srcuser",
	DstIP: "dstip", DstPort: "dstport", DstUser: "dstuser", ID: "id", Status: "status", URL: "url",
	Data: "data", ExtraData: "extra_data", SystemName: "system_name",
}

// Name returns the name of the field in decoders, rules and alerts.
func (f Field) Name() string { return fieldNames[f] }

// FieldByName returns the static field with exactly this name. It returns false for any
// other name, which denotes a dynamic field.
func FieldByName(name string) (Field, bool) {
	if i := slices.Index(fieldNames[:], name); i >= 0 {
		return Field(i), true
	}
	return 0, false
}

// Fields holds the static fields of an event. A field can be present and empty.
type Fields struct {
	values  [FieldCount]string
	present uint16
}

// Set stores a field and marks it present, even if the value is empty.
func (f *Fields) Set(field Field, value string) {
	f.values[field] = value
	f.present |= 1 << field
}

// Remove removes the fields with the given bits; see Present.
func (f *Fields) Remove(fields uint16) {
	for fields &= f.present; fields != 0; fields &= fields - 1 {
		field := bits.TrailingZeros16(fields)
		f.values[field] = ""
		f.present &^= 1 << field
	}
}

// Get returns a field and whether it is present.
func (f *Fields) Get(field Field) (string, bool) {
	return f.values[field], f.present&(1<<field) != 0
}

// Has reports whether a field is present.
func (f *Fields) Has(field Field) bool { return f.present&(1<<field) != 0 }

// Present returns the fields that are present, as the bits 1<<field.
func (f *Fields) Present() uint16 { return f.present }

// IsEmpty reports whether no field is present.
func (f *Fields) IsEmpty() bool { return f.present == 0 }

// Reset clears e for the next message but keeps the capacity of e.Dynamic.
func (e *Event) Reset() {
	clear(e.Dynamic)
	*e = Event{Dynamic: e.Dynamic[:0]}
}

// IsFirewall reports whether the event's decoder has the type "firewall".
func (e *Event) IsFirewall() bool { return e.Decoder != nil && e.Decoder.Type == "firewall" }

// HasFirewallFields reports whether the event has all the fields of a line in
// firewall.log: action, protocol, and both addresses and ports.
func (e *Event) HasFirewallFields() bool {
	const needed = 1<<Action | 1<<Protocol | 1<<SrcIP | 1<<SrcPort | 1<<DstIP | 1<<DstPort
	return e.Static.present&needed == needed
}
