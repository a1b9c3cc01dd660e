package faults

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/agentmodel"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/poll"
	"testudo/internal/lab/simulate"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

// churnSteps lists the steps in which agents come and go at m.
func (w *truth) churnSteps(m *machine) []truthStep {
	return []truthStep{
		{"scale-down", w.isCalm(), func() { w.scaleDown(m) }},
		{"burst", w.isCalm(), func() { w.burst(m) }},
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

// burst lets an agent of the ephemeral group connect to m, and vanish.
func (w *truth) burst(m *machine) {
	key := w.enrol(1, burstGroup)[0]
	w.awaitText(m, layout.Keys, key.Name)
	a, err := fakeagent.New(fakeagent.Config{Key: key, Servers: []fakeagent.Server{{Address: m.AgentAddress()}}, RetryInterval: time.Second / 2})
	check.Must(w.t, err)
	a.Offer([]byte("1:/var/log/job:worked"))
	defer poll.Start(w.t.Context(), a.Run)()
	check.Within(w.t, settleTime, func() string { // until m knows the agent's groups, it is watched
		if answer, err := w.search(m.admin, "rule:100546 group:"+burstGroup+" agent:"+key.Text); len(answer.alerts) == 0 {
			return fmt.Sprint("no alert of the ephemeral agent: ", err)
		}
		return ""
	})
	w.bursts = append(w.bursts, key.Name)
	w.outdateMasterBackup()
}

// askBursts checks that no alert is about the silence of an ephemeral agent, and that it is removed in the end.
func (w *truth) askBursts(m *machine) string {
	for _, name := range w.bursts {
		answer, err := w.search(m.admin, "(rule:504 or rule:505 or rule:506) "+name)
		if err != nil {
			return w.judgeError(m, "a search", err)
		}
		if len(answer.alerts) > 0 {
			return w.lie("an ephemeral agent has raised " + answer.alerts[0].Description)
		}
		if w.isHealed && strings.Contains(e2e.ReadFile(m.Node, layout.Keys), name) {
			return "the ephemeral agent " + name + " still has its key"
		}
	}
	return ""
}

// enrol returns the keys of new agents in the groups.
func (w *truth) enrol(count int, groups ...string) []agent.Key {
	o := simulate.EnrolOptions{Servers: []string{w.master().EnrolAddress()}, Count: count, Clients: 20, Tries: 30, Pause: time.Second, Groups: groups}
	enrolment, err := simulate.NewEnrolment(o)
	check.Must(w.t, err)
	enrolment.Run(w.t.Context())
	if len(enrolment.Keys()) != count {
		w.t.Fatalf("enrolment: %+v", enrolment.Report())
	}
	return enrolment.Keys()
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
	watcher := new(cloneWatcher)
	c := h.config
	c.Watcher = watcher
	c.Dialer = dialerFrom("127.0.0.9")
	c.Servers = []fakeagent.Server{{Address: other.AgentAddress()}}
	twin, err := agentmodel.NewAgent(c, []*agentmodel.Table{tableOf(agentmodel.Inventory(uint32(len(w.hosts)), 20), "packages")})
	check.Must(w.t, err)
	twin.Synchronise()
	defer poll.Start(w.t.Context(), twin.Run)()
	w.awaitProblem(first.at, "agents-share-key", h.name)
	w.excused = append(w.excused, "agents-share-key") // it lasts longer than a sequence
	w.quieten()
	w.record(func() {
		if first.isOver && watcher.hasConnected.Load() { // a rebalancing ends connections too
			w.t.Errorf("the clone has taken the place of agent %s", h.id)
		}
	})
}

// cloneWatcher notes whether a node has let a clone in.
type cloneWatcher struct {
	fakeagent.NopWatcher
	hasConnected atomic.Bool
}

func (c *cloneWatcher) Connected(fakeagent.Server, time.Duration) { c.hasConnected.Store(true) }

// scaleOut lets an ephemeral worker join, raise an alert and stop.
func (w *truth) scaleOut() {
	m, stop := w.startEphemeralWorker(fmt.Sprint("burst", len(w.story)))
	defer func() { check.Must(w.t, stop()) }()
	check.Must(w.t, m.WaitReady(e2e.Within(w.t, e2e.Patience)))
	w.addVisitor(m, "guest", true, "--group", shopGroup)
	w.outdateMasterBackup()
}

// joinEphemeral lets a worker join with the autoscaler's token, if there is one, or else with its own.
func (w *truth) joinEphemeral(m *machine) error {
	if w.autoscalerToken != "" {
		return m.JoinWith(w.t.Context(), w.autoscalerToken)
	}
	return m.Join(w.t.Context(), w.master().Node, "--ephemeral")
}

// startEphemeralWorker starts a worker that isn't among the model's machines. stop also deletes its home.
func (w *truth) startEphemeralWorker(name string) (m *machine, stop func() error) {
	n, release, err := w.fleet.NewWorker(name)
	check.Must(w.t, err)
	m = &machine{Node: n}
	w.shareClock(m)
	check.Within(w.t, settleTime, func() string { // the master may change
		if err := w.joinEphemeral(m); err != nil {
			return err.Error()
		}
		return ""
	})
	w.giveKeys(m)
	check.Must(w.t, m.Start())
	return m, func() error { return errors.Join(m.Stop(e2e.Within(w.t, e2e.Patience)), release()) }
}
