package health

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"testudo/internal/platform/logging"
)

// RoundInterval is the time between two calls of Master.Round, and of Worker.Round.
const RoundInterval = 2 * time.Second

// Round returns the verdict on the cluster, for its alerts. It also tells the workers who reports the
// loss of this master. Only one goroutine may call it.
func (m *Master) Round(ctx context.Context) Assessment {
	reports := m.All()
	requests := m.assignDuties(reports)
	m.shareLeads(requests)
	m.addWorkersConditions(ctx, reports, m.name, requests)
	m.noteTakers(reports)

	m.unfit = nil
	for _, r := range reports {
		if !r.Checked && r.isConnected() {
			m.unfit = append(m.unfit, r.Node)
		}
	}
	a := Assess(finishReports(m.name, reports))
	a.Uptimes[m.name] = m.cfg.Health.Age()
	return a
}

// Own returns the verdict on the master's own conditions.
func (m *Master) Own() Assessment {
	r := Report{Node: m.name, ToldBy: m.name, State: Well, Checked: true, Uptime: m.cfg.Health.Age()}
	r.addConditions(m.cfg.Health.All(), onThisNode)
	return Assess([]Report{r})
}

// assignDuties returns each worker's request in a round. The Duty.Rank of the connected workers is
// their order of connection. Standbys come first, and rank themselves.
func (m *Master) assignDuties(reports []Report) map[string]conditionsRequest {
	requests := map[string]conditionsRequest{}
	mute := m.muteness()
	takesAgents := m.cfg.TakesAgents()
	next := 0
	var standbys []string
	if e := FindElection(m.cfg.Components); e != nil && len(e.Eligible) > 1 {
		standbys = e.Eligible
		next = 1
	}

	for _, r := range reports {
		requests[r.Node] = conditionsRequest{Rank: new(next), Mute: mute, Elsewhere: m.elsewhereFor(r.Node, takesAgents)}
		isConnectedWorker := r.Node != m.name && r.isConnected()
		if !isConnectedWorker || slices.Contains(m.unfit, r.Node) {
			continue
		}
		if mute != nil && mute.Reporter == "" {
			mute.Reporter = r.Node
		}
		if !slices.Contains(standbys, r.Node) {
			next++
		}
	}
	return requests
}

// muteness says why a master can't raise alerts, and which worker reports that.
type muteness struct {
	Master   string `json:"master"`
	Cause    string `json:"cause"`
	Reporter string `json:"reporter"`
	// Detail and Remedy come from the master's condition, since Testudo 0.5.
	Detail string `json:"detail,omitempty"`
	Remedy string `json:"remedy,omitempty"`
}

// muteness returns nil if the master can raise alerts.
func (m *Master) muteness() *muteness {
	for _, c := range m.cfg.Health.All() {
		if c.Severity == Critical && c.StopsAlerts {
			return &muteness{Master: m.name, Cause: c.Title, Detail: shorten(c.Detail), Remedy: shorten(c.Remedy)}
		}
	}
	return nil
}

// shorten cuts a text so that a detail and a remedy together fit into a request of fanout.MaxRequest bytes.
func shorten(text string) string {
	const limit = 250
	for cut := limit; ; cut /= 2 {
		short := logging.Shorten(text, cut)
		encoded, _ := json.Marshal(short) // can't fail for a string
		if len(encoded) <= limit+len(`"…"`) {
			return short
		}
	}
}

func (m *muteness) finding() Finding {
	detail := "The master " + m.Master + " reports: " + m.Cause + ". All alerts about the cluster wait until that ends."
	detail = strings.TrimSpace(detail + " " + m.Detail)
	remedy := cmp.Or(m.Remedy, "Run 'testudo doctor' on the master.")
	return FindingOf(MasterMute.With(detail, remedy))
}

// Duty says which of its problems a worker must turn into alerts, because no master does.
type Duty struct {
	// Own is true if the master runs Wazuh, and raises no alerts for this worker.
	Own bool
	// Rank is the number of nodes that report the loss of the master before this one.
	Rank int
	// Mute is true if this worker reports MasterMute.
	Mute bool
}

// roundsFeature is offered by a master that calls Round.
const roundsFeature = "rounds"

// Round returns the verdict on this worker alone, for its alerts.
func (w *Worker) Round(ctx context.Context) (Assessment, Duty) {
	duty := Duty{Rank: int(w.rank.Load())}
	reports := []Report{w.Report()}
	reports[0].Uptime = w.cfg.Health.Age()
	if mute := w.mute.Load(); mute != nil {
		reports[0].add(mute.finding())
		duty.Mute = mute.Reporter == w.cfg.Name
	}
	if e := FindElection(w.cfg.Components); e.IsVacant() {
		duty.Rank = max(slices.Index(e.answering, w.cfg.Name), 0)
	}

	switch s := w.calls.Master(); {
	case s == nil:
	case !s.PeerHas(roundsFeature):
		duty.Own = true
		w.mute.Store(nil)
	case time.Since(s.LastHeard()) > RoundInterval+conditionsTime: // a connection outlives a frozen master by a minute
		asking, cancel := context.WithTimeout(ctx, conditionsTime)
		defer cancel()
		if _, err := s.RequestControl(asking, "echo-c", []byte("keepalive")); err != nil {
			reports = append(reports, w.reportWithoutMaster("", err))
		}
	}
	return Assess(finishReports(w.cfg.Name, reports)), duty
}
