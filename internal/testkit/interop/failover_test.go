//go:build interop

package interop

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/node/failover"
	"testudo/internal/ops/ctl"
	"testudo/internal/testkit/check"
)

// mastersKey is the content of etc/masters.key in all tests.
const mastersKey = config.Secret("00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff")

// A Wazuh worker that knows only a standby's address works with the first master, and with
// the one elected after the first has stopped.
func TestFailover(t *testing.T) {
	each(t, func(t *testing.T, p plan) {
		c := newCluster(t, p)
		c.needEnrolment()
		founder, standbys, w := c.master, c.workers[:2], c.workers[2]
		_, standbyPort, _ := strings.Cut(c.masters[1].Address, ":")
		w.replace("etc/ossec.conf", fmt.Sprintf("<port>%d<", c.port), "<port>"+standbyPort+"<")
		founder.write(shared+"web/agent.conf", "<agent_config>\n</agent_config>\n")
		for _, n := range c.nodes()[:3] { // start all three: the first master serves only once a majority is running
			n.start()
		}
		founder.waitForVoters(3)
		w.start()
		w.waitFor(0, connected)
		c.startEnrolment()
		w.exec("global insert-agent-group default") // insert the groups by hand: the Wazuh daemon that does so isn't running
		w.exec("global insert-agent-group web")
		useWorker(w, "before")

		founder.stop()
		c.master = waitForMaster(standbys)
		c.workers = slices.DeleteFunc(slices.Clone(c.workers), func(n *node) bool { return n == c.master })
		useWorker(w, "after")
		if keys := w.read(keysFile); !strings.Contains(keys, " before ") {
			t.Errorf("%s has lost the key from before the failover", w)
		}
		c.explain(
			explanation{"our", `WARNING: .*(Can't find a master|No master is elected|This node can't follow a master|Can't replicate to)`, "the nodes start and stop one by one"},
			explanation{theirs.node(), `ERROR: .*(Could not connect to master|Connection reset by peer)`, "the master changes"},
			explanation{"", `\[Agent-groups (send|recv)( full)?\] .*(not "ok": Error 2003|Error 2003|didn't store all groups|keeps failing to store groups)`, missingRows},
			explanation{theirs.node(), `wazuh-db: (WARNING|ERROR): (Unable to find the id of the group|There was an error assigning the groups|The groups were empty right after)`, missingRows},
		)
		c.verify()
	}, enrolling(plan{master: ours, workers: []impl{ours, ours, theirs}, eligible: 3}))
}

// useWorker checks that a Wazuh worker gets a new file from the master, enrols an agent,
// and gets the agent's key and groups.
func useWorker(w *node, name string) {
	c := w.cluster
	c.t.Helper()
	c.master.write(shared+"web/"+name+".txt", name)
	c.waitInStep()

	got := w.enrolTheirs(enrolRequest{name: name, groups: []string{"default", "web"}})
	if got.entry.ID == "" {
		c.t.Fatalf("agent %s at %s got %q", name, w, got.texts)
	}
	id := strings.TrimLeft(got.entry.ID, "0")
	w.exec(fmt.Sprintf(`global insert-agent {"id":%s,"name":%q,"register_ip":"any","date_add":1700000000}`, id, name))
	check.Within(c.t, waitTimeout, func() string {
		for _, n := range c.nodes() {
			if !strings.Contains(n.read(keysFile), got.entry.Key) {
				return fmt.Sprintf("%s lacks the key of %s", n, name)
			}
			rows, err := n.rows("SELECT `group` AS g FROM agent WHERE id = " + id + " ORDER BY 1")
			if err != nil || len(rows) != 1 || rows[0]["g"] != "default,web" {
				return fmt.Sprintf("%s has the groups %v for %s: %v", n, rows, name, err)
			}
		}
		return ""
	})
}

// masters returns what a Testudo node reports about the election. The report is empty if
// the node doesn't answer.
func (n *node) masters() failover.Report {
	report, _ := ctl.New(n.home).Masters(n.cluster.t.Context(), failover.Request{Op: failover.OpStatus})
	return report
}

// waitForVoters waits until n sees count voting members.
func (n *node) waitForVoters(count int) {
	n.cluster.t.Helper()
	check.Within(n.cluster.t, waitTimeout, func() string {
		voters := 0
		if s := n.masters().Replica; s != nil {
			for _, m := range s.Members {
				if m.Voter {
					voters++
				}
			}
		}
		if voters != count {
			return fmt.Sprintf("%s knows %d voters, want %d%s", n, voters, count, n.tail())
		}
		return ""
	})
}

// waitForMaster waits until one of nodes is the master, and returns it.
func waitForMaster(nodes []*node) (elected *node) {
	t := nodes[0].cluster.t
	t.Helper()
	check.Within(t, waitTimeout, func() string {
		for _, elected = range nodes {
			if elected.masters().Role == master {
				return ""
			}
		}
		return "no master is elected" + nodes[0].tail()
	})
	return elected
}
