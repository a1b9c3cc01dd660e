package cluster

import (
	"os"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/e2e"
)

// A new master gets the cluster's version from the ledger, even if it never saw that
// version as a standby.
func TestFailover_KeepsTheVersion(t *testing.T) {
	t.Parallel()
	c := e2e.StartElection(t, 3)
	pinned := c.Others(c.WaitMaster(c.Nodes...))[0]
	pinned.Stop()
	pinned.Replace(layout.Settings, "version: auto", "version: 4.11.2")
	pinned.Start()
	for _, n := range c.Nodes {
		c.WaitLog(n, "presents version 4.11.2")
	}
	rest := c.Others(pinned)
	for _, n := range c.Nodes {
		n.Stop()
	}
	for _, n := range rest {
		if err := os.Remove(n.Path(layout.SavedVersion)); err != nil {
			t.Fatal(err)
		}
		n.Start()
	}
	master := c.WaitMaster(rest...)
	c.WaitLog(master, "presents version 4.11.2 instead of 4.7.5, from the previous master")
}

func TestFailover_KeepsTheVersionOfANewCluster(t *testing.T) {
	t.Parallel()
	c := e2e.StartElectionWith(t, apitest.Options{Eligible: 3, Newest: true})
	first := c.WaitMaster(c.Nodes...)
	first.Stop()
	master := c.WaitMaster(c.Others(first)...)
	if choice, err := wazuhversion.Choose(master.Home, wazuhversion.Auto); err != nil || choice.Presented != wazuhversion.Newest {
		t.Errorf("the next master presents %s: %v", choice.Presented, err)
	}
}
