package alertsearch

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/inbox"
)

// The lowest levels of medium and of high alerts.
const (
	Medium = 7
	High   = 12
)

// Limits of a Query.
const (
	MaxRows      = 10_000
	MaxBars      = 500
	MaxTopFields = 8
	MaxValues    = 1000
	MaxGroups    = 1000

	// MaxText bounds a Value's text, in bytes.
	MaxText = 1024
)

// Query selects alerts, and says what to return about them.
type Query struct {
	Text     string `json:"text,omitempty"`     // in the language of package alertquery; empty selects all
	Level    int    `json:"level,omitempty"`    // the lowest level; Result.AnyLevel ignores it
	Archives bool   `json:"archives,omitempty"` // search the archives instead of the alerts

	// State selects alerts by the inbox, and gives each group its Standing. Empty ignores the inbox.
	State inbox.State `json:"state,omitempty"`

	// Since and Until are in the forms of alertquery.Period. Empty means no limit.
	Since string `json:"since,omitempty"`
	Until string `json:"until,omitempty"`

	// Now is the time that "24h" counts back from; zero means the present. To continue a
	// search that isn't done, repeat the Query with Result.Now.
	Now time.Time `json:"now,omitzero"`

	Rows   int    `json:"rows,omitempty"`   // return this many of the newest matches
	Cursor string `json:"cursor,omitempty"` // from Result.Older: only alerts after that row match
	JSON   bool   `json:"json,omitempty"`   // fill in Row.JSON

	// The following make the search read the whole period. Without them it ends as soon as it
	// has the rows, and Result.Counts is zero.
	Count  bool     `json:"count,omitempty"`  // count the matches; implied by the others
	Bars   int      `json:"bars,omitempty"`   // count over time, in at most this many round intervals
	Top    []string `json:"top,omitempty"`    // count the values of these fields
	Values int      `json:"values,omitempty"` // return this many values of each field
	Groups int      `json:"groups,omitempty"` // return this many groups of one rule and one agent
	Firsts bool     `json:"firsts,omitempty"` // fill in Result.Firsts

	Fold *Fold `json:"fold,omitempty"` // return the inbox's rows instead of groups; needs State
}

func (q *Query) readsAll() bool {
	return q.Count || q.Bars > 0 || len(q.Top) > 0 || q.Groups > 0 || q.Firsts
}

// Validate returns an error, worded for users, if q can't be searched for. A mistake in
// q.Text is an *alertquery.Error, and a damaged cursor is ErrCursor.
func (q *Query) Validate() error {
	if _, err := alertquery.Parse(q.Text); err != nil {
		return err
	}
	if _, _, err := alertquery.Period(q.Since, q.Until, orNow(q.Now)); err != nil {
		return err
	}
	for _, limit := range []struct {
		name       string
		value, max int
	}{
		{"alerts", q.Rows, MaxRows}, {"intervals", q.Bars, MaxBars}, {"fields", len(q.Top), MaxTopFields},
		{"values", q.Values, MaxValues}, {"groups", q.Groups, MaxGroups},
	} {
		if limit.value < 0 || limit.value > limit.max {
			return fmt.Errorf("the number of %s must be from 0 to %d", limit.name, limit.max)
		}
	}
	if q.State != "" && !slices.Contains(inbox.States, q.State) {
		return errors.New("the state must be open, taken, closed or all")
	}
	if q.State != "" && q.Archives {
		return errors.New("archived events have no state; leave it out")
	}
	if err := q.validateFold(); err != nil {
		return err
	}
	if q.Bars > 0 && q.Bars < 2 {
		return errors.New("counts over time need at least 2 intervals")
	}
	for _, name := range q.Top {
		if _, err := topPaths(name); err != nil {
			return err
		}
	}
	_, err := parseCursor(q.Cursor)
	return err
}

func orNow(t time.Time) time.Time {
	if t.IsZero() {
		return time.Now().UTC().Truncate(time.Millisecond)
	}
	return t
}

// bounds returns the start and the end of a valid query's period. A zero time is no limit.
func (q *Query) bounds() (since, until time.Time) {
	since, until, _ = alertquery.Period(q.Since, q.Until, q.Now)
	return since, until
}
