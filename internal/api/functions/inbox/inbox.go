package inbox

import (
	"time"

	"testudo/internal/installation/agent"
)

// State is the state of a group of alerts, or selects alerts by their state.
type State string

// The states. As a selection, Open includes Taken.
const (
	Open   State = "open"
	Taken  State = "taken"
	Closed State = "closed"
	All    State = "all" // only as a selection
)

// States lists the selections.
var States = []State{Open, Taken, Closed, All}

// LookBack is the default period of lists of taken groups, and of rows in the states Closed and All.
const LookBack = "30d"

// DefaultSince returns the start of the default period of the rows in a state. "" means any age.
func DefaultSince(s State) string {
	if s == Open || s == Taken {
		return ""
	}
	return LookBack
}

// Selects reports whether the selection s includes an alert.
func (s State) Selects(isClosed, isTaken bool) bool {
	if isClosed {
		return s == Closed || s == All
	}
	return s == Open || s == All || s == Taken && isTaken
}

// Action is something that a user does with a group.
type Action string

// The actions.
const (
	Take    Action = "take"
	Release Action = "release"
	Close   Action = "close"
	Reopen  Action = "reopen"
	Note    Action = "note"
)

// Actions lists all actions.
var Actions = []Action{Take, Release, Close, Reopen, Note}

// Done returns the action in the past tense, such as "closed".
func (a Action) Done() string {
	return map[Action]string{Take: "took", Release: "released", Close: "closed", Reopen: "reopened", Note: "commented on"}[a]
}

// Key identifies a group: the alerts of one rule on one agent or device.
type Key struct {
	Rule  int32    `json:"rule"`
	Agent agent.ID `json:"agent"`
	Host  string   `json:"host,omitempty"` // for agent 000, the name of the device or of the node's machine
}

// Sight is a snapshot of a group: the alerts that one search has shown to a user.
type Sight struct {
	Key
	Selection
	Description string `json:"description"`
	AgentName   string `json:"agent_name"`
	Open        int    `json:"open,omitempty"` // the number of alerts in this state
	Closed      int    `json:"closed,omitempty"`
	Uncovered   int    `json:"uncovered,omitempty"` // open alerts outside the selection, as on a node that can't get the inbox

	// StaysTaken is set in a closing that covers only the older of the alerts that the owner has taken.
	StaysTaken bool `json:"stays_taken,omitempty"`
}

// Entry is the part of an act that concerns one group.
type Entry struct {
	Time   time.Time `json:"time"`
	User   string    `json:"user"`
	Action Action    `json:"action"`
	Text   string    `json:"text"` // the reason or the note

	Rule        int    `json:"rule_id"`
	Description string `json:"description"`
	AgentID     string `json:"agent_id"`
	AgentName   string `json:"agent_name"`
	Level       int    `json:"level"`

	// Count is the number of alerts that were closed or reopened, or else seen. First and Last are
	// the times of the alerts that the user saw.
	Count int       `json:"count"`
	First time.Time `json:"first"`
	Last  time.Time `json:"last"`
}

// Standing holds a group's state, owner and latest entries.
type Standing struct {
	State    State  `json:"state"`
	TakenBy  string `json:"taken_by,omitempty"`
	Open     int    `json:"open"`     // how many of the matching alerts aren't closed
	Reopened bool   `json:"reopened"` // by a user, or by an alert that came after a closing
	Notes    int    `json:"notes"`

	LastNote  *Entry `json:"last_note,omitempty"`
	LastClose *Entry `json:"last_close,omitempty"`

	Ticket string `json:"ticket,omitempty"` // empty if no node has said where the group's alerts are
}
