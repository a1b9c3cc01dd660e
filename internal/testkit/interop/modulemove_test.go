//go:build interop

package interop

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"testudo/internal/testkit/check"
)

var noFailedItems = regexp.MustCompile(`"total_failed_items": ?0`)

// waitAnswers waits until the master answers for agent 001 without a failed item, and the
// agent's node has what the agent has.
func (l *lossTest) waitAnswers(at *node, results string) {
	l.t.Helper()
	began := time.Now()
	calls := []string{"syscheck.files", "sca.get_sca_list", "ciscat.get_ciscat_results"} // the agent doesn't run CIS-CAT
	for kind := range strings.FieldsSeq("os hardware packages hotfixes processes ports netiface netaddr netproto") {
		calls = append(calls, `syscollector.get_item_agent "element_type": "`+kind+`"`)
	}
	check.Within(l.t, agentTimeout, slowly(func() string {
		if row := l.master.exec("global sql select node_name from agent where id = 1"); !strings.Contains(row, at.name) {
			return "the master has the agent at " + row
		}
		return ""
	}))
	for _, call := range calls {
		r := moduleRequest(l.t, call, distributed)
		r.nodes, r.args["agent_list"], r.args["limit"] = l.names(), []string{"001"}, 1
		check.Within(l.t, agentTimeout, slowly(func() string {
			if answer := l.master.askByOurs("dapi", r.json()); !strings.Contains(answer, `"as_of"`) || !noFailedItems.MatchString(answer) {
				return fmt.Sprintf("%s: %s", call, answer)
			}
			return ""
		}))
	}
	l.t.Logf("%s answers with current data after %v", at, time.Since(began))
	for _, m := range mirrors() {
		if why := l.agent.differsAt(at, m); why != "" {
			l.t.Error(why)
		}
	}
	if got := at.policyResults(); got != results {
		l.t.Errorf("%s has the policy results %q, want %q", at, got, results)
	}
}

// An agent that doesn't synchronise by itself during the test moves to a worker and back. Then it
// moves again, and the worker is killed. The answers are right each time, and no alert is repeated.
func TestModules_AnswersFollowTheAgent(t *testing.T) {
	l := newLossTest(t, 100, ours)
	a, b := l.master, l.workers[0]
	l.agent = l.startModules("agent", l.host, l.relay.port, ">15s<", ">1h<", ">10s<", ">12h<", "interval>4<", "interval>1h<")
	l.agent.waitMirrored(a, resultsBefore)
	a.waitAlerts(`"type":"summary"`, 2)
	l.agent.waitFor(0, watching)
	l.waitAnswers(a, resultsBefore)
	countAlerts := func() int { return strings.Count(a.read(alertsFile)+b.read(alertsFile), `"location":"sca"`) }
	before := countAlerts()

	for i, n := range []*node{b, a, b} {
		l.relay.moveTo(n)
		l.waitAnswers(n, resultsBefore)
		check.Must(t, os.Remove(l.host.path(scheduledFile(i+1))))
		l.host.write(fmt.Sprint("realtime/added", i), "new\n")
		n.waitAlerts(scheduledFile(i+1), 1)
		n.waitAlerts(fmt.Sprint("realtime/added", i), 1)
	}
	b.end(syscall.SIGKILL)
	l.relay.moveTo(a)
	l.waitAnswers(a, resultsBefore)
	if after := countAlerts(); after != before {
		t.Errorf("the moves have raised %d alerts about policies", after-before)
	}

	b.start() // its return changes nothing
	l.waitEqual()
	l.waitAnswers(a, resultsBefore)

	// A node that has lost the database gets all tables back.
	a.end(syscall.SIGKILL)
	a.remove("queue/db/001.db")
	l.startMaster()
	for _, m := range mirrors() {
		check.Within(t, agentTimeout, slowly(func() string { return l.agent.differsAt(a, m) }))
	}
}
