package alertapi

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"testudo/internal/installation/agent"
)

// The lowest levels of medium and of high alerts.
const (
	Medium = 7
	High   = 12
)

// Limits of a Query.
const (
	MaxText   = 1024 // maximum size of a search text or a field's value, in bytes
	MaxFields = 8
	maxRows   = 100
	maxBars   = 200
)

// Filter selects alerts. The zero value selects all.
type Filter struct {
	Level  int         `json:"level,omitempty"` // minimum alert level
	Rule   int         `json:"rule,omitempty"`
	Agent  string      `json:"agent,omitempty"` // an ID if numeric, otherwise a full name (case-insensitive)
	Group  string      `json:"group,omitempty"` // a group that the agent is in at present
	Text   string      `json:"text,omitempty"`  // a substring of any value in the alert, ignoring ASCII case
	Fields []Condition `json:"fields,omitempty"`
}

// Field is one value of an alert. Its name is a path such as "data.srcip".
type Field struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// Condition requires that an alert has, or doesn't have, a field with exactly this value.
type Condition struct {
	Field
	Not bool `json:"not,omitempty"`
}

// Query asks for the newest alerts that match a filter.
type Query struct {
	Filter
	Span time.Duration `json:"span"` // how far back to search
	Step time.Duration `json:"step"` // time that one Bar covers; 0 for no bars
	Rows int           `json:"rows"` // number of alerts to return; the others are only counted
}

// Validate returns an error, worded for users, if q exceeds a limit.
func (q *Query) Validate() error {
	switch {
	case len(q.Text) > MaxText || len(q.Agent) > MaxText || len(q.Group) > MaxText:
		return fmt.Errorf("a filter may have at most %d bytes", MaxText)
	case len(q.Fields) > MaxFields:
		return fmt.Errorf("at most %d fields can be filtered", MaxFields)
	case q.Rows < 0 || q.Rows > maxRows || q.Span <= 0 || q.Span > 31*24*time.Hour:
		return errors.New("the number of alerts or the period is out of range")
	case q.Step != 0 && (q.Step < time.Second || q.Span/q.Step >= maxBars):
		return errors.New("the chart has too many bars")
	}
	for _, f := range q.Fields {
		if len(f.Name) > MaxText || len(f.Value) > MaxText {
			return fmt.Errorf("a field's name and value may have at most %d bytes each", MaxText)
		}
	}
	return nil
}

// Position is the place of an alert in the files of a node. It stays valid when the file
// is compressed. The zero value stands for the end of the newest file.
type Position struct {
	Day    int   `json:"day"`    // such as 20260514
	Number int   `json:"number"` // the file's sequence number within its day, from 0
	Offset int64 `json:"offset"` // in bytes of the uncompressed file
}

// String returns the form that ParsePosition reads, such as "20260514-0-4711".
func (p Position) String() string { return fmt.Sprintf("%d-%d-%d", p.Day, p.Number, p.Offset) }

var errPosition = errors.New("not the position of an alert")

// ParsePosition is the inverse of Position.String.
func ParsePosition(text string) (p Position, err error) {
	_, err = fmt.Sscanf(text, "%d-%d-%d", &p.Day, &p.Number, &p.Offset)
	if err != nil || p.String() != text || strings.Count(text, "-") != 2 {
		return Position{}, errPosition
	}
	return p, nil
}

// Row is the summary of an alert. Its texts are shortened.
type Row struct {
	Node        string    `json:"node"`
	Position    Position  `json:"position"`
	Time        time.Time `json:"time"`
	Level       int       `json:"level"`
	Rule        int       `json:"rule"`
	Description string    `json:"description"`
	Author      string    `json:"author,omitempty"` // of a Sigma rule
	Hint        string    `json:"hint"`             // the most informative value, such as a path or an address
	Agent       agent.ID  `json:"agent"`            // 0 for a manager or a device without an agent
	AgentName   string    `json:"agent_name"`
	Groups      []string  `json:"groups"` // the agent's groups at present
}

// Alert holds the full details of one alert.
type Alert struct {
	Row
	Log      string  `json:"log"`
	Earlier  string  `json:"earlier"` // the previous logs that made a frequency rule fire
	Location string  `json:"location"`
	Fields   []Field `json:"fields"`          // the decoded fields; at most maxShownFields
	JSON     string  `json:"json"`            // the line of alerts.json
	Sigma    []Field `json:"sigma,omitempty"` // the members of rule.sigma; a list has a Field for each element
}

// Counts holds numbers of alerts by level.
type Counts struct {
	Low    int `json:"low,omitempty"`
	Medium int `json:"medium,omitempty"`
	High   int `json:"high,omitempty"`
}

// Total returns the number of alerts of all levels.
func (c Counts) Total() int { return c.Low + c.Medium + c.High }

func (c *Counts) add(other Counts) {
	c.Low, c.Medium, c.High = c.Low+other.Low, c.Medium+other.Medium, c.High+other.High
}

func (c *Counts) count(level uint8) {
	switch {
	case level >= High:
		c.High++
	case level >= Medium:
		c.Medium++
	default:
		c.Low++
	}
}

// Bar holds the counts of matching alerts in one interval of length Query.Step.
type Bar struct {
	All  int `json:"all,omitempty"`
	High int `json:"high,omitempty"`
}

// request is a Query for one node.
type request struct {
	Query
	Now    time.Time `json:"now"`    // the end of the period, by the clock of the asking node
	Before Position  `json:"before"` // search only the alerts before this one
}

// firstBar returns the time at which the first bar begins, and the number of bars.
func (r *request) firstBar() (start time.Time, bars int) {
	if r.Step == 0 {
		return time.Time{}, 0
	}
	return r.Now.Add(-r.Span).Truncate(r.Step), int(r.Span/r.Step) + 1
}

// reply is a node's answer to a request.
type reply struct {
	Rows     []Row     `json:"rows"` // the last written alert comes first
	Counts   Counts    `json:"counts"`
	AnyLevel Counts    `json:"any_level"`
	Bars     []Bar     `json:"bars"`
	Next     Position  `json:"next"`     // cursor for the next page; zero on the last page
	Cut      bool      `json:"cut"`      // the search ended before the start of the period
	Reached  time.Time `json:"reached"`  // the oldest time that was searched; zero if unknown
	Problems []string  `json:"problems"` // messages about files that weren't fully searched
}
