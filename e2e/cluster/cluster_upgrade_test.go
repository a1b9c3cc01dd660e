package cluster

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"testudo/internal/cluster/election/masterport"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
	"testudo/internal/lab/simulate"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/need"
)

// A cluster of the previous release, with a fixed master and a shared key, is upgraded node by node while
// agents enrol and send events. It is then made highly available without downtime, and must survive the loss of
// its master.
func TestPreviousRelease_UpgradeAndThenHighlyAvailable(t *testing.T) {
	previous := need.PreviousRelease.Require(t)
	current, err := os.Executable()
	check.Must(t, err)
	prepare := func(n *localcluster.Node) error { return errors.Join(fitEarlierRelease(n), renameMaster(n)) }
	f := e2e.StartWithRules(t, localcluster.Options{Workers: 2, Program: previous, Prepare: prepare})
	master, workers := f.Master(), f.Workers()
	const agentCount = 30
	agents, stopAgents := connectAgents(t, f, agentCount)
	load := startEnrolLoad(t, f)
	checkServed := func(step string) {
		t.Helper()
		load.waitNext(t)
		awaitServed(t, agents, agentCount, step)
		t.Log(step)
	}
	checkServed("the previous release runs")

	for _, n := range []*localcluster.Node{workers[0], master, workers[1]} {
		check.Must(t, n.Stop(e2e.Within(t, time.Minute)))
		n.SetProgram(current)
		check.Must(t, n.Start())
		check.Must(t, n.WaitReady(e2e.Within(t, time.Minute)))
		checkServed(n.Name + " is upgraded")
	}

	cuts := agents.Report().Cuts
	shareMastersKey(t, master, workers)
	for _, n := range workers {
		e2e.MustRun(t, master, "ctl", "masters", "add", n.Name, "--address", n.ElectionAddress())
		checkServed(n.Name + " is master-eligible")
	}
	if broken := agents.Report().Cuts - cuts; broken > 0 {
		t.Errorf("%d connections of agents broke while the masters were added", broken)
	}

	check.Must(t, master.Kill())
	checkServed(e2e.ElectedMaster(t, f).Name + " has taken over")
	check.Must(t, master.Start())
	check.Must(t, master.WaitReady(e2e.Within(t, time.Minute)))
	if r, err := master.Election(t.Context()); err != nil || r.Role != string(config.Worker) {
		t.Errorf("the former master has returned as %+v, %v", r, err)
	}

	load.checkKeys(t, f)
	e2e.WaitEqual(t, f, time.Minute)
	stopAgents()
	r := agents.Report()
	t.Logf("%d events sent, %d lost in the last second before %d connections broke", r.Sent, r.Excused, r.Cuts)
	if r.Problem != "" {
		t.Errorf("%s: %v", r.Problem, r.Examples)
	}
}

// renameMaster gives a fleet's master a name that still fits after it has become a worker.
func renameMaster(n *localcluster.Node) error {
	if n.Role != "master" {
		return nil
	}
	n.Name = "first"
	path := filepath.Join(n.Home, config.ConfPath)
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return os.WriteFile(path, bytes.Replace(text, []byte("<node_name>master<"), []byte("<node_name>first<"), 1), 0o660)
}

// connectAgents enrols agents and lets them report logins. An agent whose node stops moves
// to the next one.
func connectAgents(t *testing.T, f *localcluster.Cluster, count int) (agents *simulate.Fleet, stop func()) {
	t.Helper()
	e, err := simulate.NewEnrolment(simulate.EnrolOptions{Servers: enrolAddresses(f), Count: count, Clients: 4})
	check.Must(t, err)
	e.Run(t.Context())
	servers := make([]fakeagent.Server, len(f.Nodes()))
	for i, n := range f.Nodes() {
		servers[i].Address = n.AgentAddress()
	}
	e2e.WaitEqual(t, f, time.Minute)
	agents, err = simulate.NewFleet(simulate.FleetOptions{
		Keys: e.Keys(), Servers: servers, Rate: max(100, float64(count)), Retries: 1, RetryInterval: 100 * time.Millisecond, Homes: localcluster.Homes(f.Nodes()), Alerts: true,
	})
	check.Must(t, err)
	stop = poll.Start(t.Context(), agents.Run)
	t.Cleanup(stop)
	return agents, stop
}

// shareMastersKey creates etc/masters.key on the master and copies it to the workers.
func shareMastersKey(t *testing.T, master *localcluster.Node, workers []*localcluster.Node) {
	t.Helper()
	path := filepath.Join(master.Home, layout.MastersKey)
	_, err := masterport.CreateKey(path)
	check.Must(t, err)
	key, err := os.ReadFile(path)
	check.Must(t, err)
	for _, n := range workers {
		check.Must(t, os.WriteFile(filepath.Join(n.Home, layout.MastersKey), key, 0o640))
	}
}
