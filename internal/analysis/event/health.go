package event

import (
	"encoding/json"
	"strings"
	"time"
	"unicode"
)

// HealthSource is the location of health events, and the name and the type of their decoder.
const HealthSource = "testudo-health"

// healthMember is the member of the JSON, and so of an alert's data, that holds a Health.
const healthMember = "cluster_health"

// HealthDecoder is the built-in decoder of health events.
var HealthDecoder = &Decoder{Name: HealthSource, Type: HealthSource}

// HealthState says whether a condition has begun or ended.
type HealthState string

// The states of a Health.
const (
	HealthBegan    HealthState = "began"
	HealthEnded    HealthState = "ended"
	HealthHappened HealthState = "happened" // no end follows, as for a new master
)

// Health is an event about the cluster's own trouble. Built-in rules turn it into an alert.
type Health struct {
	State     HealthState `json:"state"`
	Severity  string      `json:"severity"`       // "critical", "warning" or "note"; an end has the severity of its beginning
	Condition string      `json:"condition"`      // such as "node-down" or "disk-low:logs"
	Node      string      `json:"node,omitempty"` // the affected node; several are joined with ", "
	Summary   string      `json:"summary"`        // one short line: the alert's description
	Detail    string      `json:"detail,omitempty"`
	Remedy    string      `json:"remedy,omitempty"`
	Since     time.Time   `json:"since,omitzero"`

	// An event about dropped log lines names the agent, and has their number.
	AgentID   string `json:"agent_id,omitempty"`
	AgentName string `json:"agent_name,omitempty"`
	Lines     string `json:"lines,omitempty"`
}

// Limits in bytes of a Health's texts. JSON makes a text at most six times as long, so a message
// stays below the 64 KiB of an event.
const (
	maxHealthName = 512
	maxHealthText = 2048 // Detail and Remedy
)

// Message returns h as a message for the analysis: "1:testudo-health:" and one line of JSON. Long
// texts are cut, and control characters become spaces.
func (h Health) Message() []byte {
	names := []*string{(*string)(&h.State), &h.Severity, &h.Condition, &h.Node, &h.Summary, &h.AgentID, &h.AgentName, &h.Lines}
	for _, name := range names {
		*name = plainLine(*name, maxHealthName)
	}
	h.Detail = plainLine(h.Detail, maxHealthText)
	h.Remedy = plainLine(h.Remedy, maxHealthText)
	h.Since = h.Since.UTC().Truncate(time.Second)
	if _, err := h.Since.MarshalText(); err != nil { // the year doesn't have four digits
		h.Since = time.Time{}
	}
	text, _ := json.Marshal(map[string]Health{healthMember: h}) // can't fail with a valid time
	return append([]byte("1:"+HealthSource+":"), text...)
}

// DecodeHealth decodes e if it is a health event, and reports whether it is. It replaces the JSON
// with sentences, because mail and chat show the log.
//
// No sender can choose this location: that of an agent's event begins with the agent's name, and
// that of a syslog message is an address.
func (e *Event) DecodeHealth() bool { return e.Location == HealthSource && e.decodeHealth() }

func (e *Event) decodeHealth() bool {
	var members map[string]Health
	if e.AgentID != NodeID || json.Unmarshal([]byte(e.Full), &members) != nil {
		return false
	}
	h, ok := members[healthMember]
	if !ok {
		return false
	}
	if h.AgentID != "" { // the alert belongs to that agent, so the users of its groups see it
		e.AgentID = h.AgentID
		e.Hostname = h.AgentName
		e.machine = ""
		e.Location = "(" + h.AgentName + ") any->" + HealthSource
	}
	e.Decoder = HealthDecoder
	e.Full = h.text()
	e.Log = e.Full
	e.addMembers(healthMember, []DynamicField{
		{"state", string(h.State)},
		{"severity", h.Severity},
		{"condition", h.Condition},
		{"node", h.Node},
		{"summary", h.Summary},
		{"detail", h.Detail},
		{"remedy", h.Remedy},
		{"since", h.since()},
		{"agent_id", h.AgentID},
		{"agent_name", h.AgentName},
		{"lines", h.Lines},
	})
	return true
}

// addMembers adds the fields that have a value, as members of the named object.
func (e *Event) addMembers(object string, fields []DynamicField) {
	for _, f := range fields {
		if f.Value != "" {
			e.Dynamic = append(e.Dynamic, DynamicField{object + "." + f.Name, f.Value})
		}
	}
}

// text returns the alert's log. It is one line, because syslog outputs send only the first.
func (h Health) text() string {
	text := strings.TrimSuffix(h.Summary, ".") + "."
	if h.Detail != "" {
		text += " " + h.Detail
	}
	if h.Remedy != "" {
		text += " What to do: " + h.Remedy
	}
	return text
}

func (h Health) since() string {
	if h.Since.IsZero() {
		return ""
	}
	return h.Since.Format(time.RFC3339)
}

// plainLine returns text as one line of valid UTF-8. It replaces the bytes beyond limit with "...".
func plainLine(text string, limit int) string {
	text = strings.Map(func(r rune) rune {
		if unicode.IsGraphic(r) {
			return r
		}
		return ' '
	}, text)
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit], "") + "..."
}
