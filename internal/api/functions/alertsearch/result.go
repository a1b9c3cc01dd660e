package alertsearch

import (
	"time"

	"testudo/internal/api/functions/inbox"
	"testudo/internal/installation/agent"
)

// Result holds the alerts of all nodes that match a Query.
type Result struct {
	// Done is false while nodes are still searching. The Result then holds what they have
	// found so far, mostly the newest alerts, and Progress says how far they are, from 0 to 1.
	Done     bool
	Progress float64
	Took     time.Duration // how long the slowest node has worked on the search

	Now          time.Time // see Query.Now
	Since, Until time.Time // the period; zero if unlimited
	Oldest       time.Time // the day from which the nodes have files; zero if they have none

	Rows  []Row  // the newest first; fewer than asked for if they are very large
	Older string // cursor for the next rows; empty if there are none, or until Done

	Counts   Counts // all matches, including those in Rows
	AnyLevel Counts // like Counts, plus the matches below Query.Level in any state

	Bars     []Bar
	FirstBar time.Time     // start of Bars[0]
	Step     time.Duration // time that one Bar covers

	// Firsts has the time of each rule's first match. It is nil if some matches come from the indexer,
	// or from Testudo 0.4.
	Firsts map[int]time.Time

	Top []Top // one for each of Query.Top

	Groups     []Group // those that most deserve a look come first
	MoreGroups bool    // there are more groups than Query.Groups

	Folded *Folded // takes the place of Groups with Query.Fold; nil until Done

	Inbox inbox.Version // zero without Query.State, or if the inbox is unavailable

	Gaps  []Gap    // what is missing from the answer
	Notes []string // sentences to show with the answer, such as that a part comes from the indexer
	Hints []string // sentences about why nothing may have matched

	hasOpenLoss bool
}

// Complete reports whether every alert of the period was searched.
func (r *Result) Complete() bool { return r.Done && len(r.Gaps) == 0 }

// Gap names a node whose alerts are missing.
type Gap struct {
	Node    string `json:"node,omitempty"`    // empty means all other nodes; "the cluster" for an outage
	Partial bool   `json:"partial,omitempty"` // only some of the node's alerts are missing
	Reason  string `json:"reason"`            // one or two sentences
}

// Row is the summary of an alert. Its texts are shortened.
type Row struct {
	Node        string    `json:"node"`
	Position    Position  `json:"position"`
	Time        time.Time `json:"time"`
	Level       int       `json:"level"`
	Rule        int       `json:"rule"` // 0 for an archived event that no rule matched
	Description string    `json:"description,omitempty"`
	Author      string    `json:"author,omitempty"` // author of a Sigma rule
	Hint        string    `json:"hint,omitempty"`   // the most informative value, such as a path or an address
	Agent       agent.ID  `json:"agent"`            // 0 for a manager or a device without an agent
	AgentName   string    `json:"agent_name"`
	Groups      []string  `json:"groups"`            // the agent's groups at present, or at its removal
	IsRemoved   bool      `json:"removed,omitempty"` // the agent no longer exists, or has another name

	JSON string `json:"json,omitempty"` // the line of alerts.json, if Query.JSON is set; always in an Alert

	quoted []string // the values of fields that Description contains
}

// Alert holds the full details of one alert.
type Alert struct {
	Row
	Log      string  `json:"log"`
	Earlier  string  `json:"earlier"` // the previous logs that made a frequency rule fire
	Location string  `json:"location"`
	Fields   []Field `json:"fields"`          // the decoded fields; at most maxShownFields
	Sigma    []Field `json:"sigma,omitempty"` // the members of rule.sigma; a list has a Field for each element

	Written time.Time `json:"written,omitzero"` // the own time of a late event

	Withheld  string `json:"withheld,omitempty"` // a sentence, if the alert lacks data of other agents
	Withholds bool   `json:"withholds"`          // always true; see errOutdated
}

// Field is one value of an alert. Its name is a path such as "data.srcip".
type Field struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// Counts holds numbers of alerts by level.
type Counts struct {
	Low    int `json:"low,omitempty"`
	Medium int `json:"medium,omitempty"`
	High   int `json:"high,omitempty"`
}

// Total returns the number of alerts of all levels.
func (c Counts) Total() int { return c.Low + c.Medium + c.High }

// Add adds other to c.
func (c *Counts) Add(other Counts) {
	c.Low += other.Low
	c.Medium += other.Medium
	c.High += other.High
}

func (c *Counts) count(level, n int) {
	switch {
	case level >= High:
		c.High += n
	case level >= Medium:
		c.Medium += n
	default:
		c.Low += n
	}
}

// Bar holds the counts of matching alerts in one interval.
type Bar struct {
	All  int `json:"all,omitempty"`
	High int `json:"high,omitempty"`
}

// Top holds the most frequent values of a field. An alert counts once for each different
// value that it has.
type Top struct {
	Field   string  `json:"field"` // as in Query.Top
	Values  []Value `json:"values"`
	Missing int     `json:"missing"` // matches without this field
	More    bool    `json:"more"`    // there are further values

	// Uncertain is 0 if the list is exact. Otherwise the field has too many different values:
	// a count may be too low by this much, and a value with up to this many alerts may be absent.
	Uncertain int `json:"uncertain"`
}

// Value is a value of a field, and the number of matches that have it.
type Value struct {
	Value string `json:"value"`
	Count int    `json:"count"`
	Label string `json:"label,omitempty"` // what the descriptions of a rule.id share, or the name of an agent.id
	Cut   bool   `json:"cut,omitempty"`   // Value is the start of a text above MaxText, and a checksum
}

// GroupBars is the number of equal intervals into which a Group divides the period.
const GroupBars = 24

// Group summarises the matches of one rule on one agent or device.
type Group struct {
	Rule   int            `json:"rule"`
	Agent  agent.ID       `json:"agent"`
	Host   string         `json:"host,omitempty"` // for agent 000, the name of the device or of the node's machine
	Level  int            `json:"level"`          // the highest
	Count  int            `json:"count"`
	First  time.Time      `json:"first"`
	Last   time.Time      `json:"last"`
	Bars   [GroupBars]int `json:"bars,omitzero"`
	Latest Row            `json:"latest"` // the newest match; until Result.Done it may have only IDs, level, time and position

	Caption Caption `json:"caption,omitzero"`

	Rare bool `json:"rare,omitempty"` // the rule has at most 10 of the matches, and under 1 %
	New  bool `json:"new,omitempty"`  // it began in the period's last week, and had no alert in the 30 days before that week

	// Only with Query.Fold.
	Cut     int32    `json:"cut,omitempty"` // the number of the cut that holds these alerts, from 1; 0 for the rest of the group
	Content *content `json:"content,omitempty"`

	// Only with Query.State.
	Seen     Seen            `json:"seen,omitzero"`
	Standing *inbox.Standing `json:"-"` // nil until Result.Done, or if the master hasn't supplied it
}

// Feed is the answer of Cluster.Follow.
type Feed struct {
	Rows   []Row    // the oldest first, with JSON
	Cursor string   // continues after Rows
	More   bool     // further alerts are waiting already
	Gaps   []Gap    // a missing node's alerts follow when it is back
	Notes  []string // as in Result
}
