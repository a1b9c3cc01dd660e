package reconcile

import (
	"fmt"
	"log/slog"
	"slices"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/status"
)

const (
	// manyAgents and manyGroups are the thresholds for a mass removal. A removal is a
	// mass removal if it exceeds the threshold and also affects more than half of all
	// agents or groups.
	manyAgents = 10
	manyGroups = 20

	// escalateAfter is how long removals may be delayed before the warning about them
	// becomes an error. It is longer than Grace, because a master delays every removal
	// by Grace anyway.
	escalateAfter = Grace + Grace/2

	holdShort = 5 * time.Minute
	holdLong  = time.Hour
	never     = time.Duration(-1)
)

// condAgents means that the node delays a mass removal of agents
// (docs/reference/agents.md#protection-against-accidents). It can become critical if it lasts.
var condAgents = status.Declaration{
	Name:     "agents-removal-held",
	Severity: status.Warning,
	Title:    "A removal of agents is held back",
}

// condGroups means that the node delays a mass removal of groups
// (docs/reference/agents.md#protection-against-accidents). It becomes critical if it lasts.
var condGroups = status.Declaration{
	Name:     "groups-removal-held",
	Severity: status.Warning,
	Title:    "A removal of groups is held back",
}

// holdTime returns how long an agent must have been missing from client.keys before it
// is deleted from the database. The delay protects agents if the file is damaged. The
// result is the constant "never" if the kind of damage, d, forbids any deletion. remove
// is the number of agents without a key, and known is the number of agents in the
// database.
//
// A worker needs less protection than a master, for two reasons. The master doesn't
// distribute a file that has suddenly lost its agents unless the operator confirms it.
// And if a worker's own copy is damaged, the next file synchronisation repairs it
// within seconds.
//
// On a master, nothing else checks the file. Removing an agent properly deletes both
// its key and its row, so many rows without a key mean an accident or a manual edit.
func holdTime(d damage, master bool, remove, known int) time.Duration {
	var wait time.Duration
	switch {
	case remove == 0:
		return 0
	case d == absent, d == unreadable, d == empty && master:
		return never
	case d == empty && known > 1: // with only one agent, an empty file is a normal removal and isn't delayed
		return holdLong
	case d == broken:
		wait = holdShort
	}
	if remove > manyAgents && remove > known/2 {
		wait = holdShort
		if master {
			wait = holdLong
		}
	}
	return wait
}

func (d damage) String() string {
	return [...]string{"has lost more than half of the agents", "has malformed lines or is truncated", "holds no agent", "is missing", "is unreadable"}[d]
}

// release returns the agents that may be deleted from the database now. It picks them
// from gone, which lists the agents that are missing from client.keys. If some
// deletions must wait (see holdTime), it logs that and raises a health condition.
func (r *Reconciler) release(d damage, gone []agent.ID, known int, now time.Time) (released []agent.ID) {
	released, gone = r.splitEphemeral(d, gone)
	all := len(released) + len(gone)
	wait := holdTime(d, r.cfg.IsMaster(), len(gone), known-len(released))
	if r.trusted && (d == intact || d == empty) {
		wait = 0
	}
	longest := time.Duration(0) // how long the oldest delayed deletion has been waiting
	for _, id := range gone {
		since := now.Sub(r.extra[id])
		if wait != never && since >= wait {
			released = append(released, id)
		} else {
			longest = max(longest, since)
		}
	}
	held := all - len(released)
	r.cfg.Metrics.Set(removalsHeldBack, float64(held), "agents")
	if held == 0 {
		r.cfg.Health.Clear(condAgents)
		r.holding.Recovered(r.log, "Removals of agents are no longer held back.")
		return released
	}
	remedy := "Restore the file. To remove agents, use the enrolment service instead of editing the file."
	if wait != never {
		remedy = fmt.Sprintf("Restore the file if this is a mistake. Otherwise the agents are removed once they have been without a key for %v.", wait)
	}
	// Start with a warning: the file may be under repair, or a mass removal may have
	// deleted the keys but not yet the rows.
	severity, level, line := status.Warning, slog.LevelWarn, "Delaying the removal of agents that are missing from client.keys."
	// If the file is empty on a worker, never escalate to an error. Otherwise
	// deliberately removing all agents would fail the health checks of all workers.
	if longest >= escalateAfter && (r.cfg.IsMaster() || d != empty) {
		severity, level, line = status.Critical, slog.LevelError, "Still delaying the removal of agents that are missing from client.keys; restore the file if this is a mistake."
	}
	r.cfg.Health.Raise(condAgents.As(severity),
		fmt.Sprintf("%s %s; %d of %d agents are kept in the database without a key.", layout.Keys, d, held, known), remedy)
	r.holding.Fail(r.log, level, line, slog.String("why", layout.Keys+" "+d.String()),
		slog.Int("kept", held), slog.Int("known", known))
	return released
}

// splitEphemeral returns the agents whose removal a worker needn't delay, and the others.
func (r *Reconciler) splitEphemeral(d damage, gone []agent.ID) (ephemeral, others []agent.ID) {
	isDamaged := d != intact && d != empty
	if r.cfg.IsEphemeral == nil || r.cfg.IsMaster() || isDamaged {
		return nil, gone
	}
	for _, id := range gone {
		if r.cfg.IsEphemeral(id) {
			ephemeral = append(ephemeral, id)
		} else {
			others = append(others, id)
		}
	}
	return ephemeral, others
}

// holdGroups reports whether the removal of groups must be delayed, because their
// directories may be missing by accident. It is delayed as long as the default group
// has no directory. A mass removal is delayed until the list of directories has been
// unchanged for holdShort.
func (r *Reconciler) holdGroups(directories, remove []string, known int) bool {
	var why string
	stable := r.groupDirs.observe(directories, time.Now())
	switch {
	case len(remove) == 0:
	case !slices.Contains(directories, defaultGroup):
		why = "the directory of the group \"default\" is missing"
	case len(remove) > manyGroups && len(remove) > known/2 && stable < holdShort && !r.trusted:
		why = "more than half of the groups have lost their directory"
	}
	if why == "" {
		r.cfg.Health.Clear(condGroups)
		r.cfg.Metrics.Set(removalsHeldBack, 0, "groups")
		r.holdingGroups.Recovered(r.log, "Removals of groups are no longer held back.")
		return false
	}
	severity, level, line := status.Warning, slog.LevelWarn, "Delaying the removal of groups whose directory is missing."
	if stable >= escalateAfter {
		severity, level, line = status.Critical, slog.LevelError, "Still delaying the removal of groups whose directory is missing; restore the directories if this is a mistake."
	}
	r.cfg.Health.Raise(condGroups.As(severity),
		fmt.Sprintf("In %s %s; %d of %d groups are kept in the database without one.", layout.SharedDir, why, len(remove), known),
		"Restore the directories. No group is removed while the directory of \"default\" is missing; otherwise they are removed after "+holdShort.String()+".")
	r.cfg.Metrics.Set(removalsHeldBack, float64(len(remove)), "groups")
	r.holdingGroups.Fail(r.log, level, line, slog.String("why", why),
		slog.Int("remove", len(remove)), slog.Int("known", known))
	return true
}
