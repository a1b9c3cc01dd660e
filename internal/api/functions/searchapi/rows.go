package searchapi

import (
	"fmt"
	"time"

	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/inbox"
)

// InboxRow is an incident, or a rule on all its hosts; see alertsearch.InboxRow.
type InboxRow struct {
	Key     string              `json:"key"`
	Digest  string              `json:"digest"`
	Kind    alertsearch.RowKind `json:"kind"`
	Title   string              `json:"title"`
	Level   int                 `json:"level"`
	Count   int                 `json:"count"`
	First   time.Time           `json:"first"`
	Last    time.Time           `json:"last"`
	Lead    string              `json:"lead"` // a reference
	IsGroup bool                `json:"whole_group"`

	Hosts      []string              `json:"hosts"`
	Addresses  []string              `json:"addresses"`
	Accounts   []string              `json:"accounts"`
	Outliers   []alertsearch.Outlier `json:"outliers"`
	Uncompared int                   `json:"uncompared"`
	Steps      []InboxStep           `json:"steps"`

	Inbox   *inbox.Standing `json:"inbox,omitempty"`
	Tickets []string        `json:"tickets"`
}

// InboxStep holds the alerts of one rule on one host within an InboxRow.
type InboxStep struct {
	Rule      int       `json:"rule_id"`
	Title     string    `json:"title"`
	AgentID   string    `json:"agent_id"`
	AgentName string    `json:"agent_name"`
	Level     int       `json:"level"`
	Count     int       `json:"count"`
	First     time.Time `json:"first"`
	Last      time.Time `json:"last"`
	Latest    string    `json:"latest"` // a reference
}

func (a *Answer) setRows(folded *alertsearch.Folded) {
	a.More = folded.More
	a.Settled = &folded.Settled
	a.Rows = make([]InboxRow, len(folded.Rows))
	for i := range folded.Rows {
		r := &folded.Rows[i]
		a.Rows[i] = InboxRow{
			Key:        r.Key,
			Digest:     fmt.Sprintf("%08x", r.Digest()),
			Kind:       r.Kind,
			Title:      r.Title,
			Level:      r.Level,
			Count:      r.Count,
			First:      r.First,
			Last:       r.Last,
			Lead:       ReferenceOf(&r.Lead),
			IsGroup:    r.IsGroup,
			Hosts:      r.Hosts,
			Addresses:  append([]string{}, r.Addresses...),
			Accounts:   append([]string{}, r.Accounts...),
			Outliers:   append([]alertsearch.Outlier{}, r.Outlier...),
			Uncompared: r.Unread,
			Steps:      stepsOf(r.Steps),
			Inbox:      r.Standing,
			Tickets:    append([]string{}, r.Tickets...),
		}
	}
}

func stepsOf(steps []alertsearch.Step) []InboxStep {
	out := make([]InboxStep, len(steps))
	for i := range steps {
		s := &steps[i]
		out[i] = InboxStep{s.Rule, s.Title, s.Agent.String(), s.Host, s.Level, s.Count, s.First, s.Last, ReferenceOf(&s.Latest)}
	}
	return out
}
