package simulate

import (
	"time"

	"testudo/internal/lab/stats"
)

// Report is the result of a Simulation. Times are in seconds, lags in milliseconds.
type Report struct {
	Converged bool     `json:"converged"` // all nodes agree, and no write timed out or was refused
	Problem   string   `json:"problem,omitempty"`
	Nodes     []string `json:"nodes"` // node names, the master first
	Agents    int      `json:"agents"`
	Groups    int      `json:"groups"`

	RegisterSeconds float64 `json:"register_s"` // time until every node had all agents and groups
	GroupsSeconds   float64 `json:"assign_s"`   // time taken to assign all agents to their groups on the master
	RunSeconds      float64 `json:"run_s"`
	SettleSeconds   float64 `json:"settle_s"` // time from the last write until all nodes agreed

	Asked      float64 `json:"asked_per_s"`    // requested keep-alives per second
	Achieved   float64 `json:"achieved_per_s"` // acknowledged keep-alives per second
	Missed     int64   `json:"missed"`         // keep-alives skipped because a database was too slow
	Connected  int64   `json:"connected"`
	Moved      int64   `json:"moved"`
	Left       int64   `json:"left"`
	Returned   int64   `json:"returned"`
	Regrouped  int64   `json:"regrouped"`
	Reconnects int64   `json:"reconnects"` // database connections that were lost and restored

	Refused  int64          `json:"refused"` // writes that a database answered with "err"
	Refusals map[string]int `json:"refusals,omitempty"`

	StateLag Lag `json:"state_lag_ms"` // time from a write on a worker until the master shows it
	GroupLag Lag `json:"group_lag_ms"` // time from a group assignment on the master until a worker shows it

	Compared bool     `json:"compared"`
	Wrong    int      `json:"wrong"` // rows that still differed from the written state at the end
	Examples []string `json:"examples,omitempty"`
}

// Lag summarises how long sampled writes took to reach another node.
type Lag struct {
	Samples int     `json:"samples"`
	Late    int     `json:"late"` // writes that didn't appear within Options.Patience
	P50     float64 `json:"p50"`
	P90     float64 `json:"p90"`
	P99     float64 `json:"p99"`
	Max     float64 `json:"max"`
}

// Status is the progress of a running Simulation.
type Status struct {
	Elapsed  time.Duration
	Asked    float64 // requested keep-alives per second
	Achieved float64 // acknowledged keep-alives per second since the start
	Missed   int64
	Moved    int64
	Left     int64
	Returned int64
	Groups   int64 // number of group changes
	Refused  int64
	Awaited  int // sampled writes that haven't reached the other node yet
	StateLag Lag
	GroupLag Lag
}

func seconds(d time.Duration) float64 { return d.Round(time.Millisecond).Seconds() }

func lagOf(probes ...*probe) Lag {
	var all []time.Duration
	var l Lag
	for _, p := range probes {
		if p != nil {
			lags, late := p.lag()
			all = append(all, lags...)
			l.Late += late
		}
	}
	quantile := stats.Quantiles(all)
	at := func(q float64) float64 { return stats.Milliseconds(quantile(q).Round(100 * time.Microsecond)) }
	l.Samples = len(all)
	l.P50, l.P90, l.P99, l.Max = at(0.5), at(0.9), at(0.99), at(1)
	return l
}

// targetRate returns the requested number of keep-alives per second.
func (s *Simulation) targetRate() float64 { return float64(len(s.members)) / s.o.Keepalive.Seconds() }

func (s *Simulation) achieved(elapsed time.Duration) float64 {
	if elapsed <= 0 {
		return 0
	}
	return float64(s.tally.done[opKeepAlive].Load()+s.tally.done[opConnect].Load()) / elapsed.Seconds()
}

func (s *Simulation) status(p *pacer) Status {
	st := Status{
		Elapsed: time.Since(p.began), Asked: s.targetRate(), Missed: p.missed, Moved: p.moved, Left: p.left, Returned: p.returned,
		Groups: p.regroups, Refused: s.tally.refused.Load(), StateLag: lagOf(s.stateProbe), GroupLag: lagOf(s.groupProbes...),
	}
	st.Achieved = s.achieved(st.Elapsed)
	st.Awaited = s.awaited()
	return st
}

// finishRun copies the results of Run into the report.
func (s *Simulation) finishRun(p *pacer, took time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := &s.report
	r.RunSeconds, r.Asked, r.Achieved, r.Missed = seconds(took), s.targetRate(), s.achieved(took), p.missed
	r.Connected, r.Moved, r.Left, r.Returned, r.Regrouped = s.tally.done[opConnect].Load(), p.moved, p.left, p.returned, p.regroups
	r.Reconnects, r.Refused = s.tally.reconnects.Load(), s.tally.refused.Load()
	s.tally.mu.Lock()
	r.Refusals = s.tally.refusals
	s.tally.mu.Unlock()
	r.StateLag, r.GroupLag = lagOf(s.stateProbe), lagOf(s.groupProbes...)
}

// Report returns the results so far.
func (s *Simulation) Report() Report {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.report
	switch {
	case !r.Compared:
		r.Problem = "the simulation didn't finish"
	case r.Wrong > 0:
		r.Problem = "the nodes do not agree"
	case r.StateLag.Late+r.GroupLag.Late > 0:
		r.Problem = "some writes were not seen in time"
	case r.Refused > 0:
		r.Problem = "some writes were refused"
	default:
		r.Converged = true
	}
	return r
}
