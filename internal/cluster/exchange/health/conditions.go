package health

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/diskreserve"
	"testudo/internal/platform/status"
)

// For each Command, the master asks the workers concerned for their conditions
// (docs/internals/extensions.md#health).
var nodeCommand = operator.Command[conditionsRequest, workerConditions]{Name: "t_health"}

var protocol = fanout.Protocol{Feature: "conditions", Command: Command.Name, NodeCommand: nodeCommand.Name}

const (
	// conditionsTime is how long the master waits for them. It is short, because commands such as
	// 'ctl nodes' ask in passing.
	conditionsTime = time.Second
	// echoTime is how long it then waits for a keep-alive, to tell a busy worker from a lost one.
	echoTime = 500 * time.Millisecond
	// maxConditions limits the conditions of one worker in the master's report.
	maxConditions = 32
	// maxOpenRequests is how many of the master's requests a worker answers at a time.
	maxOpenRequests = 64
)

// conditionsRequest is the argument of nodeCommand.
type conditionsRequest struct {
	// Rank is set in the master's regular rounds; see Duty.Rank. Otherwise an operator asks, and the
	// worker first repeats its checks.
	Rank *int `json:"rank,omitempty"`
	// Mute is set in the rounds of a master that can't raise alerts.
	Mute *muteness `json:"mute,omitempty"`
	// LeadMS is set in the rounds, if the worker's clock may be wrong; see clockVerdict.possibleLead.
	LeadMS int64 `json:"lead_ms,omitempty"`
	// Elsewhere is set in the rounds, since Testudo 0.5.
	Elsewhere *elsewhere `json:"elsewhere,omitempty"`
}

// workerConditions is a worker's reply to nodeCommand.
type workerConditions struct {
	Worst    status.Conditions `json:"conditions"`
	Total    int               `json:"total"`
	Checked  bool              `json:"checked,omitempty"` // see Report.Checked
	UptimeMS int64             `json:"uptime_ms,omitempty"`
	NowMS    int64             `json:"now_ms,omitempty"`
	DiskDays *diskreserve.Days `json:"disk_days,omitempty"`
	Remark   string            `json:"remark,omitempty"` // see Report.Remark

	RefusesAgents bool `json:"refuses_agents,omitempty"` // no other node should send its agents to this worker
}

// conditions answers nodeCommand with the problems in the worker's own report.
func (w *Worker) conditions(_ context.Context, payload []byte) ([]byte, error) {
	request, err := fanout.Parse[conditionsRequest](payload)
	if err != nil {
		return nil, err
	}
	if request.Rank != nil {
		w.rank.Store(int64(*request.Rank))
		w.mute.Store(request.Mute)
		w.cfg.Clock.SetLead(time.Duration(request.LeadMS) * time.Millisecond)
		w.elsewhere.Store(request.Elsewhere)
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
			NowMS:    time.Now().UnixMilli(),
			DiskDays: own.DiskDays,
			Remark:   own.Remark,

			RefusesAgents: !w.cfg.TakesAgents(),
		})
		if len(text) <= fanout.MaxState {
			return text, err
		}
	}
}

// addWorkersConditions adds each connected worker's conditions to the report on it. It skips the
// worker that asks, which adds its own report. requests is nil unless this is a regular round.
func (m *Master) addWorkersConditions(ctx context.Context, reports []Report, asker string, requests map[string]conditionsRequest) {
	wanted := map[string]*Report{}
	for i, r := range reports {
		if r.isConnected() && r.Node != m.name && r.Node != asker {
			wanted[r.Node] = &reports[i]
		}
	}
	answers, gaps := fanout.Ask(ctx, m.cfg.Cluster, fanout.Question[workerConditions]{
		Feature: protocol.Feature,
		Timeout: conditionsTime + echoTime,
		Only:    func(node string) bool { return wanted[node] != nil },
		Worker: func(ctx context.Context, s *session.Session) (workerConditions, error) {
			return m.askWorker(ctx, s, requests[s.Name()], wanted[s.Name()])
		},
	})
	for node, c := range answers {
		wanted[node].addOwnConditions(c)
	}
	for _, gap := range gaps {
		if gap.Reason != fanout.Wazuh { // it has no conditions
			wanted[gap.Node].add(Finding{
				Severity: Note,
				Text:     fmt.Sprintf("It hasn't reported its own problems: %s.", gap.Detail),
				Remedy:   askThatNode,
			})
		}
	}
}

const askThatNode = "Run 'testudo doctor' on that node."

// askWorker returns the conditions of the worker at s, and reads its clock. If that fails, it sets
// r.Silent and r.Busy.
func (m *Master) askWorker(ctx context.Context, s *session.Session, request conditionsRequest, r *Report) (workerConditions, error) {
	asking, cancel := context.WithTimeout(ctx, conditionsTime)
	defer cancel()
	asked := time.Now()
	c, err := fanout.Call(asking, s, nodeCommand, request, fanout.MaxState)
	if err == nil && c.NowMS != 0 {
		m.clocks.note(s.Name(), readClock(time.UnixMilli(c.NowMS), asked, time.Now()))
	}
	r.Silent = err != nil
	r.Busy = r.Silent && member.Responds(ctx, s, echoTime)
	return c, err
}

// addOwnConditions adds the conditions that a worker has reported.
func (r *Report) addOwnConditions(c workerConditions) {
	c.Worst = c.Worst[:min(len(c.Worst), maxConditions)]
	r.Checked = c.Checked
	r.DiskDays = c.DiskDays
	r.Remark = c.Remark
	r.refusesAgents = c.RefusesAgents
	r.Uptime = time.Duration(c.UptimeMS) * time.Millisecond
	r.Abridged = c.Total > len(c.Worst)
	r.addConditions(c.Worst, onNode(r.Node))
	if r.Abridged {
		r.add(Finding{Severity: Note, Text: fmt.Sprintf("It has %d conditions in all.", c.Total), Remedy: askThatNode})
	}
	*r = r.summarisedAsConnected()
}
