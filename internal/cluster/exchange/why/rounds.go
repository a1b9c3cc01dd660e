package why

import (
	"context"
	"slices"
	"time"
)

// RoundInterval is the time between two calls of Master.Round, and of Worker.Round.
const RoundInterval = 2 * time.Second

// Round returns the verdict on the cluster, for its alerts. It also tells the workers who reports the
// loss of this master. Only one goroutine may call it.
func (m *Master) Round(ctx context.Context) Assessment {
	reports := m.All()
	m.addWorkersConditions(ctx, reports, m.cfg.Name, m.rankWorkers(reports))
	m.unfit = nil
	for _, r := range reports {
		if !r.Checked && (r.State == Well || r.State == Behind) {
			m.unfit = append(m.unfit, r.Node)
		}
	}
	return Assess(stamped(m.cfg.Name, reports))
}

// Own returns the verdict on the master's own conditions.
func (m *Master) Own() Assessment {
	r := Report{Node: m.cfg.Name, ToldBy: m.cfg.Name, State: Well, Checked: true}
	r.addConditions(m.cfg.Health.All(), onThisNode)
	return Assess([]Report{r})
}

// rankWorkers returns the Duty.Rank of the connected workers, which is their order of connection.
// Standbys come first, and rank themselves.
func (m *Master) rankWorkers(reports []Report) map[string]int {
	ranks := map[string]int{}
	next := 0
	var standbys []string
	if e := FindElection(m.cfg.Components); e != nil && len(e.Eligible) > 1 {
		standbys, next = e.Eligible, 1
	}
	for _, r := range reports {
		ranks[r.Node] = next
		isConnected := r.Node != m.cfg.Name && (r.State == Well || r.State == Behind)
		if isConnected && !slices.Contains(standbys, r.Node) && !slices.Contains(m.unfit, r.Node) {
			next++
		}
	}
	return ranks
}

// Duty says which of its problems a worker must turn into alerts, because no master does.
type Duty struct {
	// Own is true if the master runs Wazuh or an older Testudo, and raises no alerts for this worker.
	Own bool
	// Rank is the number of nodes that report the loss of the master before this one.
	Rank int
}

// roundsFeature is offered by a master that calls Round.
const roundsFeature = "rounds"

// Round returns the verdict on this worker alone, for its alerts.
func (w *Worker) Round(ctx context.Context) (Assessment, Duty) {
	duty := Duty{Rank: int(w.rank.Load())}
	reports := []Report{w.Report()}
	if e := FindElection(w.cfg.Components); e.IsVacant() {
		duty.Rank = max(slices.Index(e.answering, w.cfg.Name), 0)
	}
	switch s := w.calls.Master(); {
	case s == nil:
	case !s.PeerHas(roundsFeature):
		duty.Own = true
	case time.Since(s.LastHeard()) > RoundInterval+conditionsTime: // a connection outlives a frozen master by a minute
		asking, cancel := context.WithTimeout(ctx, conditionsTime)
		defer cancel()
		if _, err := s.RequestControl(asking, "echo-c", []byte("keepalive")); err != nil {
			reports = append(reports, w.reportWithoutMaster("", err))
		}
	}
	return Assess(stamped(w.cfg.Name, reports)), duty
}
