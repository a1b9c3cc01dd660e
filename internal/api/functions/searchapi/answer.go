package searchapi

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/analysis/event"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/terminal"
)

// Answer is the result of a Request. Each operation fills in its own members.
type Answer struct {
	Complete bool              `json:"complete"` // the search is done, and has no gaps
	Gaps     []alertsearch.Gap `json:"gaps"`
	Notes    []string          `json:"notes"`
	*Search                    // nil for Follow and Get

	Totals          *Totals              `json:"totals,omitempty"`
	IntervalSeconds int64                `json:"interval_seconds,omitempty"`
	Intervals       []Interval           `json:"intervals,omitzero"`
	Fields          []alertsearch.Top    `json:"fields,omitzero"`
	Groups          []Group              `json:"groups,omitzero"`
	Rows            []InboxRow           `json:"rows,omitzero"`
	Settled         *alertsearch.Settled `json:"settled,omitempty"`

	Cursor string `json:"cursor,omitempty"`
	More   bool   `json:"more,omitempty"` // there are further groups or rows, or alerts to follow
	Items  []Item `json:"items,omitzero"`
	Item   *Item  `json:"item,omitempty"`
}

// Search holds the state and the period of a search, as alertsearch.Result does.
type Search struct {
	Done     bool      `json:"done"` // until it is true, the Answer has no results
	Progress float64   `json:"progress"`
	Now      string    `json:"now"`
	Since    time.Time `json:"since,omitzero"`
	Until    time.Time `json:"until,omitzero"`
	Oldest   time.Time `json:"oldest,omitzero"`
}

// Item is an alert with its summary.
type Item struct {
	Reference   string          `json:"reference"`
	Node        string          `json:"node"`
	Time        time.Time       `json:"time"`
	Level       int             `json:"level"`
	Rule        int             `json:"rule_id"`
	Description string          `json:"description"`
	Hint        string          `json:"hint"`
	AgentID     string          `json:"agent_id"`
	AgentName   string          `json:"agent_name"`
	Alert       json.RawMessage `json:"alert"`
	Advice      event.Advice    `json:"advice,omitzero"` // only for Get
}

// Totals holds the numbers of matches by level.
type Totals struct {
	All    int `json:"all"`
	Low    int `json:"low"`
	Medium int `json:"medium"`
	High   int `json:"high"`
}

// Interval holds the numbers of matches in one part of the period.
type Interval struct {
	Start time.Time `json:"start"`
	All   int       `json:"all"`
	High  int       `json:"high"`
}

// Group summarises the matches of one rule on one agent; see alertsearch.Group.
type Group struct {
	Rule        int       `json:"rule_id"`
	Title       string    `json:"title"`
	Description string    `json:"description"`
	AgentID     string    `json:"agent_id"`
	AgentName   string    `json:"agent_name"`
	Level       int       `json:"level"`
	Count       int       `json:"count"`
	First       time.Time `json:"first"`
	Last        time.Time `json:"last"`
	Rare        bool      `json:"rare"`
	New         bool      `json:"new"`
	Latest      string    `json:"latest"` // a reference

	Inbox *inbox.Standing `json:"inbox,omitempty"` // with Request.State
}

func newAnswer(gaps []alertsearch.Gap, notes []string) *Answer {
	return &Answer{Complete: len(gaps) == 0, Gaps: append([]alertsearch.Gap{}, gaps...), Notes: append([]string{}, notes...)}
}

// answer returns the answer to a request that searches a period.
func (r *Request) answer(found *alertsearch.Result) *Answer {
	a := newAnswer(found.Gaps, slices.Concat(found.Notes, found.Hints))
	a.Search = &Search{found.Done, found.Progress, found.Now.Format(time.RFC3339Nano), found.Since, found.Until, found.Oldest}
	a.Complete = found.Complete()
	if !found.Done {
		return a
	}
	if r.Operation == List {
		a.Items, a.Cursor = itemsOf(found.Rows), r.pageCursor(found)
		return a
	}
	a.Totals = &Totals{found.Counts.Total(), found.Counts.Low, found.Counts.Medium, found.Counts.High}
	a.IntervalSeconds, a.More = int64(found.Step/time.Second), found.MoreGroups
	for i, bar := range found.Bars {
		a.Intervals = append(a.Intervals, Interval{found.FirstBar.Add(time.Duration(i) * found.Step), bar.All, bar.High})
	}
	for _, top := range found.Top {
		top.Values = append([]alertsearch.Value{}, top.Values...)
		a.Fields = append(a.Fields, top)
	}
	if found.Folded != nil {
		a.setRows(found.Folded)
	}
	if r.Operation == Groups {
		a.Groups = make([]Group, len(found.Groups))
	}
	for i := range found.Groups {
		g := &found.Groups[i]
		a.Groups[i] = Group{
			Rule:        g.Rule,
			Title:       g.Title(),
			Description: g.SharedText(),
			AgentID:     g.Agent.String(),
			AgentName:   g.Latest.AgentName,
			Level:       g.Level,
			Count:       g.Count,
			First:       g.First,
			Last:        g.Last,
			Rare:        g.Rare,
			New:         g.New,
			Latest:      ReferenceOf(&g.Latest),
			Inbox:       g.Standing,
		}
	}
	return a
}

func itemsOf(rows []alertsearch.Row) []Item {
	items := make([]Item, len(rows))
	for i := range rows {
		items[i] = itemOf(&rows[i])
	}
	return items
}

func itemOf(row *alertsearch.Row) Item {
	alert := json.RawMessage(row.JSON)
	if !json.Valid(alert) { // Wazuh's daemon writes some characters that JSON forbids
		alert, _ = Encode(map[string]string{"unparsed": row.JSON}, "") // strings can always be encoded
	}
	return Item{
		Reference: ReferenceOf(row), Node: row.Node, Time: row.Time, Level: row.Level, Rule: row.Rule,
		Description: row.Description, Hint: row.Hint, AgentID: row.Agent.String(), AgentName: row.AgentName, Alert: alert,
	}
}

// Encode returns v as JSON with a final line break. Unlike json.Marshal, it leaves the printable
// characters of alerts as they were written. An empty indent gives a single line.
func Encode(v any, indent string) ([]byte, error) {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", indent)
	if err := enc.Encode(v); err != nil {
		return nil, fmt.Errorf("encode alerts: %w", err)
	}
	return []byte(terminal.Escape(b.String())), nil
}

// Refusal is the error for a request that has no answer. Its text is worded for users.
type Refusal struct {
	Status  int      `json:"status"` // HTTP status: 400, 404, or 503 if a part of the alerts can't be searched
	Text    string   `json:"text"`
	Mistake *Mistake `json:"mistake,omitempty"`
}

func (r *Refusal) Error() string { return r.Text }

// Mistake is the place of a mistake in a query, in characters.
type Mistake struct {
	Column int    `json:"column"` // from 1
	Length int    `json:"length"` // 0 if something is missing there
	Reason string `json:"reason"`
}

// invalid returns the refusal of an invalid request.
func invalid(err error) *Refusal {
	refusal := &Refusal{Status: http.StatusBadRequest, Text: err.Error()}
	if m, ok := errors.AsType[*alertquery.Error](err); ok {
		refusal.Mistake = &Mistake{m.Column(), utf8.RuneCountInString(m.Query[m.Start:m.End]), m.Reason}
	}
	return refusal
}

// GapText returns sentences that say what is missing, and why.
func GapText(g alertsearch.Gap) string {
	switch {
	case g.Node == "":
		return "The alerts of any other nodes are missing. " + g.Reason
	case g.Partial:
		return "Some alerts of " + g.Node + " are missing. " + g.Reason
	}
	return "The alerts of " + g.Node + " are missing. " + g.Reason
}

// wordEdge matches a text that could be a part of a longer word. In the other scripts, each
// character is a word.
var wordEdge = lazyregexp.New(`^[^\PL\p{Han}\p{Hiragana}\p{Katakana}\p{Thai}]|^\pN|[^\PL\p{Han}\p{Hiragana}\p{Katakana}\p{Thai}]$|\pN$`)

// WhyEmpty returns advice for a query without matches: the first word for which wildcards could
// find more, and a sentence about the names of fields. Each may be "".
func WhyEmpty(query string) (word, note string) {
	var visit func(e *alertquery.Expr, isNegated bool)
	visit = func(e *alertquery.Expr, isNegated bool) {
		if word == "" && !isNegated && e.Op == alertquery.Words && len(e.Parts) == 1 && wordEdge.MatchString(e.Parts[0]) {
			word = e.Parts[0]
		}
		if top, _, _ := strings.Cut(e.Field, "."); (top == "data" || top == "syscheck") && strings.Contains(query, e.Field) { // not through a short name
			note = "Perhaps no alert has this field; leave its name out to search all fields. The names of fields are case-sensitive."
		}
		for _, arg := range e.Args {
			visit(arg, isNegated != (e.Op == alertquery.Not))
		}
	}
	if parsed, err := alertquery.Parse(query); err == nil {
		visit(parsed, false)
	}
	return word, note
}
