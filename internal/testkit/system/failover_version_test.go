package system

import (
	"os"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/installation/release"
	"testudo/internal/testkit/apitest"
)

// A new master gets the cluster's version from the ledger, even if it never saw that
// version as a standby.
func TestFailover_KeepsTheVersion(t *testing.T) {
	t.Parallel()
	c := startElection(t, 3)
	pinned := c.others(c.master(c.Nodes...))[0]
	pinned.Stop()
	pinned.Replace(layout.Settings, "version: auto", "version: 4.11.2")
	pinned.Start()
	for _, n := range c.Nodes {
		c.waitLog(n, "presents version 4.11.2")
	}
	rest := c.others(pinned)
	for _, n := range c.Nodes {
		n.Stop()
	}
	for _, n := range rest {
		if err := os.Remove(n.Path(layout.SavedVersion)); err != nil {
			t.Fatal(err)
		}
		n.Start()
	}
	master := c.master(rest...)
	c.waitLog(master, "presents version 4.11.2 instead of 4.7.5, from the previous master")
}

func TestFailover_KeepsTheVersionOfANewCluster(t *testing.T) {
	t.Parallel()
	c := startElectionWith(t, apitest.Options{Eligible: 3, Newest: true})
	first := c.master(c.Nodes...)
	first.Stop()
	master := c.master(c.others(first)...)
	if choice, err := release.Choose(master.Home, release.Auto); err != nil || choice.Presented != release.Newest {
		t.Errorf("the next master presents %s: %v", choice.Presented, err)
	}
}
