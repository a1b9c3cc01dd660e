package ctl

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"testudo/internal/api/call/localsock"
	"testudo/internal/cluster/exchange/agentdrops"
	"testudo/internal/cluster/exchange/balance"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/cluster/transport/operator"
)

// moverOf returns a Mover whose node always gives the same report, and calls asked for each request.
func moverOf(t *testing.T, report balance.Report, asked func(request string)) (*Mover, *strings.Builder) {
	home := serveHome(t, localsock.Commands{Operator: operator.Handlers{balance.Command.Name: func(_ context.Context, payload []byte) ([]byte, error) {
		asked(string(payload))
		return json.Marshal(report)
	}}})
	said := new(strings.Builder)
	return &Mover{Client: New(home), Progress: func(line string) { said.WriteString(line + "\n") }}, said
}

// serveReports returns the home of a node that answers each request with the next report.
func serveReports(t *testing.T, reports <-chan balance.Report) string {
	next := func(context.Context, []byte) ([]byte, error) { return json.Marshal(<-reports) }
	return serveHome(t, localsock.Commands{Operator: operator.Handlers{balance.Command.Name: next}})
}

func TestMover_SaysWhatIsNotDone(t *testing.T) {
	drain := func(m *Mover) error { return m.Drain(t.Context(), "a", false) }
	undrain := func(m *Mover) error { return m.Undrain(t.Context(), "a") }
	rebalance := func(m *Mover) error { return m.Rebalance(t.Context()) }
	of := func(a balance.State) []balance.State {
		a.Node = "a"
		return []balance.State{a, {Node: "w", Unsupported: "it runs Wazuh"}}
	}
	for _, c := range []struct {
		run         func(*Mover) error
		report      balance.Report
		said, fails string
	}{
		{drain, balance.Report{Nodes: of(balance.State{Drained: true, Leaving: 1})}, "a takes no new agents", "a still has 1 agent; the drain goes on"},
		{drain, balance.Report{Nodes: of(balance.State{Drained: true, Unsaved: "disk full"})}, "a restart may undo it: disk full", ""},
		{undrain, balance.Report{Nodes: of(balance.State{Closed: "it can't write alerts"})}, "", "takes no agents, because it can't write alerts"},
		{undrain, balance.Report{Nodes: of(balance.State{Had: 9}), NoRecall: "auto_rebalance is off"}, "because auto_rebalance is off", ""},
		{undrain, balance.Report{Nodes: of(balance.State{Had: 9})}, "The master goes on", ""},
		{rebalance, balance.Report{Nodes: of(balance.State{}), Progress: balance.Progress{Ended: true, Problem: "they came back"}}, "", "(a 0, w unknown): they came back"},
		{rebalance, balance.Report{Nodes: of(balance.State{}), Progress: balance.Progress{Ended: true}}, "Rebalanced only the nodes that report", ""},
		{rebalance, balance.Report{Nodes: of(balance.State{})}, "", "the master has changed"},
	} {
		m, said := moverOf(t, c.report, func(string) {})
		if err := c.run(m); (err == nil) != (c.fails == "") || err != nil && !strings.Contains(err.Error(), c.fails) || !strings.Contains(said.String(), c.said) {
			t.Errorf("%+v: error %v, after:\n%s", c.report, err, said)
		}
		if !m.IsAccepted {
			t.Errorf("%+v: the request doesn't count as accepted", c.report)
		}
	}
}

func TestMover_NamesTheAbsentNodesOfAnOlderMaster(t *testing.T) {
	answer := func(value any) operator.Handler {
		return func(context.Context, []byte) ([]byte, error) { return json.Marshal(value) }
	}
	home := serveHome(t, localsock.Commands{Operator: operator.Handlers{
		balance.Command.Name: answer(balance.Report{Nodes: []balance.State{{Node: "m"}}, Progress: balance.Progress{Ended: true}}),
		health.Command.Name:  answer(health.Answer{Reports: []health.Report{{Node: "w", State: health.Gone}, {Node: "m", State: health.Well}}}),
	}})
	var last string
	m := &Mover{Client: New(home), Progress: func(line string) { last = line }}
	err := m.Rebalance(t.Context())
	if gaps := m.Report.Gaps(); err != nil || len(gaps) != 1 || gaps[0].Node != "w" || strings.Contains(last, "evenly") {
		t.Errorf("gaps %q and error %v after %q", gaps, err, last)
	}
}

func TestMover_AwaitsTheReturnThroughAFailover(t *testing.T) {
	reports := make(chan balance.Report, 3)
	reports <- balance.Report{Nodes: []balance.State{{Node: "a", Agents: 20}, {Node: "b", Had: 10}}}
	reports <- balance.Report{Nodes: []balance.State{{Node: "a", Agents: 20}}, Alone: "it isn't connected to a master"}
	reports <- balance.Report{Nodes: []balance.State{{Node: "a", Agents: 10}, {Node: "b", Agents: 10}}}
	home := serveReports(t, reports)
	var last string
	m := &Mover{Client: New(home), Timeout: time.Hour, Progress: func(line string) { last = line }}
	if err := m.AwaitReturn(t.Context()); err != nil || last != "Agents now: a 10, b 10." {
		t.Errorf("error %v after %q", err, last)
	}
}

func TestMover_AFailoverFailsTheRebalancing(t *testing.T) {
	reports := make(chan balance.Report, 2)
	reports <- balance.Report{Nodes: []balance.State{{Node: "a", Agents: 20}, {Node: "b"}}, Progress: balance.Progress{Running: true}}
	reports <- balance.Report{Nodes: []balance.State{{Node: "b"}, {Node: "a", Agents: 20}}, Progress: balance.Progress{Ended: true}}
	home := serveReports(t, reports)
	m := &Mover{Client: New(home), Timeout: time.Hour, Progress: func(string) {}}
	if err := m.Rebalance(t.Context()); err == nil || !strings.Contains(err.Error(), "the master has changed") {
		t.Errorf("error %v", err)
	}
}

func TestMover_InterruptStopsTheRebalancing(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	var stopped atomic.Bool
	m, _ := moverOf(t, balance.Report{Progress: balance.Progress{Running: true}}, func(request string) {
		stopped.Store(request == `{"stop":true}`)
		if request == "{}" {
			interrupt()
		}
	})
	m.Timeout = time.Hour
	if err := m.Rebalance(ctx); err == nil || !strings.Contains(err.Error(), "interrupted; the master begins no further round") || !stopped.Load() {
		t.Errorf("error %v; told to stop: %t", err, stopped.Load())
	}
}

func TestMover_CountsOmitRefusedAgents(t *testing.T) {
	t.Parallel()
	m := Mover{Report: balance.Report{Nodes: []balance.State{{Node: "a", Agents: 4, Leaving: 4}, {Node: "b"}}}}
	if got := m.counts(); got != "a 4, b 0" {
		t.Errorf("counts: %s", got)
	}
}

func TestMover_WarnsBeforeItMovesAgents(t *testing.T) {
	survey := operator.Handle(agentdrops.Command, func(context.Context, agentdrops.Request) (agentdrops.Survey, error) {
		return agentdrops.Survey{Nodes: []agentdrops.Sample{{Risks: []agentdrops.Risk{{ID: "007", Name: "web"}}}}}, nil
	})
	m := &Mover{Client: New(serveHome(t, localsock.Commands{Operator: operator.Handlers{agentdrops.Command.Name: survey}})), Grace: time.Minute}
	drain := func(ctx context.Context) error { return m.Drain(ctx, "a", false) }
	for _, move := range []func(context.Context) error{drain, m.Rebalance} {
		ctx, interrupt := context.WithCancel(t.Context())
		m.Progress = func(line string) {
			if strings.Contains(line, "007 web") {
				interrupt()
			}
		}
		if err := move(ctx); !errors.Is(err, errNotBegun) {
			t.Errorf("error %v", err)
		}
		interrupt()
	}
}
