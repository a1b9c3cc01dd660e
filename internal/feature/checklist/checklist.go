// Package checklist says which steps of a cluster's setup are done (docs/reference/page.md#the-checklist).
// The master judges each item from its present state, and stores only which items a user has dismissed.
package checklist

import (
	"context"
	"time"

	"testudo/internal/api/functions/destinationapi"
	"testudo/internal/feature/dailybackup"
	"testudo/internal/feature/feedsync"
	"testudo/internal/feature/heartbeat"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/status"
)

// State says how far an item is.
type State string

// The states of an item.
const (
	ToDo    State = "todo"
	Waiting State = "waiting" // it is configured, and its first run hasn't ended
	Failing State = "failing" // it is configured, but doesn't work
	Done    State = "done"
)

// Checklist is the answer of the API.
type Checklist struct {
	Items []Item `json:"items"`
	Note  string `json:"note,omitempty"` // why the dismissals are unknown
}

// Item is one step of the setup.
type Item struct {
	Name      string     `json:"name"`
	Title     string     `json:"title"`
	Why       string     `json:"why"`
	State     State      `json:"state"`
	Detail    string     `json:"detail,omitempty"` // explains State, in sentences
	Dismissed *Dismissal `json:"dismissed,omitempty"`
}

// Dismissal says who has dismissed an item.
type Dismissal struct {
	Author  string    `json:"author"`
	Created time.Time `json:"created"`
}

// Master answers for the checklist. Its sources must be cheap, because open views of the web UI ask every few seconds.
type Master struct {
	Settings     func() *config.Config // those in force
	Agents       func(context.Context) (map[agent.Status]int, error)
	Feeds        func() feedsync.Report
	Backup       func() *dailybackup.Status                                  // returns nil without a daily backup, and until the role runs
	Heartbeat    func() *heartbeat.Status                                    // likewise
	Destinations func(context.Context) ([]destinationapi.Destination, error) // with their tests
	Conditions   func() status.Conditions                                    // the master's own
	Store        *ledger.Store                                               // of Table
}

// step declares an item.
type step struct {
	name, title, why string
	judge            func(*Master, context.Context) (state State, detail string)
}

var steps = []step{
	{"enrolment", "Set an enrolment password", "Without one, anyone who reaches a node can add an agent and send false events.", (*Master).enrolment},
	{"agent", "Add a first agent", "An agent sends its machine's logs, packages and changed files.", (*Master).firstAgent},
	{"destination", "Add and test a destination", "Chat, mail or a pager tells you of an attack while nobody looks at the web UI.", (*Master).destination},
	{"feeds", "Turn on the feeds of vulnerabilities", "They tell which of your packages need patching.", (*Master).feeds},
	{"retention", "Set a retention", "Without one, alerts pile up until the disk is full.", (*Master).retention},
	{"backup", "Back up every day", "Without a backup, losing the master's disk can mean enrolling every agent again.", (*Master).backup},
	{"heartbeat", "Send a heartbeat", "A dead cluster raises no alert, but an outside service notices that its calls stop.", (*Master).heartbeat},
}

// list judges all items.
func (m *Master) list(ctx context.Context) Checklist {
	var list Checklist
	dismissals, err := m.dismissals(ctx)
	if err != nil {
		list.Note = "The dismissed items are unknown; 'testudo status' on the master says why."
	}
	for _, s := range steps {
		item := Item{Name: s.name, Title: s.title, Why: s.why}
		item.State, item.Detail = s.judge(m, ctx)
		if stored, isDismissed := dismissals[s.name]; isDismissed {
			item.Dismissed = &stored.Dismissal
		}
		list.Items = append(list.Items, item)
	}
	return list
}
