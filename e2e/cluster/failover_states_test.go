package cluster

import (
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/testkit/alertfile"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

// An agent falls silent as its master stops. The next master knows it, and raises its alert.
func TestFailover_RemembersASilentAgent(t *testing.T) {
	t.Parallel()
	key := apitest.AgentKey(1)
	c := e2e.Election{T: t, Cluster: apitest.Start(t, apitest.Options{
		Eligible:  3,
		Prepare:   func(n *apitest.Node) { n.Write(layout.Keys, key.Line()+"\n") },
		Configure: func(_ *apitest.Node, c *config.Config) { c.Agents.DisconnectionTime = 2 * time.Second },
	})}
	c.WaitMembers(c.Nodes[0], 3)
	first := c.WaitMaster(c.Nodes...)
	a, err := fakeagent.New(fakeagent.Config{
		Key:        key,
		Servers:    []fakeagent.Server{{Address: first.AgentAddress}},
		Version:    "v4.7.1",
		NotifyTime: 100 * time.Millisecond,
		System:     "Linux |till |5.4.0 |#1 SMP |x86_64 [Ubuntu|ubuntu: 20.04.6 LTS (Focal Fossa)]",
	})
	check.Must(t, err)
	e2e.RunInBackground(t, a.Run)
	const target = "/agents?agents_list=001"
	admin := c.LogIn(c.Others(first)[0])
	c.Wait("the agent is active", func() bool { return strings.Contains(c.Get(admin, target), `"active"`) })

	first.Stop()
	c.Wait("the next master raises the alert", func() bool {
		next := c.WaitMaster(c.Others(first)...)
		alerts, _ := alertfile.Read(next.Home, layout.AlertsJSON)
		return strings.Contains(string(alerts), "Agent disconnected: '"+key.Name)
	})
	got := c.Get(admin, target)
	for _, want := range []string{
		`"disconnected"`, `"` + first.Name + `"`, "v4.7.1", "Focal Fossa", "lastKeepAlive", "disconnection_time",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("no %s in %s", want, got)
		}
	}
}
