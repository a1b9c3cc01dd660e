package event

import (
	"cmp"
	"encoding/json"
	"time"
)

// RecordSource is the location of the audit log's events, and the name and the type of their decoder.
const RecordSource = "testudo-record"

// recordMember is the member of the JSON, and so of an alert's data, that holds a Record.
const recordMember = "testudo_record"

// RecordDecoder is the built-in decoder of the audit log's events.
var RecordDecoder = &Decoder{Name: RecordSource, Type: RecordSource}

// LoginRecord is the Kind of a login.
const LoginRecord = "login"

// Record is an event about a login at Testudo itself, or about a change. Built-in rules turn it into
// an alert (docs/reference/records.md#fields).
type Record struct {
	Time     time.Time `json:"time"`
	Kind     string    `json:"kind"`
	Outcome  string    `json:"outcome,omitempty"`
	Summary  string    `json:"summary"` // one short line: the alert's description
	Action   string    `json:"action,omitempty"`
	Object   string    `json:"object,omitempty"`
	User     string    `json:"user,omitempty"`
	SudoUser string    `json:"sudo_user,omitempty"`
	Address  string    `json:"address,omitempty"`
	Node     string    `json:"node,omitempty"`    // the node that has received the request
	Request  string    `json:"request,omitempty"` // such as "DELETE /groups" or "testudo users add"
	Code     string    `json:"code,omitempty"`    // the error number
}

// Limits in bytes of a Record's texts, with which a message stays below the 64 KiB of an event.
const (
	maxRecordName    = 256
	maxRecordSummary = 600
	maxRecordObject  = 7000
)

// Message returns r as a message for the analysis: "1:testudo-record:" and one line of JSON. Long
// texts are cut, and control characters become spaces.
func (r Record) Message() []byte {
	names := []*string{&r.Kind, &r.Outcome, &r.Action, &r.User, &r.SudoUser, &r.Address, &r.Node, &r.Request, &r.Code}
	for _, name := range names {
		*name = plainLine(*name, maxRecordName)
	}
	r.Summary = plainLine(r.Summary, maxRecordSummary)
	r.Object = plainLine(r.Object, maxRecordObject)
	text, _ := json.Marshal(map[string]Record{recordMember: r}) // can't fail with a valid time
	return append([]byte("1:"+RecordSource+":"), text...)
}

// IsOwnSource reports whether name is the location or the decoder of a node's events about Testudo itself.
func IsOwnSource(name string) bool { return name == HealthSource || name == RecordSource }

// IsOwn reports whether e has been decoded as a Health or a Record.
func (e *Event) IsOwn() bool { return e.Decoder == HealthDecoder || e.Decoder == RecordDecoder }

// DecodeRecord is like DecodeHealth, for a Record.
func (e *Event) DecodeRecord() bool { return e.Location == RecordSource && e.decodeRecord() }

func (e *Event) decodeRecord() bool {
	var members map[string]Record
	if e.AgentID != NodeID || e.Kind != '1' || json.Unmarshal([]byte(e.Full), &members) != nil {
		return false
	}
	r, ok := members[recordMember]
	if !ok {
		return false
	}

	stamp := r.Time.UTC().Format("2006-01-02T15:04:05.000Z")
	e.Decoder = RecordDecoder
	e.Written = r.Time
	e.Full = r.Summary + ". Node " + r.Node + ", " + stamp + "."
	e.Log = e.Full
	if r.Address != "" {
		e.Static.Set(SrcIP, r.Address)
	}
	switch {
	case r.User == "":
	case r.Kind == LoginRecord:
		e.Static.Set(DstUser, r.User)
	default:
		e.Static.Set(SrcUser, cmp.Or(r.SudoUser, r.User))
	}
	e.addMembers(recordMember, []DynamicField{
		{"time", stamp},
		{"kind", r.Kind},
		{"outcome", r.Outcome},
		{"summary", r.Summary},
		{"action", r.Action},
		{"object", r.Object},
		{"user", r.User},
		{"sudo_user", r.SudoUser},
		{"address", r.Address},
		{"node", r.Node},
		{"request", r.Request},
		{"code", r.Code},
	})
	return true
}
