//go:build interop

package interop

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"testudo/internal/installation/wazuhversion"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

// of returns a copy of the plan with the given releases; see plan.releases.
func (p plan) of(releases ...string) plan {
	p.releases = releases
	return p
}

// need returns the directory that the plan needs. A release that is missing from it skips
// only the plans of that release.
func (p plan) need() *need.Need {
	if p.releases == nil {
		return need.Reference
	}
	return need.Releases
}

// reference returns the directory of the programs for the node with the given index, or
// skips the test.
func (p plan) reference(t *testing.T, index int) string {
	t.Helper()
	if p.releases == nil {
		return need.Reference.Require(t)
	}
	return needRelease(t, p.releases[min(index, len(p.releases)-1)])
}

// version returns the full version of the node's release, such as "4.14.7".
func (n *node) version() string {
	if n.cluster.plan.releases == nil {
		return "4.7.5"
	}
	return filepath.Base(filepath.Dir(n.programs))
}

func (n *node) release() wazuhversion.Release {
	r, err := wazuhversion.Parse(n.version())
	if err != nil {
		n.cluster.t.Fatal(err)
	}
	return r
}

// inEachRelease returns each plan once for each release under test.
func inEachRelease(plans ...plan) (all []plan) {
	for _, r := range []string{"4.7", "4.8", "4.9", "4.10", "4.11", "4.12", "4.13", "4.14"} {
		for _, p := range plans {
			all = append(all, p.of(r))
		}
	}
	return all
}

// The tests written for 4.7.5 also pass with Wazuh nodes of each release, as master and as
// worker. The Testudo nodes must detect the version themselves.
func TestReleases_Files(t *testing.T) {
	each(t, testFiles, inEachRelease(mixedUnder(theirs), mixedUnder(ours))...)
}

func TestReleases_Agents(t *testing.T) {
	each(t, func(t *testing.T, p plan) { testAgents(t, p, 60) }, inEachRelease(mixedUnder(theirs), mixedUnder(ours))...)
}

func TestReleases_AgentsBesideRealDatabase(t *testing.T) {
	each(t, func(t *testing.T, p plan) { testAgents(t, p, 60) }, inEachRelease(
		plan{master: ours, workers: []impl{theirs}, dbMode: external},
		plan{master: theirs, workers: []impl{ours}, dbMode: external})...)
}

func TestReleases_ManyAgents(t *testing.T) {
	each(t, func(t *testing.T, p plan) { testAgents(t, p, 5000) }, theirsUnderOurs.of("4.14"), oursUnderTheirs.of("4.14"))
}

func TestReleases_Requests(t *testing.T) {
	each(t, testRequests, inEachRelease(inInstallations(theirs), inInstallations(ours))...)
}

func TestReleases_AgentRequests(t *testing.T) {
	each(t, testAgentRequests, inEachRelease(inInstallations(theirs), inInstallations(ours))...)
}

func TestReleases_LocalPrograms(t *testing.T) {
	plans := []plan{inInstallations(theirs).of("4.14"), inInstallations(ours).of("4.14")}
	t.Run("cluster_control", func(t *testing.T) { each(t, testClusterControl, plans...) })
	t.Run("commands", func(t *testing.T) { each(t, testCommands, plans...) })
	t.Run("sendsync", func(t *testing.T) { each(t, testSendsync, plans...) })
}

// One Testudo master serves workers of several releases at once, and a Testudo worker joins
// the masters older than 4.7. Files, agent states, groups and API calls between all nodes work.
func TestReleases_SideBySide(t *testing.T) {
	each(t, testSideBySide,
		plan{master: ours, workers: []impl{theirs, theirs, ours}}.of("4.7", "4.7", "4.14"),
		plan{master: ours, workers: []impl{theirs, theirs, theirs, theirs, ours}}.of("4.7", "4.7", "4.9", "4.11", "4.14"),
		plan{master: ours, workers: []impl{theirs, theirs, theirs}}.of("4.7", "4.4", "4.5", "4.6"),
		oursUnderTheirs.of("4.4"), oursUnderTheirs.of("4.5"), oursUnderTheirs.of("4.6"))
}

func testSideBySide(t *testing.T, p plan) {
	c := newCluster(t, p)
	k := newAgentSet(c, 60)
	c.explain(groupRepairs()...)
	c.explain(mergedAnew())
	c.start()
	k.enrol()
	for _, step := range k.steps() {
		step.do()
		k.waitAlike()
		t.Log("databases agree after:", step.name)
	}
	c.master.write(rules, ruleFile("for all releases"))
	c.master.write(lists+"large", noise(1, 6<<20))
	c.waitInStep()

	listed := request{module: wazuhCluster, function: "get_nodes_info", kind: masterNode, async: true, client: "lc", nodes: c.names()}
	synced := request{module: wazuhCluster, function: "get_ruleset_sync_status", kind: distributed, async: true, nodes: c.names(), broadcasting: true}
	synced.args = map[string]any{"master_md5": c.hashes(), "node_list": "*"}
	for _, from := range c.nodes() {
		ask := func(r request) string { return normalise(from.askByOurs("dapi", r.json())) }
		if from.impl == theirs {
			ask = func(r request) string { return normalise(from.call(r.json())) }
		}
		nodes, states := ask(listed), ask(synced)
		for _, w := range c.workers {
			if want := fmt.Sprintf(`"name":%q,"type":"worker","version":%q`, w.name, w.version()); w.impl == theirs && !strings.Contains(nodes, want) {
				t.Errorf("%s lists no %s in %s", from, want, nodes)
			}
			if want := fmt.Sprintf(`{"name":%q,"synced":true}`, w.name); !strings.Contains(states, want) {
				t.Errorf("%s gets no %s in %s", from, want, states)
			}
		}
	}
	k.verify()
}

// waitPresents waits until the master lists the node with the given version.
func (n *node) waitPresents(version string) {
	n.cluster.t.Helper()
	check.Within(n.cluster.t, waitTimeout, func() string {
		answer := normalise(n.cluster.master.askByOurs("get_nodes", "{}"))
		if !strings.Contains(answer, fmt.Sprintf(`"name":%q,"type":%q,"version":%q`, n.name, n.role, version)) {
			return fmt.Sprintf("%s doesn't present %s: %s%s", n, version, answer, n.tail())
		}
		return ""
	})
}

// upgrade stops a Wazuh worker and returns its replacement, not yet started. The
// replacement runs the plan's last release, with the same name and agent database.
func (n *node) upgrade() *node {
	t := n.cluster.t
	t.Helper()
	n.stop()
	n.waitForDatabaseExit()
	next := n.cluster.addWorkerIn(n.name+"-next", theirs, n.name)
	const database = "queue/db/global.db"
	if err := os.Rename(filepath.Join(n.home, database), filepath.Join(next.home, database)); err != nil {
		t.Fatal(err)
	}
	return next
}

// Wazuh workers are upgraded from 4.7.5 to 4.14 one by one while the cluster keeps running.
// The Testudo nodes raise the version that they announce once the last worker is upgraded.
func TestReleases_RollingUpgrade(t *testing.T) {
	each(t, func(t *testing.T, p plan) {
		c := newCluster(t, p)
		k := newAgentSet(c, 30)
		c.explain(shutdownErrors()...)
		c.explain(mergedAnew())
		c.start()
		k.enrol()
		k.assign(someGroups(k.ids(nil), 0))
		for i, old := range slices.Clone(c.workers[:2]) {
			c.master.waitPresents(old.version())
			w := old.upgrade()
			c.workers[i] = w
			for _, id := range k.ids(old) {
				k.at[id] = w
			}
			w.start()
			w.waitFor(0, connected)
			k.report(i+1, k.ids(nil))
			k.waitAlike()
		}
		c.master.waitPresents(c.workers[0].version())
		c.workers[2].waitPresents(c.workers[0].version())
		k.report(3, k.ids(nil))
		k.verify()
	}, plan{master: ours, workers: []impl{theirs, theirs, ours}}.of("4.7", "4.7", "4.7", "4.7", "4.14"))
}

// Files that compress well reach a 4.14 worker in several bundles, none of which inflates
// beyond max_zip_size.
func TestReleases_BundlesFitAfterDecompression(t *testing.T) {
	each(t, func(t *testing.T, p plan) {
		c := newCluster(t, p, func(s map[string]string) {
			s["intervals.communication.max_zip_size"] = "2000000"
			s["intervals.communication.min_zip_size"] = "1000000"
		})
		for i := range 10 {
			c.master.write(fmt.Sprint(lists, "list", i), strings.Repeat(fmt.Sprintf("key%d:value\n", i), 60_000))
		}
		c.start()
		c.verify()
	}, theirsUnderOurs.of("4.14"))
}

// A Testudo worker logs why a 4.14 master refuses it, and joins once the cause is fixed.
func TestReleases_Refused(t *testing.T) {
	each(t, func(t *testing.T, p plan) {
		c := newCluster(t, p)
		w := c.workers[0]
		c.explain(
			explanation{"", `3060|node_name|Error during handshake`, "the name has a dot"},
			explanation{"", `Too many connections from|The master closed the connection|Connection reset by peer`, "ten connections are open"},
		)
		c.startMaster()
		w.replace("etc/ossec.conf", ">w1<", ">w1.example<")
		w.start()
		w.waitFor(0, `Error 3060 .*hint=.*dot`)
		w.stop()
		w.replace("etc/ossec.conf", ">w1.example<", ">w1<")

		var others []net.Conn
		for range 10 {
			conn, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", c.port))
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			others = append(others, conn)
		}
		w.start()
		w.waitFor(0, `The master closed the connection .*10 connections from one address`)
		for _, conn := range others {
			conn.Close()
		}
		w.waitFor(0, connected)
		c.verify()
	}, oursUnderTheirs.of("4.14"))
}
