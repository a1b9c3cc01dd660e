package faults

import (
	"fmt"
	"slices"

	"testudo/internal/lab/agentmodel"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/poll"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

// churnSteps lists the steps in which agents come and go at m.
func (w *truth) churnSteps(m *machine) []truthStep {
	return []truthStep{
		{"scale-down", w.isCalm(), func() { w.scaleDown(m) }},
		{"reinstall", w.isCalm(), func() { w.reinstall(m) }},
	}
}

// scaleDown removes an agent of the shop and another one, after each has raised an alert.
func (w *truth) scaleDown(m *machine) {
	ids := []string{w.addVisitor(m, "stall", true, "--group", shopGroup), w.addVisitor(m, "office", false)}
	w.operate(append([]string{"agents", "remove"}, ids...)...)
	w.outdateMasterBackup()
}

// reinstall gives the name of an agent outside the shop to a new agent in the shop.
func (w *truth) reinstall(m *machine) {
	w.operate("agents", "remove", w.addVisitor(m, "again", false))
	w.addVisitor(m, "again", true, "--group", shopGroup)
	w.outdateMasterBackup()
}

// outdateMasterBackup drops the backup of a fixed master, because the model doesn't take visitors back.
func (w *truth) outdateMasterBackup() {
	if !w.isElected {
		w.machines[0].backup = nil
	}
}

// clone connects a second machine with h's key to another node, until the cluster has named it.
// The clone has other packages.
func (w *truth) clone(h *truthHost) {
	var first *hostStay
	w.record(func() { first = h.stay })
	other := w.machines[(slices.Index(w.machines, first.at)+1)%len(w.machines)]
	c := h.config
	c.Watcher, c.Dialer, c.Servers = nil, dialerFrom("127.0.0.9"), []fakeagent.Server{{Address: other.AgentAddress()}}
	twin, err := agentmodel.NewAgent(c, []*agentmodel.Table{tableOf(agentmodel.Inventory(uint32(len(w.hosts)), 20), "packages")})
	check.Must(w.t, err)
	twin.Synchronise()
	defer poll.Start(w.t.Context(), twin.Run)()
	finding := w.awaitProblem(first.at, "", h.name)
	w.excused = append(w.excused, finding) // it lasts longer than a sequence
	w.isInStep.Store(false)
	w.settle()
	w.record(func() {
		if first.isOver {
			w.t.Errorf("the clone has taken the place of agent %s", h.id)
		}
	})
}

// scaleOut lets an ephemeral worker join, raise an alert and stop.
func (w *truth) scaleOut() {
	m, stop := w.startEphemeralWorker(fmt.Sprint("burst", len(w.story)))
	defer stop()
	w.addVisitor(m, "guest", true, "--group", shopGroup)
	w.outdateMasterBackup()
}

// startEphemeralWorker returns a ready worker that isn't among the model's machines. stop also deletes its home.
func (w *truth) startEphemeralWorker(name string) (m *machine, stop func()) {
	n, release, err := w.fleet.NewWorker(name)
	check.Must(w.t, err)
	m = &machine{Node: n}
	w.shareClock(m)
	check.Within(w.t, settleTime, func() string { // the master may change
		if err := m.Join(w.t.Context(), w.master().Node, "--ephemeral"); err != nil {
			return err.Error()
		}
		return ""
	})
	w.giveKeys(m)
	check.Must(w.t, m.Start())
	check.Must(w.t, m.WaitReady(e2e.Within(w.t, e2e.Patience)))
	return m, func() { check.Must(w.t, m.Stop(e2e.Within(w.t, e2e.Patience)), release()) }
}

// addBurstGroup creates burstGroup, whose agents are removed after an hour of silence.
func (w *truth) addBurstGroup() {
	w.operate("groups", "add", burstGroup, "--ephemeral", "1h")
}
