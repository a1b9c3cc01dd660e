package event

import (
	"encoding/json"
	"strings"
	"time"
	"unicode"
)

// HealthSource is the location of health events, and the name and the type of their decoder.
const HealthSource = "testudo-health"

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
	for _, name := range []*string{(*string)(&h.State), &h.Severity, &h.Condition, &h.Node, &h.Summary} {
		*name = plainLine(*name, maxHealthName)
	}
	h.Detail = plainLine(h.Detail, maxHealthText)
	h.Remedy = plainLine(h.Remedy, maxHealthText)
	h.Since = h.Since.UTC().Truncate(time.Second)
	if _, err := h.Since.MarshalText(); err != nil { // the year doesn't have four digits
		h.Since = time.Time{}
	}
	text, _ := json.Marshal(map[string]Health{"cluster_health": h}) // can't fail with a valid time
	return append([]byte("1:"+HealthSource+":"), text...)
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
