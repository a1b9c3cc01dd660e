package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/api/client"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
	"testudo/internal/lab/simulate"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/need"
)

// Three joined nodes of the release before are upgraded one by one, while agents enrol and send
// numbered events. A master of each release is killed, and a node of the other takes over. Every
// master has all acknowledged changes, and in the end every alert is stored once.
func TestPreviousRelease_RollingUpgrade(t *testing.T) {
	u := startUpgrade(t)
	first, second, third := u.f.Nodes()[0], u.f.Nodes()[1], u.f.Nodes()[2]
	u.lead(first)
	u.change("all nodes are old", second)
	const agentsFiles = "etc/shared/default/merged.mg"
	filesBefore := e2e.ReadFile(first, agentsFiles)

	u.upgrade(second)
	u.lead(first)
	u.change("an old master has a new standby", second)

	u.lead(second)
	u.change("a new master has old standbys", third)
	kept, removed := u.addAPITokens(second)
	u.tryAPIToken(third, kept, "")

	u.failOver()
	u.checkChanges("an old node has taken over from a new one")
	u.tryAPIToken(second, kept, "")
	u.tryAPIToken(second, removed, "was removed")

	u.upgrade(third)
	u.lead(first)
	u.change("an old master has new standbys", first)

	u.failOver()
	u.change("a new node has taken over from an old one", third)

	u.upgrade(first)
	u.lead(first)
	u.checkChanges("all nodes are new")
	u.tryAPIToken(third, kept, "")
	u.tryAPIToken(third, removed, "was removed")

	u.enrolments.checkKeys(t, u.f)
	e2e.WaitEqual(t, u.f, e2e.Patience)
	if got := e2e.ReadFile(first, agentsFiles); got != filesBefore || got == "" {
		t.Errorf("the agents' files have changed, so real agents would restart and skip lines:\n%s", got)
	}
	u.checkAlerts()
	for _, n := range u.f.Nodes() {
		check.Within(t, 2*e2e.Patience, func() string { return statusProblems(t, n) })
	}
}

// rollingUpgrade is a cluster under load, and the changes that it has acknowledged.
type rollingUpgrade struct {
	t          *testing.T
	f          *localcluster.Cluster
	agents     *simulate.Fleet
	agentCount int
	stopAgents func()
	enrolments *enrolLoad
	killedAt   sync.Map // the time of each node's last kill, by its address for agents

	attempts     int // numbers the changes
	acknowledged []changeCheck
}

func startUpgrade(t *testing.T) *rollingUpgrade {
	o := localcluster.Options{Workers: 2, Masters: 3, Join: true, API: true, Program: need.PreviousRelease.Require(t)}
	o.BeforeJoin = func(first *localcluster.Node) error {
		initAgain(t, first)
		return nil
	}
	u := &rollingUpgrade{t: t, f: e2e.StartCluster(t, o), agentCount: long.Pick(12, 300)}

	keys := e2e.NewKeys(t, e2e.ElectedMaster(t, u.f), u.agentCount)
	e2e.WaitEqual(t, u.f, e2e.Patience)
	load := simulate.FleetOptions{
		Keys: keys, Rate: long.Pick(100.0, 2000), Retries: 1, RetryInterval: 100 * time.Millisecond,
		Homes: localcluster.Homes(u.f.Nodes()), Alerts: true, Killed: u.wasKilled, Risk: 3 * time.Second,
	}
	for _, n := range u.f.Nodes() {
		load.Servers = append(load.Servers, fakeagent.Server{Address: n.AgentAddress()})
	}
	var err error
	u.agents, err = simulate.NewFleet(load)
	check.Must(t, err)
	u.stopAgents = poll.Start(t.Context(), u.agents.Run)
	t.Cleanup(u.stopAgents)
	u.enrolments = startEnrolLoad(t, u.f)
	return u
}

// initAgain replaces the home that this release has made by one of the node's own program. It keeps
// only the rules that the test needs, because each change of rules loads them on all nodes.
func initAgain(t *testing.T, n *localcluster.Node) {
	check.Must(t, os.RemoveAll(n.Home))
	e2e.MustRun(t, n, "init", "--name", n.Name, "--listen", "127.0.0.1", "--metrics", n.Metrics, "--no-local-logs",
		"--port", strconv.Itoa(n.Port), "--api-port", strconv.Itoa(n.APIPort),
		"--enrol-port", strconv.Itoa(n.EnrolPort), "--agent-port", strconv.Itoa(n.AgentPort))
	shipped, err := filepath.Glob(filepath.Join(n.Home, "ruleset/*/*"))
	check.Must(t, err)
	for _, path := range shipped {
		if !strings.HasSuffix(path, "-base.xml") && !strings.HasSuffix(path, "-sshd.xml") {
			check.Must(t, os.Remove(path))
		}
	}
	e2e.Put(t, n, "etc/rules/door.xml", doorRule)
	e2e.Put(t, n, "etc/local_internal_options.conf", "auth.open_enrolment=1\n") // the release before must ignore it
}

func (u *rollingUpgrade) wasKilled(server fakeagent.Server, since time.Time) bool {
	at, isKnown := u.killedAt.Load(server.Address)
	return isKnown && at.(time.Time).After(since)
}

// upgrade restarts a node with this release.
func (u *rollingUpgrade) upgrade(n *localcluster.Node) {
	current, err := os.Executable()
	check.Must(u.t, err)
	check.Must(u.t, n.Stop(e2e.Within(u.t, e2e.Patience)))
	n.SetProgram(current)
	u.start(n)
}

func (u *rollingUpgrade) start(n *localcluster.Node) {
	check.Must(u.t, n.Start())
	check.Must(u.t, n.WaitReady(e2e.Within(u.t, e2e.Patience)))
	check.Must(u.t, u.f.WaitMembers(e2e.Within(u.t, e2e.Patience)))
}

// lead makes a node the master, unless it is.
func (u *rollingUpgrade) lead(n *localcluster.Node) {
	check.Within(u.t, e2e.Patience, func() string {
		master := e2e.ElectedMaster(u.t, u.f)
		if master == n {
			return ""
		}
		_, err := master.Run(u.t.Context(), "", "ctl", "masters", "transfer", n.Name)
		return fmt.Sprintf("%s is still the master: %v", master.Name, err)
	})
}

// failOver kills the master, and starts it again when another node has taken over.
func (u *rollingUpgrade) failOver() {
	old := e2e.ElectedMaster(u.t, u.f)
	u.killedAt.Store(old.AgentAddress(), time.Now())
	check.Must(u.t, old.Kill())
	e2e.ElectedMaster(u.t, u.f, old)
	u.enrolments.waitNext(u.t)
	u.start(old)
}

// change checks the earlier changes, and then makes one of each kind with the commands of a node.
func (u *rollingUpgrade) change(step string, at *localcluster.Node) {
	u.checkChanges(step)
	for _, makeChange := range changeKinds {
		// A master that stalls on a busy machine loses its role. The failed change may or may not be
		// in force then, so the next attempt takes another name.
		check.Within(u.t, e2e.Patience, func() string {
			u.attempts++
			isThere, err := makeChange(change{u.t, u.f, at, u.attempts})
			if err != nil {
				u.t.Logf("%s: %v", step, err)
				return err.Error()
			}
			u.acknowledged = append(u.acknowledged, isThere)
			return ""
		})
	}
}

// checkChanges waits until the agents are served, and the master has all acknowledged changes.
func (u *rollingUpgrade) checkChanges(step string) {
	u.enrolments.waitNext(u.t)
	awaitServed(u.t, u.agents, u.agentCount, step)
	check.Within(u.t, e2e.Patience, func() string {
		view := &masterView{t: u.t, f: u.f, master: e2e.ElectedMaster(u.t, u.f), outputs: map[string]string{}}
		for _, isThere := range u.acknowledged {
			if err := isThere(view); err != nil {
				return fmt.Sprintf("%s: %v", step, err)
			}
		}
		return ""
	})
	u.t.Logf("%s: %s has all %d changes", step, u.f.Master().Name, len(u.acknowledged))
}

// addAPITokens adds two API tokens, and removes the second.
func (u *rollingUpgrade) addAPITokens(master *localcluster.Node) (kept, removed string) {
	add := func(name string) string {
		file := filepath.Join(u.t.TempDir(), name)
		e2e.MustRun(u.t, master, "tokens", "add", name, "--role", "readonly", "--output", file)
		return file
	}
	kept = add("kept")
	removed = add("removed")
	e2e.MustRun(u.t, master, "tokens", "remove", "removed")
	return kept, removed
}

// tryAPIToken waits until a node accepts the token in a file, or refuses it for the given reason.
func (u *rollingUpgrade) tryAPIToken(n *localcluster.Node, file, reason string) {
	text, err := os.ReadFile(file)
	check.Must(u.t, err)
	api, err := client.New(client.Config{URL: n.APIURL(), CAFile: n.APICertificate(), Token: strings.TrimSpace(string(text))})
	check.Must(u.t, err)
	defer api.Close()
	check.Within(u.t, e2e.Patience, func() string {
		_, err := api.GetAgentSummary(u.t.Context(), nil)
		refusal, isRefused := errors.AsType[*client.Error](err)
		if reason == "" && err == nil || reason != "" && isRefused && strings.Contains(refusal.Error(), reason) {
			return ""
		}
		return fmt.Sprintf("the API token at %s: got %v, want %q", n.Name, err, reason)
	})
}

// checkAlerts stops the agents, and checks that the files and each node's search have every alert
// once. Only the events that were on their way to a killed node may be missing.
func (u *rollingUpgrade) checkAlerts() {
	u.stopAgents()
	r := u.agents.Report()
	u.t.Logf("%d events were sent, %d of them into killed nodes", r.Sent, r.Excused)
	if r.Problem != "" {
		u.t.Errorf("%s: %v", r.Problem, r.Examples)
	}
	for _, n := range u.f.Nodes() {
		check.Within(u.t, e2e.Patience, func() string {
			var found struct{ Totals struct{ All int64 } }
			out, err := n.Run(u.t.Context(), "", "alerts", "count", "sim-"+r.Mark+"-*", "--json")
			if err != nil || json.Unmarshal([]byte(out), &found) != nil || found.Totals.All != r.Arrived {
				return fmt.Sprintf("%s finds %d of %d alerts: %v", n.Name, found.Totals.All, r.Arrived, err)
			}
			return ""
		})
	}
}

// statusProblems returns the output of "status" if that has a problem of the cluster, or else "".
func statusProblems(t *testing.T, n *localcluster.Node) string {
	type problem struct{ Name string }
	var status struct{ Problems []problem }
	out, err := n.Run(t.Context(), "", "status", "--json")
	isOfCluster := func(p problem) bool { // checkChanges keeps trying the removed tokens
		return !e2e.IsAboutMachine(p.Name) && p.Name != "sender-token-removed"
	}
	if json.Unmarshal([]byte(out), &status) != nil || slices.ContainsFunc(status.Problems, isOfCluster) {
		return fmt.Sprintf("the status of %s (%v):\n%s", n.Name, err, out)
	}
	return ""
}
