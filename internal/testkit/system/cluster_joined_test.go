package system

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/fleet"
	"testudo/internal/lab/simulate"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
)

// await raises alerts on a node until one is mailed to the address.
func (s *mailServer) await(t *testing.T, n *fleet.Node, address string) {
	t.Helper()
	s.recipients.Clear()
	check.Within(t, time.Minute, func() string {
		if _, ok := s.recipients.Load(address); ok {
			return ""
		}
		sendEvent(t, n, "1:test:tortoise")
		return fmt.Sprintf("%s sends no mail to %s; its log ends:\n%s", n.Name, address, tail(n, 12))
	})
}

const tortoiseRule = `<group name="test,"><rule id="100900" level="12"><match>tortoise</match><description>Seen.</description></rule></group>`

// mailTortoises configures a new master to mail the alerts that await raises.
func (s *mailServer) mailTortoises(n *fleet.Node) error {
	if n.Role != "master" {
		return nil
	}
	if err := save(n.Home, "etc/rules/tortoise.xml", []byte(tortoiseRule)); err != nil {
		return err
	}
	if err := save(n.Home, layout.LocalInternalOptions, []byte("maild.grouping=0\n")); err != nil {
		return err
	}
	return editConf(n, "<global>", "<global><email_notification>yes</email_notification><smtp_server>"+s.Addr().String()+"</smtp_server>"+
		"<email_from>node@example.com</email_from><email_to>first@example.com</email_to><email_maxperhour>9999</email_maxperhour>")
}

// Settings that were changed on the master stay in force on the other joined nodes when it
// is killed. The next master holds a broken change, and can roll a good one back.
func TestJoined_OneConfiguration(t *testing.T) {
	t.Parallel()
	mail := startMailServer(t)
	f := startWithRules(t, fleet.Options{Workers: 2, Masters: 3, Join: true, Prepare: mail.mailTortoises})
	first, others := f.Master(), f.Workers()
	mail.await(t, others[0], "first@example.com")

	put(t, first, layout.EnrolPassword, "open sesame\n")
	check.Must(t, editConf(first, "<use_password>no<", "<use_password>yes<"))
	check.Must(t, editConf(first, "first@example.com", "second@example.com"))
	awaitText(t, others, config.ConfPath, "second@example.com")
	check.Must(t, first.Kill())
	master := electedMaster(t, f, first)
	for _, n := range others {
		mail.await(t, n, "second@example.com")
		enrol := func(password string) error {
			cmd := program(t, "enroll", "--server", n.EnrolAddress(), "--name", n.Name+"-agent", "--password-file", "-")
			cmd.Stdin = strings.NewReader(password)
			return cmd.Run()
		}
		if enrol("guess") == nil {
			t.Errorf("%s enrols an agent with a wrong password", n.Name)
		}
		check.Eventually(t, n.Name+" accepts the new password", func() bool { return enrol("open sesame") == nil })
	}
	check.Must(t, first.Start(), f.WaitMembers(within(t, time.Minute)))

	check.Must(t, editConf(master, "<log_alert_level>3<", "<log_alert_level>high<"))
	check.Within(t, time.Minute, func() string {
		if out, _ := master.Run(t.Context(), "", "ctl", "why"); !strings.Contains(out, "log_alert_level") {
			return "the master doesn't report the broken setting:\n" + out
		}
		return ""
	})
	for _, n := range f.Workers() {
		if strings.Contains(readFile(n, config.ConfPath), ">high<") {
			t.Errorf("the broken setting has reached %s", n.Name)
		}
	}
	mail.await(t, master, "second@example.com")

	check.Must(t, editConf(master, "second@example.com", "third@example.com"), editConf(master, ">high<", ">3<"))
	mail.await(t, first, "third@example.com")
	mustRun(t, master, "config", "rollback", "--yes")
	awaitText(t, f.Nodes(), config.ConfPath, "second@example.com")
	mail.await(t, first, "second@example.com")
}

// The shared key and the authority change while agents send events. No agent loses its
// connection or an event, and the cluster survives a failover afterwards.
func TestJoined_RotationUnderLoad(t *testing.T) {
	t.Parallel()
	f := startWithRules(t, fleet.Options{Workers: 3, Masters: 3, Join: true})
	count := long.Pick(20, 1000)
	agents, stopAgents := connectAgents(t, f, count)
	awaitServed(t, agents, count, "at first")
	for _, what := range []string{"key", "authority", "authority"} {
		runAtMaster(t, f, "ctl", "rotate", what)
		awaitServed(t, agents, count, "after the rotation of the "+what)
	}
	stopAgents()
	checkNothingLost(t, agents)

	old := electedMaster(t, f)
	check.Must(t, old.Kill())
	master := electedMaster(t, f, old)
	check.Must(t, old.Start(), f.WaitMembers(within(t, time.Minute)))
	put(t, master, "etc/lists/after", "key:value\n")
	waitEqual(t, f, time.Minute)
}

// runAtMaster runs a command at the elected master. If that stalls on a busy machine and loses its
// role, the command rightly fails, and is repeated at the next master.
func runAtMaster(t *testing.T, f *fleet.Fleet, args ...string) {
	t.Helper()
	master := electedMaster(t, f)
	before, err := master.Election(t.Context())
	check.Must(t, err)
	out, failure := master.Run(within(t, 2*time.Minute), "", args...)
	if failure == nil {
		return
	}
	next := electedMaster(t, f)
	after, err := next.Election(t.Context())
	check.Must(t, err)
	if next == master && after.Replica.Term == before.Replica.Term {
		t.Fatalf("%v\n%s\nthe log ends:\n%s", failure, out, tail(master, 12))
	}
	mustRun(t, next, args...)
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
