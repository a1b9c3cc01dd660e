package demo

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/lab/fleet"
	"testudo/internal/lab/poll"
	"testudo/internal/platform/screen"
)

// redrawEvery is the refresh interval of the live table.
const redrawEvery = 250 * time.Millisecond

// drawTable keeps a table at the bottom of the terminal up to date, and removes it when
// ctx ends. It draws nothing while the nodes start, because a progress bar uses that
// space.
func (s *show) drawTable(ctx context.Context) {
	poll.Every(ctx, redrawEvery, func() {
		if s.started.Load() {
			s.out.Live("\n" + nodeTable(s.states(ctx), s.out.Width()) + s.agentTable(ctx, s.out.Width()))
		}
	})
	s.out.Live("")
}

// settleTime bounds how long showTable waits for the master to record the latest sync.
// The master does so with a short delay.
const settleTime = 2 * time.Second

// showTable prints the node table once. On a terminal it does nothing, because the
// table is shown live there.
func (s *show) showTable(ctx context.Context) {
	if s.out.Terminal() {
		return
	}
	limited, cancel := context.WithTimeout(ctx, settleTime)
	defer cancel()
	var states []nodeRow
	_ = poll.UntilTrue(limited, redrawEvery/5, func() bool { // after the timeout, print the table as it is
		states = s.states(ctx)
		return settled(states)
	})
	s.out.Linef("\n%s", nodeTable(states, 0))
}

// nodeRow is one node in the table. The pid is that of the node's process; the sync
// state comes from the master's database.
type nodeRow struct {
	name, role string
	pid        int // 0 if the node isn't running
	known      bool
	filestate.NodeState
	inStep bool
}

func (s *show) states(ctx context.Context) []nodeRow {
	known := map[string]filestate.NodeState{}
	nodes, _ := s.fleet.States(ctx) // on error the list is empty; the master may be starting
	for _, n := range nodes {
		known[n.Node] = n
	}
	list := make([]nodeRow, 0, len(s.fleet.Nodes()))
	for _, n := range s.fleet.Nodes() {
		st := nodeRow{name: n.Name, role: s.roleOf(n), pid: n.PID()}
		st.NodeState, st.known = known[n.Name]
		st.Connected = st.Connected && st.pid != 0
		st.inStep = st.Connected && !st.InStepSince.IsZero() && st.ManifestSum == known[s.fleet.Master().Name].ManifestSum
		list = append(list, st)
	}
	return list
}

// roleOf returns the role that the election has given a node.
func (s *show) roleOf(n *fleet.Node) string {
	if n == s.fleet.Master() {
		return "master"
	}
	return "worker"
}

// settled reports whether the master has recorded every running node as in sync.
func settled(states []nodeRow) bool {
	for _, s := range states {
		if s.pid != 0 && !s.inStep {
			return false
		}
	}
	return true
}

const noValue = "-"

func nodeTable(states []nodeRow, width int) string {
	rows := make([][]string, 0, len(states))
	for _, s := range states {
		rows = append(rows, s.cells())
	}
	return screen.Table([]screen.Column{
		{Title: "node"}, {Title: "role"}, {Title: "process", Right: true}, {Title: "connected since"},
		{Title: "files", Right: true}, {Title: "in sync?"}, {Title: "last sync"}, {Title: "lag", Right: true},
	}, rows, width)
}

func (s nodeRow) cells() []string {
	cells := []string{s.name, s.role, noValue, noValue, noValue, noValue, noValue, noValue}
	if s.pid != 0 {
		cells[2] = strconv.Itoa(s.pid)
	}
	if !s.known {
		return cells
	}
	cells[3] = "away"
	if s.Connected {
		cells[3] = clock(s.ConnectedSince)
	}
	cells[4] = strconv.Itoa(s.Files)
	cells[5] = "no"
	if s.inStep {
		cells[5] = "yes"
	}
	cells[6] = clock(s.LastSync)
	if s.role != "master" {
		cells[7] = fmt.Sprintf("%d ms", s.Lag.Milliseconds())
	}
	return cells
}

func clock(t time.Time) string {
	if t.IsZero() {
		return noValue
	}
	return t.Local().Format("15:04:05")
}
