// Package coverage says which kinds of events each host has sent in the last week, which rules can
// therefore fire, and which step brings a missing kind (docs/coverage.md). Package coveragewatch
// collects the facts.
package coverage

import (
	"strings"
	"time"

	"testudo/internal/analysis/coverage/eventtype"
)

// Module is the module of the API's functions.
const Module = "testudo.coverage"

// State is the verdict on one kind of events of one host.
type State string

// The states.
const (
	Reported      State = "reported"
	Quiet         State = "quiet"        // the log of logins arrives, but nobody has logged in
	Partial       State = "partial"      // only some of what the rules need arrives
	Unjudged      State = "unjudged"     // the events arrive, but no rule can alert on them
	Missing       State = "missing"      // none has arrived for a week
	NotSeenYet    State = "not-seen-yet" // none has arrived, but the host has been watched for less than a week
	Accepted      State = "accepted"     // it is partial or absent, and an operator has accepted that
	Unknown       State = "unknown"
	NotApplicable State = "not-applicable"
)

// States lists the states in the order of tables.
var States = []State{Reported, Quiet, Partial, Unjudged, Missing, NotSeenYet, Accepted, Unknown, NotApplicable}

// Words returns the state for a table.
func (s State) Words() string { return strings.ReplaceAll(string(s), "-", " ") }

// IsCovered reports whether the rules see the kind.
func (s State) IsCovered() bool { return s == Reported || s == Quiet }

// IsBlind reports whether the rules are known to miss some of the kind, and nobody has accepted that.
func (s State) IsBlind() bool { return s == Partial || s == Unjudged || s.isAbsent() }

func (s State) isAbsent() bool { return s == Missing || s == NotSeenYet }

// Query selects the hosts of a Report.
type Query struct {
	Group string `json:"group,omitempty"`
	Agent string `json:"agent,omitempty"` // an id or a name; its kinds get a Detail and a Step

	// These select only the Report's Hosts.
	Lacks  eventtype.Kind `json:"lacks,omitempty"` // the kind applies, but isn't covered
	Offset int            `json:"offset,omitempty"`
	Limit  int            `json:"limit,omitempty"` // 0 for all
}

// Report is the coverage of the hosts that a Query selects and a user may read.
type Report struct {
	Tally
	Kinds       []Summary    `json:"kinds"`
	Groups      []Group      `json:"groups"`
	Unjudged    []Finding    `json:"unjudged"` // events that arrive while no rule can judge them
	Notes       []string     `json:"notes"`    // why hosts are unknown
	Acceptances []Acceptance `json:"acceptances"`

	Hosts []Host `json:"hosts"` // one page; those with the most blind kinds come first
	Total int    `json:"total"` // on all pages

	Complete bool  `json:"complete"` // Gaps is empty
	Gaps     []Gap `json:"gaps"`
}

// Findings returns the findings of all kinds, and then those about unjudged events.
func (r *Report) Findings() (all []Finding) {
	for _, k := range r.Kinds {
		all = append(all, k.Findings...)
	}
	return append(all, r.Unjudged...)
}

// Tally counts hosts.
type Tally struct {
	Agents  int `json:"agents"`
	Covered int `json:"covered"` // every kind that applies is covered
	Blind   int `json:"blind"`   // some kind is blind
	Unknown int `json:"unknown"`
}

// Gap says why a Report lacks the knowledge of a node.
type Gap struct {
	Node   string `json:"node"`
	Reason string `json:"reason"` // a clause, such as "it runs Wazuh"
}

// Counts holds the number of hosts in each state.
type Counts map[State]int

// Applicable returns the number of hosts to which the kind may apply.
func (c Counts) Applicable() (n int) {
	for state, hosts := range c {
		if state != NotApplicable {
			n += hosts
		}
	}
	return n
}

// Covered returns the number of hosts whose state is covered.
func (c Counts) Covered() int { return c[Reported] + c[Quiet] }

// Summary is the coverage of one kind.
type Summary struct {
	Kind     eventtype.Kind             `json:"kind"`
	Hosts    Counts                     `json:"hosts"`
	Rules    map[eventtype.Platform]int `json:"rules"` // that need the kind, for the hosts' platforms
	Findings []Finding                  `json:"findings"`
}

// Finding is a sentence about several hosts.
type Finding struct {
	Text   string  `json:"text"`
	Causes []Cause `json:"causes"`
}

// Cause describes those hosts of a Finding that need the same step.
type Cause struct {
	Text string `json:"text"`
	Step string `json:"step"`
}

// Group is the coverage of one group.
type Group struct {
	Name string `json:"name"`
	Tally
	Kinds map[eventtype.Kind]Counts `json:"kinds"`
}

// Host is the coverage of one agent.
type Host struct {
	ID       string             `json:"id"`
	Name     string             `json:"name"`
	Platform eventtype.Platform `json:"platform,omitempty"`
	Groups   []string           `json:"groups,omitempty"`
	Since    time.Time          `json:"watched_since,omitzero"`
	Unknown  string             `json:"unknown,omitempty"` // why its kinds are unknown, as a clause
	Kinds    []Sight            `json:"kinds"`
}

// BlindKinds returns the kinds that the rules can't see on the host, or only in part. An unknown host
// has none, so check Unknown too.
func (h *Host) BlindKinds() (blind []Sight) {
	for _, s := range h.Kinds {
		if s.State.IsBlind() {
			blind = append(blind, s)
		}
	}
	return blind
}

// Sight is the coverage of one kind on one host.
type Sight struct {
	Kind    eventtype.Kind `json:"kind"`
	State   State          `json:"state"`
	Last    time.Time      `json:"last_event,omitzero"`
	Rules   int            `json:"rules"`    // that need the kind, on the host's platform
	CanFire int            `json:"can_fire"` // those of them whose events arrive
	Detail  string         `json:"detail,omitempty"`
	Step    string         `json:"step,omitempty"`
}
