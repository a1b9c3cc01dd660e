package faults

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/simulate"
	"testudo/internal/ops/ctl"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/need"
)

const movingAgents = 60

// sendNumberedEvents runs agents until the returned function is called, which checks that each
// of their events has arrived once.
func sendNumberedEvents(t *testing.T, f *localcluster.Cluster, addresses ...string) (finish func()) {
	t.Helper()
	enrolment, err := simulate.NewEnrolment(simulate.EnrolOptions{Servers: []string{f.Master().EnrolAddress()}, Count: movingAgents, Tries: 3})
	check.Must(t, err)
	enrolment.Run(t.Context())
	check.Must(t, enrolment.CheckHomes(t.Context(), localcluster.Homes(f.Nodes()), time.Minute))
	var servers []fakeagent.Server
	for _, address := range addresses {
		servers = append(servers, fakeagent.Server{Address: address})
	}
	agents, err := simulate.NewFleet(simulate.FleetOptions{
		Keys: enrolment.Keys(), Servers: servers, Rate: long.Pick(60.0, 300), RetryInterval: 100 * time.Millisecond, Homes: localcluster.Homes(f.Nodes()), Patience: time.Minute,
	})
	check.Must(t, err)
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { agents.Run(ctx) })
	t.Cleanup(running.Wait)
	awaitAgents(t, f, func([]int) bool { return true })
	return func() {
		stop()
		running.Wait()
		if r := agents.Report(); r.Problem != "" || r.Sent == 0 || r.Arrived != r.Sent || r.Twice+r.Cuts > 0 {
			t.Errorf("got %+v", r)
		}
	}
}

// awaitAgents waits until all agents are connected, and want accepts the nodes' counts.
func awaitAgents(t *testing.T, f *localcluster.Cluster, want func(counts []int) bool) {
	t.Helper()
	check.Within(t, time.Minute, func() string {
		var list struct{ Nodes []ctl.Node }
		check.Must(t, json.Unmarshal([]byte(runCtl(t, f.Master(), "nodes", "--json")), &list))
		counts, total := make([]int, len(f.Nodes())), 0
		for _, row := range list.Nodes {
			for i, n := range f.Nodes() {
				if n.Name == row.Name && row.Agents != nil {
					counts[i], total = *row.Agents, total+*row.Agents
				}
			}
		}
		if total != movingAgents || !want(counts) {
			return fmt.Sprint("agents: ", counts)
		}
		return ""
	})
}

func isEven(counts []int) bool { return min(counts[0], counts[1], counts[2]) >= movingAgents/3*9/10 }

func runCtl(t *testing.T, n *localcluster.Node, args ...string) string {
	t.Helper()
	out, err := n.Run(t.Context(), "", append([]string{"ctl"}, args...)...)
	if err != nil && args[0] != "why" { // its exit code is 3 for a drained node
		t.Fatalf("%v\n%s", err, out)
	}
	return out
}

// Agents that list all nodes are spread, leave a drained node, and return to it.
func TestDrain_AgentsWithSeveralServers(t *testing.T) {
	t.Parallel()
	f := e2e.StartCluster(t, localcluster.Options{Workers: 2, Prepare: enableArchives})
	master, a, b := f.Master(), f.Workers()[0], f.Workers()[1]
	finish := sendNumberedEvents(t, f, agentAddress(master), agentAddress(a), agentAddress(b))
	runCtl(t, b, "drain", a.Name)
	if _, err := a.Get(t.Context(), "/readyz"); err == nil {
		t.Error("a drained node is ready")
	}
	runCtl(t, a, "drain", master.Name)
	awaitAgents(t, f, func(counts []int) bool { return counts[2] == movingAgents })
	if _, err := b.Run(t.Context(), "", "ctl", "drain", b.Name); err == nil || !strings.Contains(err.Error(), "no other node takes agents") {
		t.Errorf("draining the last node: %v", err)
	}
	runCtl(t, master, "restart", a.Name)
	advice, _ := a.Run(t.Context(), "", "doctor", "--problems")
	for _, text := range []string{advice, runCtl(t, b, "nodes"), runCtl(t, master, "why", a.Name)} {
		if !strings.Contains(text, "testudo ctl undrain "+a.Name) {
			t.Errorf("the drain isn't shown:\n%s", text)
		}
	}
	if text := runCtl(t, a, "why"); !strings.Contains(text, "is closed, because it is drained") {
		t.Errorf("ctl why doesn't say that the port is closed:\n%s", text)
	}
	if text := runCtl(t, b, "why"); !strings.Contains(text, " ! "+a.Name+": The node is drained") {
		t.Errorf("ctl why doesn't list another worker's problem:\n%s", text)
	}
	if text, _ := a.Run(t.Context(), "", "doctor"); !strings.Contains(text, "closed its agents' port, because it is drained") {
		t.Errorf("doctor:\n%s", text)
	}
	for _, n := range []*localcluster.Node{master, a} {
		runCtl(t, b, "undrain", n.Name, "--timeout", "1ms")
	}
	runCtl(t, a, "rebalance")
	awaitAgents(t, f, isEven)
	finish()
}

// A node gets its share back after a stop, and keeps it in "ctl restart", with nothing but a plain
// load balancer (nginx if installed) in front.
func TestRestart_AgentsReturn(t *testing.T) {
	long.Only(t, "restarts two nodes under the load of 60 agents")
	t.Parallel()
	f := e2e.StartCluster(t, localcluster.Options{Workers: 2, Prepare: enableArchives})
	master, a := f.Master(), f.Workers()[0]
	nodes := []string{agentAddress(master), agentAddress(a), agentAddress(f.Workers()[1])}
	var address string
	if _, err := need.Nginx.Find(); err == nil {
		address = startNginx(t, nodes)
	} else {
		address = newBalancer(t, nodes).listener.Addr().String()
	}
	finish := sendNumberedEvents(t, f, address)
	runCtl(t, master, "rebalance")
	hasShare := func(node int) func([]int) bool {
		return func(counts []int) bool { return counts[node] >= movingAgents/3*3/4 }
	}
	check.Must(t, a.Stop(e2e.Within(t, time.Minute)))
	awaitAgents(t, f, func(counts []int) bool { return counts[1] == 0 })
	check.Must(t, a.Start())
	awaitAgents(t, f, hasShare(1))
	if out := runCtl(t, a, "restart", master.Name); strings.Contains(out, "Stopped waiting") {
		t.Errorf("agents are missing after ctl restart:\n%s", out)
	}
	awaitAgents(t, f, hasShare(0))
	finish()
}
