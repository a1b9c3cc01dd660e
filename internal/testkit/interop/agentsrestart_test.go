//go:build interop

package interop

import (
	"math/rand/v2"
	"syscall"
	"testing"
	"time"
)

// Log lines about the progress and failures of agent-info and agent-groups transfers.
const (
	infoArrives   = `INFO: \[Worker [^\]]+\] \[Agent-info sync\] Starting\.` // logged by the master
	groupsArrive  = `INFO: \[Worker [^\]]+\] \[Agent-groups recv\] Starting\.`
	infoStored    = `INFO: \[Worker w1\] \[Agent-info sync\] Finished in \d+\.\d{3}s\. Updated [1-9]\d* chunks\.`
	databaseGone  = `ERROR: .*Could not obtain data from wazuh-db: `
	databaseBreak = `(ERROR|WARNING): .*(Error 200[57]|wazuh-db|wdb socket)`
)

// The databases converge after the master or a worker is killed during an agent-info or
// agent-groups transfer and restarted.
func TestAgents_Killed(t *testing.T) {
	each(t, testAgentsKilled, oursUnderTheirs, theirsUnderOurs,
		oursOverTheirs)
}

func testAgentsKilled(t *testing.T, p plan) {
	c := newCluster(t, p)
	k := newAgentSet(c, 600)
	c.explain(interrupted()...)
	c.explain(interruptedAgents()...)
	c.start()
	k.enrol()
	all := k.ids(nil)
	k.report(0, all)
	k.assign(someGroups(all, 0))
	k.waitAlike()
	w := c.workers[0]
	for round, n := range []*node{w, c.master, w, c.master} {
		round++
		before := c.master.count(infoArrives)
		k.report(round, all)
		c.master.waitFor(before, infoArrives)
		c.killSoon(n)
		if w.impl == theirs { // a Wazuh worker doesn't resend rows lost in transit, so mark them again
			k.stayAlive(all)
		}
		k.waitAlike()
		t.Log("databases agree after killing", n, "during agent-info sync")

		before = w.count(groupsArrive)
		k.assign(someGroups(all, round))
		w.waitFor(before, groupsArrive)
		c.killSoon(n)
		k.waitAlike()
		t.Log("databases agree after killing", n, "during agent-groups sync")
	}
	k.verify()
}

// killSoon kills a node within the next 200 ms and restarts it.
func (c *cluster) killSoon(n *node) {
	c.t.Helper()
	<-time.After(time.Duration(rand.IntN(200)) * time.Millisecond)
	n.end(syscall.SIGKILL)
	c.restart(n)
}

// interruptedAgents returns the warnings that the synchronisation of agent data is
// expected to log after a peer is killed.
func interruptedAgents() []explanation {
	return []explanation{
		{"our worker", namesDiffering, "after a restart it gets everything, before or instead of what has changed"},
	}
}

// After agents move to another worker, the master ignores stale reports from their old
// worker.
func TestAgents_Move(t *testing.T) {
	each(t, testAgentsMove, plan{master: ours, workers: []impl{theirs, theirs}}, mixedUnder(ours))
}

func testAgentsMove(t *testing.T, p plan) {
	c := newCluster(t, p)
	k := newAgentSet(c, 40)
	c.start()
	k.enrol()
	k.report(0, k.ids(nil))
	k.waitAlike()
	from, to := c.workers[0], c.workers[1]
	moving := k.ids(from)[:10]
	for round := 1; round <= 3; round++ {
		for _, id := range moving {
			k.at[id] = to
		}
		<-time.After(1100 * time.Millisecond) // keep-alive times have a resolution of one second
		k.report(round, moving)
		k.waitAlike()
		// The old worker reports the agents as disconnected.
		stored := `\[Worker ` + from.name + `\] \[Agent-info sync\] Finished in .* Updated [1-9]\d* chunks\.`
		before := c.master.count(stored)
		for _, id := range moving {
			from.exec("global update-status-code " + text(map[string]any{"id": id, "status_code": 4, "version": "Wazuh v4.0.0", "sync_status": "syncreq"}))
		}
		c.master.waitFor(before, stored)
		k.waitAlike()
		t.Log("databases agree after agents moved from", from, "to", to)
		from, to = to, from
	}
	k.verify()
}

// A Testudo node recovers when the wazuh-db that it uses stops and restarts.
func TestAgents_DatabaseAway(t *testing.T) {
	each(t, testDatabaseAway, plan{master: theirs, workers: []impl{ours}, dbMode: external},
		plan{master: ours, workers: []impl{theirs}, dbMode: external})
}

func testDatabaseAway(t *testing.T, p plan) {
	c := newCluster(t, p)
	k := newAgentSet(c, 40)
	c.explain(
		explanation{ours.node(), databaseBreak, "its database is stopped"},
		explanation{"their master", `There was an error while processing agent-groups on the peer: .* Could not connect to wdb socket`, "our worker reports that its database is stopped"},
	)
	c.start()
	k.enrol()
	all := k.ids(nil)
	k.report(0, all)
	k.waitAlike()
	n := c.workers[0]
	if c.master.isExternal() {
		n = c.master
	}
	n.stopDatabase()
	n.waitFor(0, databaseGone)
	c.master.write(rules, ruleFile("meanwhile"))
	c.waitEqual()
	n.startDatabase()
	k.report(1, all)
	k.assign(someGroups(all, 1))
	k.waitAlike()
	k.verify()
}
