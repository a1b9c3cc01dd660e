package healthalert

import (
	"slices"
	"time"

	"testudo/internal/cluster/exchange/health"
)

// How long a problem must last before its alert (docs/reference/health-alerts.md#when-an-alert-is-raised).
const (
	criticalAfter = 5 * time.Second
	warningAfter  = 7 * time.Second
	plannedAfter  = 30 * time.Second
	memberAfter   = time.Minute      // a member of the election is unready during each start
	overdueAfter  = 5 * time.Minute  // a node that is away for so long is lost, whatever the cause
	rankDelay     = 15 * time.Minute // for each node that should have reported the loss of the master
)

// noticeTime is how long a node that has restarted may take to notice a problem again. For example,
// a destination that hangs fails only after a timeout.
const noticeTime = 90 * time.Second

// view is the result of one round.
type view struct {
	health.Assessment
	rank int // see health.Duty
}

// ownView hides the problems of a worker that its master reports.
func ownView(a health.Assessment, duty health.Duty) view {
	v := view{a, duty.Rank}
	v.Problems = nil
	for _, p := range a.Problems {
		isAboutMaster := p.Name == health.NoMaster.Name || duty.Mute && p.Name == health.MasterMute.Name
		if duty.Own || isAboutMaster {
			v.Problems = append(v.Problems, p)
		} else {
			v.Hidden = append(v.Hidden, p)
		}
	}
	return v
}

func isLoss(name string) bool { return name == health.NodeDown.Name || name == health.NoMaster.Name }

// rate returns the severity of the alert about a problem of this age, and whether it is due.
func (v view) rate(p health.Problem, age time.Duration) (severity health.Severity, isDue bool) {
	if p.Name == health.NoMaster.Name {
		age -= time.Duration(v.rank)*rankDelay + health.RoundInterval // an election takes its time
	}
	isCrash := p.Sudden && !p.Planned
	switch {
	case isLoss(p.Name) && (isCrash || age >= overdueAfter):
		return health.Critical, age >= criticalAfter
	case p.Planned:
		return health.Note, age >= plannedAfter
	case p.Name == health.MemberUnwell.Name:
		return p.Severity, age >= memberAfter
	case p.Severity == health.Critical && !isLoss(p.Name):
		return health.Critical, age >= criticalAfter
	}
	return health.Warning, age >= warningAfter
}

// wouldShow reports whether the view would have the problem of r if it still existed. The problems
// of a node that doesn't answer are unknown, and not over.
func (v view) wouldShow(r *record, now time.Time) bool {
	if len(r.Nodes) == 0 || r.Name == health.NodeRefused.Name {
		return true
	}
	return slices.ContainsFunc(r.Nodes, func(node string) bool {
		uptime := v.Uptimes[node]
		mayHaveForgotten := uptime > 0 && uptime < min(noticeTime, now.Sub(r.Since).Abs())
		tellsAll := !mayHaveForgotten && !slices.Contains(v.Abridged, node)
		return v.Nodes[node].IsPresent() && (isLoss(r.Name) || tellsAll)
	})
}

// lists reports whether one of the nodes belongs to the cluster, connected or not.
func (v view) lists(nodes []string) bool {
	return slices.ContainsFunc(nodes, func(node string) bool { return v.Nodes[node] != "" })
}
