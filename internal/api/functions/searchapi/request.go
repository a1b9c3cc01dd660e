// Package searchapi answers the API's operations and the commands that search alerts. A
// Request holds an operation's parameters, and an Answer the member "data" of its answer, as
// api/openapi.yaml describes them. The local socket carries the same JSON, so a command prints
// alike whichever way it asks.
package searchapi

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/inbox"
)

// Operation selects what a Request returns.
type Operation string

// The operations.
const (
	List   Operation = "list"
	Counts Operation = "counts"
	Top    Operation = "top"
	Groups Operation = "groups"
	Inbox  Operation = "inbox"
	Follow Operation = "follow"
	Get    Operation = "get"
)

// The length of a period whose start isn't given.
const (
	defaultPeriod = 24 * time.Hour
	defaultSince  = "24h"
)

// Request is one call of an operation. The JSON names are those of the parameters.
type Request struct {
	Operation Operation `json:"operation,omitempty"`

	Query    string `json:"query,omitempty"`
	Since    string `json:"since,omitempty"`
	Until    string `json:"until,omitempty"`
	Archives bool   `json:"archives,omitempty"`

	State inbox.State `json:"state,omitempty"` // not for Follow and Get

	Limit     int      `json:"limit,omitempty"`
	Cursor    string   `json:"cursor,omitempty"`
	Intervals int      `json:"intervals,omitempty"` // for Counts
	Fields    []string `json:"fields,omitempty"`    // for Top; nil means the rule
	Wait      int      `json:"wait,omitempty"`      // for Follow, in seconds
	Reference string   `json:"reference,omitempty"` // for Get

	Progress bool   `json:"progress,omitempty"`
	Now      string `json:"now,omitempty"`
}

// Validate returns an error, worded for users, if r can't be searched for. A mistake in
// r.Query is an *alertquery.Error.
func (r *Request) Validate() error {
	_, err := r.query()
	return err
}

// query returns the valid query for r.
func (r *Request) query() (q alertsearch.Query, err error) {
	q = alertsearch.Query{Text: r.Query, Since: r.Since, Until: r.Until, Archives: r.Archives, State: r.State}
	switch r.Operation {
	case List:
		q.Rows = r.Limit
		q.JSON = true
	case Counts:
		q.Count = true
		q.Bars = r.Intervals
	case Top:
		q.Top = r.Fields
		q.Values = r.Limit
		if len(q.Top) == 0 {
			q.Top = []string{"rule"}
		}
	case Groups:
		q.Groups = r.Limit
	case Inbox:
		q.Fold = &alertsearch.Fold{Rows: r.Limit}
		q.State = cmp.Or(r.State, inbox.Open)
		if r.Query == "" {
			q.Level = alertsearch.Medium
		}
	case Follow:
		q.Rows = r.Limit
		return q, q.Validate()
	case Get:
		if !idForm.MatchString(r.Reference) {
			_, _, err = parseReference(r.Reference)
		}
		return q, err
	default:
		return q, fmt.Errorf("there is no operation %.40q", r.Operation)
	}
	if q.Now, q.Cursor, err = r.continued(); err != nil {
		return q, err
	}
	_, until, err := alertquery.Period("", q.Until, q.Now)
	if err != nil {
		return q, fmt.Errorf("until: %w", err)
	}
	if q.Since == "" {
		q.Since = r.defaultStart(q.State, until)
	}
	if _, _, err := alertquery.Period(q.Since, "", q.Now); err != nil {
		return q, fmt.Errorf("since: %w", err)
	}
	return q, q.Validate()
}

// defaultStart returns the start of a period that has none, or "" for no limit. until is zero if the
// period has no end either.
func (r *Request) defaultStart(state inbox.State, until time.Time) string {
	ofRows := inbox.DefaultSince(state)
	switch {
	case r.Operation == Inbox && (until.IsZero() || ofRows == ""):
		return ofRows
	case until.IsZero():
		return defaultSince
	}
	start := max(until.Add(-defaultPeriod).UnixMilli(), 0)
	return time.UnixMilli(start).UTC().Format(time.RFC3339Nano)
}

// continued returns the time from which r counts back, and the cursor for package alertsearch.
func (r *Request) continued() (now time.Time, after string, err error) {
	now = time.Now()
	if r.Now != "" {
		now, err = time.Parse(time.RFC3339, r.Now)
		if err != nil || now.Unix() <= 0 {
			return now, "", fmt.Errorf("now: %.60q isn't a time; copy the member now of an answer", r.Now)
		}
	}
	now = now.UTC().Truncate(time.Millisecond)
	if r.Cursor == "" {
		return now, "", nil
	}
	content, err := r.openCursor()
	if err != nil {
		return now, "", err
	}
	digits, encoded, _ := strings.Cut(content, ".")
	ms, timeErr := strconv.ParseInt(digits, 10, 48)
	place, err := base64.RawURLEncoding.DecodeString(encoded)
	if timeErr != nil || err != nil {
		return now, "", alertsearch.ErrCursor
	}
	if r.Now != "" && ms != now.UnixMilli() {
		return now, "", errors.New("now differs from that of the cursor's first page; leave it out")
	}
	return time.UnixMilli(ms).UTC(), string(place), nil
}

// pageCursor returns the cursor for the page after found, or "" if there is none. It holds
// found.Now, so that a relative period doesn't move between pages.
func (r *Request) pageCursor(found *alertsearch.Result) string {
	if found.Older == "" {
		return ""
	}
	return r.sealCursor(fmt.Sprintf("%d.%s", found.Now.UnixMilli(), base64.RawURLEncoding.EncodeToString([]byte(found.Older))))
}

// sealCursor prefixes content with a checksum of it and of the parameters that select alerts.
// Otherwise a client that forgot one of them would get the pages of another search.
func (r *Request) sealCursor(content string) string {
	since := r.Since
	if r.Operation == Follow { // it has no effect after the first request
		since = ""
	}
	search := fmt.Appendf(nil, "%q %q %q %q %t %q%s", r.Operation, r.Query, since, r.Until, r.Archives, content, r.State)
	return fmt.Sprintf("%08x.%s", crc32.ChecksumIEEE(search), content)
}

// openCursor returns the content of r.Cursor, which is empty if r has none.
func (r *Request) openCursor() (string, error) {
	_, content, _ := strings.Cut(r.Cursor, ".")
	if r.Cursor != "" && r.sealCursor(content) != r.Cursor {
		return "", errors.New("the cursor is damaged, or belongs to another search; repeat query, since, until, state and archives unchanged")
	}
	return content, nil
}
