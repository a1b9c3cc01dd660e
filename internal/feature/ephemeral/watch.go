package ephemeral

import (
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/trustedtime"
)

// longWatch is how much of a longer expiry this master must see for itself. Dates decide the rest, or
// frequent restarts would keep the agents for ever.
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

	looked   time.Time // zero unless the master could hear agents at the previous look
	progress map[agentdb.Absence]progress
}

// progress is what the master has seen of one absence.
type progress struct {
	noticed time.Time
	watched time.Duration // the part since then in which it would have heard of the agent
}

// update takes the result of one look, and returns the agents that are due.
func (w *watch) update(now time.Time, absent []absence, canHear bool) (due []absence) {
	var step time.Duration
	if !w.looked.IsZero() {
		step = now.Sub(w.looked)
	}
	w.looked = time.Time{}
	if canHear {
		w.looked = now
	}

	next := make(map[agentdb.Absence]progress, len(absent))
	for _, a := range absent {
		needed := max(min(a.expiry, longWatch), w.grace)
		p, isKnown := w.progress[a.Absence]
		if isKnown {
			p.watched += min(step, needed/2) // a long step is a pause of this machine, and mustn't decide alone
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
