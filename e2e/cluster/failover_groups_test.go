package cluster

import (
	"net/http"
	"strings"
	"testing"

	"testudo/internal/node/failover"
	"testudo/internal/testkit/e2e"
)

// An editor's backup files stay on the node where they were made. They must neither change
// a group nor bring back a deleted one.
func TestFailover_GroupsIgnoreExcludedFiles(t *testing.T) {
	t.Parallel()
	c := e2e.StartElection(t, 3)
	master := c.WaitMaster(c.Nodes...)
	next := c.Others(master)[0]
	admin := c.LogIn(master)
	admin.Must(http.MethodPost, "/groups", `{"group_id":"deleted"}`)
	c.WaitContent("etc/shared/deleted/agent.conf", "agent_config", true, next)
	next.Write("etc/shared/deleted/agent.conf~", "backup")
	admin.Must(http.MethodDelete, "/groups?groups_list=deleted", "")

	const merged = "etc/shared/default/merged.mg"
	master.Write("etc/shared/default/agent.conf~", "backup")
	master.Write("etc/shared/default/list.txt", "text")
	c.WaitContent(merged, "list.txt", true, master)
	if got := master.Read(merged); strings.Contains(got, "agent.conf~") {
		t.Errorf("merged.mg has a file that the next master lacks:\n%s", got)
	}

	c.Run(master, failover.Request{Op: failover.OpTransfer, Name: next.Name})
	c.WaitMaster(next)
	if got := c.Get(admin, "/groups?select=name"); strings.Contains(got, `"deleted"`) {
		t.Errorf("the deleted group is back: %s", got)
	}
}
