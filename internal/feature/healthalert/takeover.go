package healthalert

import (
	"fmt"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/health"
)

// At most maxTakeovers unplanned changes of the master within takeoverWindow raise an alert.
const (
	maxTakeovers   = 3
	takeoverWindow = 15 * time.Minute
)

// Takeover describes how a node has become the master. It is zero for a fixed master.
type Takeover struct {
	Changes []replica.Change // the election's history, which ends with this master
	// SawLoss is true if this node was connected to the previous master, and that didn't announce a
	// stop. It is false when a whole cluster starts.
	SawLoss bool
}

// previous returns the master before this one, or "" if the master hasn't changed.
func (t Takeover) previous() string {
	n := len(t.Changes)
	if n < 2 || t.Changes[n-2].Master == t.Changes[n-1].Master {
		return ""
	}
	return t.Changes[n-2].Master
}

func (t Takeover) isFailover() bool {
	return t.previous() != "" && t.SawLoss && !t.Changes[len(t.Changes)-1].IsPlanned()
}

// events returns the event about the new master, if there is one.
func (t Takeover) events() []event.Health {
	if t.previous() == "" {
		return nil
	}
	last := t.Changes[len(t.Changes)-1]
	e := event.Health{
		State:     event.HealthHappened,
		Severity:  health.Note.String(),
		Condition: "new-master",
		Node:      last.Master,
		Since:     last.Time,
		Summary:   last.Master + " is the new master",
		Detail:    fmt.Sprintf("%s has taken over from %s in election term %d: %s.", last.Master, t.previous(), last.Term, last.Reason),
	}
	if !t.isFailover() {
		return []event.Health{e}
	}
	e.Severity = health.Warning.String()
	e.Remedy = "'testudo ctl masters' shows the members and the last changes."
	switch recent := t.failoversSince(last.Time.Add(-takeoverWindow)); {
	case recent > maxTakeovers:
		return nil
	case recent == maxTakeovers:
		e.Detail += " The master keeps changing, so further changes raise no alert until they become rarer."
	}
	return []event.Health{e}
}

func (t Takeover) failoversSince(start time.Time) (n int) {
	for i, c := range t.Changes[1:] {
		if c.Time.After(start) && !c.IsPlanned() && c.Master != t.Changes[i].Master {
			n++
		}
	}
	return n
}

// view marks the loss of the previous master as sudden until that node returns. Any other node that
// hasn't connected to this master yet may just be slow.
func (t *Takeover) view(a health.Assessment) view {
	if a.Nodes[t.previous()].IsPresent() {
		t.SawLoss = false
	}
	for i := range a.Problems {
		p := &a.Problems[i]
		if t.isFailover() && p.Name == health.NodeDown.Name && p.Node == t.previous() {
			p.Sudden = true
			p.Planned = false
		}
	}
	return view{Assessment: a}
}
