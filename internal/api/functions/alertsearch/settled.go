package alertsearch

import (
	"slices"
	"time"

	"testudo/internal/analysis/alerts/alerttopic"
	"testudo/internal/analysis/event"
)

// This file finds the open alerts that need no action (docs/reference/inbox.md#what-needs-no-action).

// Settled counts the open alerts that the rows leave out, because they need no action.
type Settled struct {
	FirstScans int `json:"first_scans"` // results of a policy scan that say how a host is, not what has changed
	Ended      int `json:"ended"`       // beginnings and ends of the cluster's problems that are over
}

// FirstScanQuery selects the alerts of Settled.FirstScans, and HealthQuery the cluster's own alerts.
const (
	FirstScanQuery = "rule:(19004 or 19005 or 19007)"
	HealthQuery    = "rule.groups:cluster_health"
)

// NewsQuery leaves out both kinds, whether or not a problem has ended. It tests only the rules' ids, which is quick.
const NewsQuery = "not rule:(19004..19005 or 19007 or 181..186)"

// isFirstScanRule reports whether a rule gives a policy's score, or a check that fails without having
// passed before. The shipped rules and Wazuh's have the same ids.
func isFirstScanRule(rule int) bool { return rule == 19004 || rule == 19005 || rule == 19007 }

// isHealthRule reports whether a rule is one of the built-in rules about the cluster.
func isHealthRule(rule int) bool { return 181 <= rule && rule <= 186 }

// healthEvent is an alert about the cluster; see event.Health.
type healthEvent struct {
	State       event.HealthState `json:"state"`
	Condition   string            `json:"condition"`
	Node        string            `json:"node"`
	Since       time.Time         `json:"since"`
	Time        time.Time         `json:"time"`
	Description string            `json:"description"`
}

// pastConditions are announced only once they are over. A lost master has an alert of its own, and
// every answer names an outage.
var pastConditions = []string{"new-master", "cluster-outage"}

// maxHealthSkew is the tolerated difference between two masters' clocks. One may announce a problem, and the next its end.
const maxHealthSkew = 5 * time.Minute

// ends reports whether the end e settles the beginning began. The end of a later occurrence does that too.
func (e *healthEvent) ends(began *healthEvent) bool {
	if e.Since.Equal(began.Since) {
		return e.Time.After(began.Time.Add(-maxHealthSkew))
	}
	return e.Since.After(began.Since) && e.Time.After(began.Time)
}

// settle returns the pieces without the alerts that need no action. An alert whose line wasn't read stays.
func settle(pieces []*piece) (kept []*piece, settled Settled) {
	type problem struct{ condition, node string }
	ends := map[problem][]healthEvent{}
	for _, p := range pieces {
		for _, e := range p.Content.Health {
			if e.State == event.HealthEnded {
				ends[problem{e.Condition, e.Node}] = append(ends[problem{e.Condition, e.Node}], e)
			}
		}
	}
	isOver := func(e *healthEvent) bool {
		if e.State == event.HealthEnded || slices.Contains(pastConditions, e.Condition) {
			return true
		}
		endsIt := func(end healthEvent) bool { return end.ends(e) }
		return e.State == event.HealthBegan && slices.ContainsFunc(ends[problem{e.Condition, e.Node}], endsIt)
	}
	for _, p := range pieces {
		if isFirstScanRule(p.Rule) && p.Level < High {
			settled.FirstScans += p.Count
			continue
		}
		settled.Ended += p.dropHealth(isOver)
		if p.listed > 0 {
			kept = append(kept, p)
		}
	}
	return kept, settled
}

// dropHealth stops listing the alerts about the cluster that are over, and returns their number.
func (p *piece) dropHealth(isOver func(*healthEvent) bool) (dropped int) {
	var lasting []healthEvent
	for i := range p.Content.Health {
		if e := &p.Content.Health[i]; !isOver(e) {
			lasting = append(lasting, *e)
		}
	}
	dropped = len(p.Content.Health) - len(lasting)
	if dropped == 0 {
		return 0
	}
	p.listed -= dropped
	p.Content = &content{Topic: alerttopic.Health, Texts: map[string]int{}}
	for _, e := range lasting {
		p.Content.Texts[e.Description]++
	}
	if len(lasting) > 0 && len(lasting) == p.listed {
		byTime := func(a, b healthEvent) int { return a.Time.Compare(b.Time) }
		p.First = slices.MinFunc(lasting, byTime).Time
		p.Last = slices.MaxFunc(lasting, byTime).Time
	}
	return dropped
}
