package ephemeral

import (
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/trustedtime"
)

// longWatch is the longest time for which this master must observe an absence itself. For the rest of a longer
// expiry it trusts timestamps; otherwise frequent restarts would keep the agents for ever.
const longWatch = time.Hour

// absence is an ephemeral agent that isn't connected.
type absence struct {
	agentdb.Absence
	since  time.Time // by the wall clock
	expiry time.Duration
}

// watch decides which agents are due. It does no I/O.
type watch struct {
	grace time.Duration
	clock *trustedtime.Clock

	lastScan time.Time // the time of the previous scan; zero if agents couldn't connect then
	progress map[agentdb.Absence]progress
}

// progress records how long the master has observed one absence.
type progress struct {
	noticed time.Time
	watched time.Duration // the time since then in which the agent could have connected
}

// update takes the result of one scan, and returns the agents that are due for removal. canHear says whether
// agents can reach the cluster.
func (w *watch) update(now time.Time, absent []absence, canHear bool) (due []absence) {
	var step time.Duration
	if !w.lastScan.IsZero() {
		step = now.Sub(w.lastScan)
	}
	w.lastScan = time.Time{}
	if canHear {
		w.lastScan = now
	}

	next := make(map[agentdb.Absence]progress, len(absent))
	for _, a := range absent {
		needed := max(min(a.expiry, longWatch), w.grace)
		p, isKnown := w.progress[a.Absence]
		if isKnown {
			// A long step means that the master was paused, which alone mustn't make an agent due.
			p.watched += min(step, needed/2)
		} else {
			p.noticed = now
		}
		next[a.Absence] = p

		hasExpired := now.Sub(p.noticed) >= a.expiry || a.since.Before(w.clock.Cutoff(a.expiry))
		if canHear && p.watched >= needed && hasExpired {
			due = append(due, a)
		}
	}
	w.progress = next
	return due
}
