package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/simulate"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/long"
)

// Settings that were changed on the master stay in force on the other joined nodes when it
// is killed. The next master holds a broken change, and can roll a good one back.
func TestJoined_OneConfiguration(t *testing.T) {
	t.Parallel()
	mail := e2e.StartMailServer(t)
	f := e2e.StartWithRules(t, localcluster.Options{Workers: 2, Masters: 3, Join: true, Prepare: mail.MailTortoises})
	first, others := f.Master(), f.Workers()
	mail.AwaitMail(t, others[0], "first@example.com")

	e2e.Put(t, first, layout.EnrolPassword, "open sesame\n")
	check.Must(t, e2e.EditConf(first, "<use_password>no<", "<use_password>yes<"))
	check.Must(t, e2e.EditConf(first, "first@example.com", "second@example.com"))
	e2e.AwaitText(t, others, config.ConfPath, "second@example.com")
	check.Must(t, first.Kill())
	master := e2e.ElectedMaster(t, f, first)
	for _, n := range others {
		mail.AwaitMail(t, n, "second@example.com")
		enrol := func(password string) error {
			cmd := e2e.Program(t, "enroll", "--server", n.EnrolAddress(), "--name", n.Name+"-agent", "--password-file", "-")
			cmd.Stdin = strings.NewReader(password)
			return cmd.Run()
		}
		if enrol("guess") == nil {
			t.Errorf("%s enrols an agent with a wrong password", n.Name)
		}
		check.Eventually(t, n.Name+" accepts the new password", func() bool { return enrol("open sesame") == nil })
	}
	check.Must(t, first.Start(), f.WaitMembers(e2e.Within(t, time.Minute)))

	check.Must(t, e2e.EditConf(master, "<log_alert_level>3<", "<log_alert_level>high<"))
	check.Within(t, time.Minute, func() string {
		if out, _ := master.Run(t.Context(), "", "ctl", "why"); !strings.Contains(out, "log_alert_level") {
			return "the master doesn't report the broken setting:\n" + out
		}
		return ""
	})
	for _, n := range f.Workers() {
		if strings.Contains(e2e.ReadFile(n, config.ConfPath), ">high<") {
			t.Errorf("the broken setting has reached %s", n.Name)
		}
	}
	mail.AwaitMail(t, master, "second@example.com")

	check.Must(t, e2e.EditConf(master, "second@example.com", "third@example.com"), e2e.EditConf(master, ">high<", ">3<"))
	mail.AwaitMail(t, first, "third@example.com")
	e2e.MustRun(t, master, "config", "rollback", "--yes")
	e2e.AwaitText(t, f.Nodes(), config.ConfPath, "second@example.com")
	mail.AwaitMail(t, first, "second@example.com")
}

// The shared key and the authority change while agents send events. No agent loses its
// connection or an event, and the cluster survives a failover afterwards.
func TestJoined_RotationUnderLoad(t *testing.T) {
	t.Parallel()
	f := e2e.StartWithRules(t, localcluster.Options{Workers: 3, Masters: 3, Join: true})
	count := long.Pick(20, 1000)
	agents, stopAgents := connectAgents(t, f, count)
	awaitServed(t, agents, count, "at first")
	for _, what := range []string{"key", "authority", "authority"} {
		runAtMaster(t, f, "ctl", "rotate", what)
		awaitServed(t, agents, count, "after the rotation of the "+what)
	}
	stopAgents()
	checkNothingLost(t, agents)

	old := e2e.ElectedMaster(t, f)
	check.Must(t, old.Kill())
	master := e2e.ElectedMaster(t, f, old)
	check.Must(t, old.Start(), f.WaitMembers(e2e.Within(t, time.Minute)))
	e2e.Put(t, master, "etc/lists/after", "key:value\n")
	e2e.WaitEqual(t, f, time.Minute)
}

// runAtMaster runs a command at the elected master. If that stalls on a busy machine and loses its
// role, the command rightly fails, and is repeated at the next master.
func runAtMaster(t *testing.T, f *localcluster.Cluster, args ...string) {
	t.Helper()
	master := e2e.ElectedMaster(t, f)
	before, err := master.Election(t.Context())
	check.Must(t, err)
	out, failure := master.Run(e2e.Within(t, 2*time.Minute), "", args...)
	if failure == nil {
		return
	}
	next := e2e.ElectedMaster(t, f)
	after, err := next.Election(t.Context())
	check.Must(t, err)
	if next == master && after.Replica.Term == before.Replica.Term {
		t.Fatalf("%v\n%s\nthe log ends:\n%s", failure, out, e2e.LogTail(master, 12))
	}
	e2e.MustRun(t, next, args...)
}

// awaitServed waits until all agents are connected and have raised further alerts.
func awaitServed(t *testing.T, agents *simulate.Fleet, count int, step string) {
	t.Helper()
	before := agents.Arrived()
	check.Within(t, time.Minute, func() string {
		if connected, alerts := int(agents.Connected()), int(agents.Arrived()-before); connected < count || alerts < count {
			return fmt.Sprintf("%s: %d agents are connected, and have raised %d alerts", step, connected, alerts)
		}
		return ""
	})
}

func checkNothingLost(t *testing.T, agents *simulate.Fleet) {
	t.Helper()
	r := agents.Report()
	t.Logf("%d agents sent %d events", r.Agents, r.Sent)
	if r.Problem != "" || r.Cuts+r.Lost+r.Excused > 0 {
		t.Errorf("%d connections broke, and %d events were lost: %s %v", r.Cuts, r.Lost+r.Excused, r.Problem, r.Examples)
	}
}
