package health

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/trustedtime"
	"testudo/internal/platform/diskwatch"
	"testudo/internal/platform/monotime"
	"testudo/internal/platform/status"
)

// ClockDiffers means that a node's clock differs from the other nodes' clocks by 30 s or more
// (docs/reference/settings.md#when-clocks-differ).
var ClockDiffers = status.Declaration{
	Name:     "clock-differs",
	Severity: status.Warning,
	Title:    "The node's clock differs from the others",
}

const (
	// clockTolerance is the least difference between two clocks that is a problem.
	clockTolerance = 30 * time.Second
	// maxLead bounds a peer's claim, so that differences don't overflow.
	maxLead = 100 * 365 * 24 * time.Hour
)

// clockReading says how far a worker's clock was ahead of the master's.
type clockReading struct {
	lead time.Duration
	at   time.Time
}

// readClock returns the smallest lead that explains the time in a reply, so that a slow reply doesn't
// look like a wrong clock.
func readClock(theirs, asked, answered time.Time) clockReading {
	most := min(max(theirs.Sub(asked), -maxLead), maxLead)
	least := most - answered.Sub(asked)
	return clockReading{lead: max(least, min(most, 0)), at: asked}
}

// clocks holds the latest readings of the workers' clocks. It is safe for concurrent use.
type clocks struct {
	mu       sync.Mutex
	readings map[string]clockReading
}

func (c *clocks) note(worker string, r clockReading) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.readings == nil {
		c.readings = map[string]clockReading{}
	}
	c.readings[worker] = r
}

// leads returns how far the connected workers' clocks are ahead now. It drops the readings from earlier
// sessions.
func (c *clocks) leads(workers []member.Member) map[string]time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	leads := map[string]time.Duration{}
	now := time.Now()
	for _, w := range workers {
		if r, ok := c.readings[w.Name]; ok && !r.at.Before(w.Connected) {
			leads[w.Name] = r.lead - monotime.Step(r.at, now)
		}
	}
	maps.DeleteFunc(c.readings, func(worker string, _ clockReading) bool {
		_, isCurrent := leads[worker]
		return !isCurrent
	})
	return leads
}

// clockVerdict says whose clocks are wrong.
type clockVerdict struct {
	leads     map[string]time.Duration // by node, ahead of the master
	reference string                   // the node whose clock most others share
	rival     string                   // a node with another time, and as much support; usually empty
}

// judgeClocks compares the clocks of the master and of the given workers.
func (m *Master) judgeClocks(workers []member.Member) clockVerdict {
	leads := m.clocks.leads(workers)
	for _, w := range workers {
		if _, isRead := leads[w.Name]; isRead {
			continue
		}
		// Wazuh and Testudo 0.4 send their time only with agents' states.
		s, _ := diskwatch.Call(m.cfg.Cluster.Disks, &m.leadGuard, diskwatch.Moment, func() nodeinfo.Snapshot { return m.cfg.Snapshot(w) })
		if info := s.Info; info.HasLead {
			leads[w.Name] = min(max(info.Lead, -maxLead), maxLead)
		}
	}
	leads[m.name] = 0
	return newClockVerdict(leads, m.name, m.cfg.Clock.Unproven())
}

// newClockVerdict lets the majority decide. In a tie the master is right, unless the recent jump of
// its own clock explains the difference.
func newClockVerdict(leads map[string]time.Duration, master string, jump time.Duration) clockVerdict {
	v := clockVerdict{leads: leads, reference: master}
	nodes := slices.Sorted(maps.Keys(leads))
	support := map[string]int{}
	for _, node := range nodes {
		for _, other := range nodes {
			if v.agree(node, other) {
				support[node]++
			}
		}
	}
	for _, node := range nodes {
		if support[node] > support[v.reference] {
			v.reference = node
		}
	}

	isRival := func(node string) bool { return support[node] == support[v.reference] && !v.agree(node, v.reference) }
	if i := slices.IndexFunc(nodes, isRival); i >= 0 {
		v.rival = nodes[i]
	}
	hasMasterJumped := (leads[v.rival] + jump).Abs() < leads[v.rival].Abs()/2
	if v.reference == master && hasMasterJumped {
		v.reference, v.rival = v.rival, master
	}
	return v
}

func (v clockVerdict) agree(a, b string) bool {
	return (v.leads[a] - v.leads[b]).Abs() < clockTolerance
}

// isWrong reports whether a node's clock is known, and differs from the reference.
func (v clockVerdict) isWrong(node string) bool {
	_, isKnown := v.leads[node]
	return isKnown && !v.agree(node, v.reference)
}

// possibleLead returns how far a node's clock may be ahead of the true time; see trustedtime.Clock.SetLead.
func (v clockVerdict) possibleLead(node string) time.Duration {
	_, isKnown := v.leads[node]
	switch {
	case v.isWrong(node):
		return v.leads[node] - v.leads[v.reference]
	case isKnown && v.rival != "":
		return v.leads[node] - v.leads[v.rival]
	}
	return 0
}

// addClock adds a finding if the clock of the report's node is wrong.
func (r *Report) addClock(v clockVerdict) {
	if !v.isWrong(r.Node) {
		return
	}
	lead := trustedtime.Describe(v.possibleLead(r.Node))
	f := Finding{
		Text:   fmt.Sprintf("Its clock is %s, compared with most other nodes, so its alerts get wrong times.", lead),
		Remedy: "Synchronise that machine's clock with NTP, as with 'timedatectl set-ntp true'. The node needs no restart.",
	}
	if v.rival != "" {
		f.Text = fmt.Sprintf("Its clock is %s, compared with %s, so the alerts of one of them get wrong times.", lead, v.reference)
		f.Remedy = "Run 'date -u' on both machines, and synchronise the wrong clock with NTP, as with 'timedatectl set-ntp true'. " +
			"The node needs no restart."
	}
	r.add(Declared(ClockDiffers, f))
}

// shareLeads puts each worker's clock lead into its request, and sets the master's own lead. The master
// keeps its last lead while it has workers, but no reading of their clocks.
func (m *Master) shareLeads(requests map[string]conditionsRequest) {
	v := m.judgeClocks(m.cfg.Registry().Members())
	for node, request := range requests {
		request.LeadMS = v.possibleLead(node).Milliseconds()
		requests[node] = request
	}
	hasReadings := len(v.leads) > 1
	isOnlyNode := len(requests) == 1
	if hasReadings || isOnlyNode {
		m.cfg.Clock.SetLead(v.possibleLead(m.name))
	}
}
