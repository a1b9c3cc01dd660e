package web

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/enrolport"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

// machine is an agent with an address of its own, which tries its nodes in turn.
type machine struct {
	fakeagent.NopWatcher
	connections, refusals atomic.Int64
	stop                  func()
}

func (m *machine) Connected(fakeagent.Server, time.Duration) { m.connections.Add(1) }
func (m *machine) Refused(fakeagent.Server, error)           { m.refusals.Add(1) }

func startMachine(t *testing.T, id agent.ID, address string, nodes ...*apitest.Node) *machine {
	m := new(machine)
	cfg := fakeagent.Config{
		Key: keyOf(id), NotifyTime: time.Second, Retries: 1, RetryInterval: 200 * time.Millisecond, Watcher: m,
		Dialer: &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(address)}},
	}
	for _, n := range nodes {
		cfg.Servers = append(cfg.Servers, fakeagent.Server{Address: n.AgentAddress})
	}
	a, err := fakeagent.New(cfg)
	check.Must(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { a.Run(ctx) })
	m.stop = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(m.stop)
	return m
}

// keepEnrolling asks the nodes in turn for a key, as through a load balancer.
func keepEnrolling(t *testing.T, c *apitest.Cluster, name string) {
	e2e.RunInBackground(t, func(ctx context.Context) {
		for i := 0; lifecycle.Sleep(ctx, 500*time.Millisecond); i++ {
			address := c.Nodes[i%len(c.Nodes)].EnrolAddress
			_, _ = enrolport.Enrol(ctx, enrolport.ClientConfig{Address: address, Request: enrolment.Request{Name: name}})
		}
	})
}

// A machine whose name is taken and a clone are findings. A reinstalled machine that must wait briefly is none.
func TestRefusedMachines_AreFindings(t *testing.T) {
	t.Parallel()
	c := apitest.Start(t, apitest.Options{Joined: true, FewRules: true, Prepare: func(n *apitest.Node) {
		withAgents(2)(n)
		n.Replace(config.ConfPath, ">1h</disconnected_time>", ">110s</disconnected_time>")
		n.Replace(config.ConfPath, ">1h</after_registration_time>", ">0</after_registration_time>")
		if n.Name == apitest.MasterName {
			n.WriteUsers(apitest.Users{Policies: []json.RawMessage{
				json.RawMessage(`{"actions":["cluster:read"],"resources":["node:id:*"],"effect":"allow"}`),
				json.RawMessage(`{"actions":["agent:read"],"resources":["agent:id:002"],"effect":"allow"}`),
			}})
		}
	}})
	master, a, b := c.Master(), c.Nodes[1], c.Nodes[2]
	api := master.Admin()
	waitForAgent := func(query string) {
		c.Wait("an agent has "+query, func() bool { return len(apitest.Items[struct{}](api.Get("/agents?"+query))) == 1 })
	}
	status := func() string { return e2e.RunInProcess("status", "--home", master.Home) }
	waitForStatus := func(text string, want bool) {
		t.Helper()
		check.Within(t, e2e.Patience, func() string {
			if got := status(); strings.Contains(got, text) != want {
				return fmt.Sprintf("%q should be there: %t\n%s", text, want, got)
			}
			return ""
		})
	}

	original, reinstalled := startMachine(t, 1, "127.0.0.2", a), startMachine(t, 2, "127.0.0.3", master)
	waitForAgent("agents_list=001&status=active")
	waitForAgent("agents_list=002&status=active")
	reinstalled.stop()
	waitForAgent("agents_list=002&status=disconnected")
	keepEnrolling(t, c, "db-01")
	keepEnrolling(t, c, "web-01")

	clone := startMachine(t, 1, "127.0.0.9", b, master, a)
	waitForStatus("Agent 001 (web-01) from 127.0.0.9 was refused", true)
	waitForStatus("the same key is in use from 127.0.0.2 at "+a.Name, true)
	waitForStatus("the name is in use by agent 001 from 127.0.0.2 at "+a.Name, true)
	c.Wait("the clone has tried all nodes", func() bool { return clone.refusals.Load() > 6 })
	waitForAgent("agents_list=001&status=active&node_name=" + a.Name)
	if got := status(); strings.Contains(got, "db-01") || original.connections.Load() != 1 {
		t.Errorf("the original has connected %d times:\n%s", original.connections.Load(), got)
	}

	c.Wait("the web UI names the machines", func() bool {
		return strings.Contains(visit(t, b, "wazuh", "wazuh").get("/page/nodes").text(), "127.0.0.9")
	})
	page := visit(t, b, apitest.User, apitest.UserPassword).get("/page/nodes").text()
	if strings.Contains(page, "web-01") || strings.Contains(page, "127.0.0.9") || !strings.Contains(page, "Some machines are refused") {
		t.Errorf("a user without access to the agent reads: %s", page)
	}

	before := clone.connections.Load()
	original.stop()
	c.Wait("the clone gets in", func() bool { return clone.connections.Load() > before })
	waitForStatus("the same key is in use", false)
}
