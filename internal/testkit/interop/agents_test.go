//go:build interop

package interop

import (
	"maps"
	"testing"
)

// Log lines about group synchronisation, written by both Testudo and Wazuh workers.
const (
	askedForAll = `INFO: \[Worker [^\]]+\] \[Agent-groups recv\] Sent request to obtain all agent-groups information from the master node\.`
	// Only Testudo workers also name the agents whose groups differed.
	namesDiffering = `WARNING: \[Worker [^\]]+\] \[Agent-groups recv full\] Groups of \d+ agents differed from the master's: \d{3,} \(was \S+, is \S+\)`
	gotAll         = `INFO: \[Worker [^\]]+\] \[Agent-groups recv full\] Finished in \d+\.\d{3}s\. Updated [1-9]\d* chunks\.`
)

// Agent data reported to workers reaches the master, and groups assigned on the master
// reach the workers.
func TestAgents(t *testing.T) {
	each(t, func(t *testing.T, p plan) { testAgents(t, p, 60) },
		theirsUnderOurs, oursUnderTheirs, mixedUnder(ours), mixedUnder(theirs))
}

// Agent data and groups are also synchronised when there is so much data that it is
// sent in many chunks.
func TestAgents_Many(t *testing.T) {
	each(t, func(t *testing.T, p plan) { testAgents(t, p, 5000) }, theirsUnderOurs, oursUnderTheirs,
		theirsOverOurs,
		oursOverTheirs)
}

// Wazuh's cluster daemons, as master and worker, work with Testudo's agent database.
func TestAgents_OverOurDatabase(t *testing.T) {
	each(t, func(t *testing.T, p plan) { testAgents(t, p, 60) },
		theirsOverOurs)
}

// Testudo nodes work as clients of Wazuh's wazuh-db.
func TestAgents_BesideRealDatabase(t *testing.T) {
	each(t, func(t *testing.T, p plan) { testAgents(t, p, 60) },
		plan{master: ours, workers: []impl{theirs}, dbMode: external},
		plan{master: theirs, workers: []impl{ours}, dbMode: external},
		oursOverTheirs)
}

// groupRepairs returns the warnings and errors that [agentSet.steps] causes.
func groupRepairs() []explanation {
	return []explanation{
		{"our worker", namesDiffering, "the test has changed their groups"},
		abandonedQuery,
	}
}

func testAgents(t *testing.T, p plan, count int) {
	c := newCluster(t, p)
	k := newAgentSet(c, count)
	c.explain(groupRepairs()...)
	c.start()
	k.enrol()
	for _, step := range k.steps() {
		step.do()
		k.waitAlike()
		t.Log("databases agree after:", step.name)
	}
	k.verify()
}

// steps returns a sequence of changes to the agents' data and groups.
func (k *agentSet) steps() []step {
	all := k.ids(nil)
	count := len(all)
	return []step{
		{"all report", func() { k.report(1, all) }},
		{"all get groups", func() { k.assign(someGroups(all, 0)) }},
		{"keep-alives, and some disconnect", func() {
			k.stayAlive(all[:count/2])
			k.disconnect(all[count/2 : count/2+5])
		}},
		{"others report something else", func() { k.report(2, all[count/3:]) }},
		{"some get other groups", func() { k.assign(someGroups(all[:count/4], 1)) }},
		{"groups that only a worker has", func() {
			k.mismatch(func(w *node) { k.setGroups(w, "synced", someGroups(k.ids(w)[:5], 2)) })
		}},
		{"groups changed on the master without being marked for sync", func() {
			groups := someGroups(all[count-9:], 3)
			k.mismatch(func(*node) { k.setGroups(k.c.master, "synced", groups) })
			maps.Copy(k.groups, groups)
		}},
	}
}

// mismatch calls spoil to make each worker's groups differ from the master's, then
// waits until every worker has requested and received all groups.
func (k *agentSet) mismatch(spoil func(w *node)) {
	k.c.t.Helper()
	asked, got, named := map[*node]int{}, map[*node]int{}, map[*node]int{}
	for _, w := range k.c.workers {
		asked[w], got[w], named[w] = w.count(askedForAll), w.count(gotAll), w.count(namesDiffering)
	}
	for _, w := range k.c.workers {
		spoil(w)
	}
	for _, w := range k.c.workers {
		if m := k.c.master; m.impl == ours && w.impl == ours && m.dbMode != external && w.dbMode != external {
			continue // the master repairs the difference by sums, without being asked
		}
		w.waitFor(asked[w], askedForAll)
		w.waitFor(got[w], gotAll)
		if w.impl == ours {
			w.waitFor(named[w], namesDiffering)
		}
	}
}
