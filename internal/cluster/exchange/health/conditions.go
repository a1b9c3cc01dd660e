package health

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/diskreserve"
	"testudo/internal/platform/status"
)

// For each Command, the master asks the workers concerned for their conditions
// (docs/internals/health.md#messages).
var protocol = fanout.Protocol{Feature: "conditions", Command: Command.Name, NodeCommand: "t_health"}

const (
	// conditionsTime is how long the master waits for them. It is short, because commands such as
	// 'ctl nodes' ask in passing.
	conditionsTime = time.Second
	// echoTime is how long it then waits for a keep-alive, to tell a busy worker from a lost one.
	echoTime = 500 * time.Millisecond
	// maxConditions limits the conditions of one worker in the master's report.
	maxConditions = 32
)

// conditionsRequest is the argument of protocol.NodeCommand. An older master sends null.
type conditionsRequest struct {
	// Rank is set in the master's regular rounds; see Duty.Rank. Otherwise an operator asks, and the
	// worker first repeats its checks.
	Rank *int `json:"rank,omitempty"`
	// Mute is set in the rounds of a master that can't raise alerts.
	Mute *muteness `json:"mute,omitempty"`
}

// workerConditions is a worker's reply to protocol.NodeCommand.
type workerConditions struct {
	Worst    status.Conditions `json:"conditions"`
	Total    int               `json:"total"`
	Checked  bool              `json:"checked,omitempty"` // see Report.Checked
	UptimeMS int64             `json:"uptime_ms,omitempty"`
	DiskDays *diskreserve.Days `json:"disk_days,omitempty"`
}

// conditions answers protocol.NodeCommand with the problems in the worker's own report.
func (w *Worker) conditions(payload []byte) ([]byte, error) {
	request, err := fanout.Parse[conditionsRequest](payload)
	if err != nil {
		return nil, err
	}
	if request.Rank != nil {
		w.rank.Store(int64(*request.Rank))
		w.mute.Store(request.Mute)
	} else {
		w.cfg.Recheck()
	}

	var all status.Conditions
	own := w.Report()
	for _, f := range own.Findings {
		if f.Severity != Note && f.Name != FilesBehind.Name { // the master knows more about the files
			all = append(all, f.condition())
		}
	}

	for n := min(len(all), maxConditions); ; n /= 2 {
		text, err := json.Marshal(workerConditions{
			Worst:    all[:n],
			Total:    len(all),
			Checked:  true,
			UptimeMS: w.cfg.Health.Age().Milliseconds(),
			DiskDays: own.DiskDays,
		})
		if len(text) <= fanout.MaxState {
			return text, err
		}
	}
}

// addWorkersConditions adds each connected worker's conditions to the report on it. It skips the
// worker that asks, which adds its own report. requests is nil unless this is a regular round.
func (m *Master) addWorkersConditions(ctx context.Context, reports []Report, asker string, requests map[string]conditionsRequest) {
	sessions := m.calls.Workers()
	var asking sync.WaitGroup
	for i := range reports {
		r := &reports[i]
		s := sessions[r.Node]
		if s == nil || !s.PeerIsTestudo() || r.Node == asker || r.State != Well && r.State != Behind {
			continue
		}
		asking.Go(func() { askWorker(ctx, s, requests[r.Node], r) })
	}
	asking.Wait()
}

// askWorker adds the conditions of the worker at s to r, or notes why they are missing.
func askWorker(ctx context.Context, s *session.Session, request conditionsRequest, r *Report) {
	const remedy = "Run 'testudo doctor' on that node."
	asking, cancel := context.WithTimeout(ctx, conditionsTime)
	defer cancel()
	var c workerConditions
	unsupported, unknown := protocol.Ask(asking, s, request, &c)
	if unsupported != "" || unknown != "" {
		r.Silent = unknown != ""
		r.Busy = r.Silent && member.Responds(ctx, s, echoTime)
		r.add(Finding{
			Severity: Note,
			Text:     fmt.Sprintf("It hasn't reported its own problems: %s.", unsupported+unknown),
			Remedy:   remedy,
		})
		return
	}

	c.Worst = c.Worst[:min(len(c.Worst), maxConditions)]
	r.Checked = c.Checked
	r.DiskDays = c.DiskDays
	r.Uptime = time.Duration(c.UptimeMS) * time.Millisecond
	r.Abridged = c.Total > len(c.Worst)
	r.addConditions(c.Worst, onNode(r.Node))
	if r.Abridged {
		r.add(Finding{Severity: Note, Text: fmt.Sprintf("It has %d conditions in all.", c.Total), Remedy: remedy})
	}
	*r = r.summarisedAsConnected()
}
