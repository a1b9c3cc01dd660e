package alertsearch

import (
	"fmt"
	"hash/crc32"
	"net/netip"
	"slices"
	"time"

	"testudo/internal/api/functions/inbox"
	"testudo/internal/installation/agent"
)

// RowKind says what the alerts of an InboxRow have in common.
type RowKind string

// The kinds of rows.
const (
	IncidentRow RowKind = "incident" // they are linked to a high alert
	RuleRow     RowKind = "rule"     // they have one rule
	TopicRow    RowKind = "topic"    // their rules are of one family, such as password guessing; none is high
)

// InboxRow is something that has happened: an incident, or a rule on all its hosts.
type InboxRow struct {
	Key   string // names the row within its list, such as "rule-550"; has only letters, digits and hyphens
	Kind  RowKind
	Level int // the highest
	Title string
	Count int

	IsGroup bool // the row holds exactly one whole group

	First, Last time.Time
	Lead        Row // the latest alert of a rule, or the alert after which an incident is named

	Rules     []int
	Hosts     []string // an incident's in the order of its steps; otherwise those with the most alerts first
	Addresses []string // those of the high alerts
	Accounts  []string // built-in ones such as root only if a high alert reports their login

	Steps   []Step    // an incident's in the order of time; otherwise the newest first
	Outlier []Outlier // the most striking first
	Unread  int       // how many alerts weren't compared, so that Outlier may lack their values

	// Standing sums up the groups, and has no ticket. It is nil if the master hasn't supplied it.
	Standing *inbox.Standing
	Taken    int      // how many of the Steps somebody has taken
	Tickets  []string // together they stand for exactly the counted alerts

	pieces []*piece // one for each of Steps
}

// Step holds the alerts of one rule on one host within an InboxRow.
type Step struct {
	Rule  int
	Agent agent.ID
	Host  string
	Level int
	Title string
	Count int

	First, Last time.Time
	Latest      Row // its description and hint are empty if its line wasn't read
}

// Outlier is a value that only one of a row's hosts has, such as a file that has changed only there.
type Outlier struct {
	Value string `json:"value"`
	Host  string `json:"host"`
}

// IsHigh reports whether the row has a high alert.
func (r *InboxRow) IsHigh() bool { return r.Level >= High }

// Has reports whether an alert has the rule and host of one of the row's steps, and lies in that step's period.
func (r *InboxRow) Has(a *Row) bool {
	return slices.ContainsFunc(r.Steps, func(s Step) bool {
		isSameHost := s.Agent == a.Agent && (a.Agent != agent.Manager || s.Host == a.AgentName)
		return s.Rule == a.Rule && isSameHost && !a.Time.Before(s.First) && !a.Time.After(s.Last)
	})
}

// OutsideAddresses returns the public ones among r.Addresses.
func (r *InboxRow) OutsideAddresses() []string {
	return slices.DeleteFunc(slices.Clone(r.Addresses), func(text string) bool {
		address, err := netip.ParseAddr(text)
		return err != nil || !address.IsGlobalUnicast() || address.IsPrivate()
	})
}

// Digest returns a checksum that changes when the row gets or loses an alert.
func (r *InboxRow) Digest() uint32 {
	var sum uint32
	for _, p := range r.pieces {
		sum += crc32.ChecksumIEEE(fmt.Append(nil, p.key().inInbox(), p.listed, p.First.UnixMilli(), p.Last.UnixMilli()))
	}
	return sum
}
