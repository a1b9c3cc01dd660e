//go:build guest && linux

package guest

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/simulate"
	"testudo/internal/testkit/check"
)

// ownRule raises an alert for the loginLine of a user whose name begins with "probe".
const ownRule = `<group name="local,">
  <rule id="100100" level="10">
    <if_sid>5715</if_sid>
    <user>^probe</user>
    <description>A probe has logged in.</description>
  </rule>
</group>`

func loginLine(user string) string {
	return "Jan  1 00:00:00 host sshd[1]: Accepted password for " + user + " from 203.0.113.7 port 4711 ssh2"
}

// homePassword returns the enrolment password of the package's home, or "" if it has none.
func (sh shell) homePassword() string {
	return strings.TrimSpace(sh.run("test ! -e /var/ossec/etc/authd.pass || cat /var/ossec/etc/authd.pass"))
}

// enrol gets a key for a new agent on the host.
func (sh shell) enrol(password string) agent.Key {
	sh.t.Helper()
	enrolment, err := simulate.NewEnrolment(simulate.EnrolOptions{
		Servers: []string{sh.addresses[enrolPort]}, Password: agent.NewSecret(password),
		Count: 1, Tries: 30, Pause: 5 * time.Second, Timeout: patience,
	})
	check.Must(sh.t, err)
	enrolment.Run(sh.t.Context())
	if len(enrolment.Keys()) == 0 {
		sh.t.Fatalf("no key: %+v", enrolment.Report())
	}
	return enrolment.Keys()[0]
}

// hostAgent is a simulated agent on the host, which counts its connections and refusals.
type hostAgent struct {
	*fakeagent.Agent
	fakeagent.NopWatcher
	t                     *testing.T
	connections, refusals atomic.Int64
}

func (a *hostAgent) Connected(fakeagent.Server, time.Duration) { a.connections.Add(1) }

func (a *hostAgent) Refused(_ fakeagent.Server, err error) {
	a.t.Logf("%s an agent is refused: %v", time.Now().Format(time.TimeOnly), err)
	a.refusals.Add(1)
}

func (a *hostAgent) reportLogin(user string) {
	a.Offer([]byte("1:/var/log/auth.log:" + loginLine(user)))
}

// connect returns a connected agent, which runs until the test ends.
func (sh shell) connect(key agent.Key) *hostAgent {
	sh.t.Helper()
	a := &hostAgent{t: sh.t}
	var err error
	a.Agent, err = fakeagent.New(fakeagent.Config{
		Key: key, ReusesKey: true, Servers: []fakeagent.Server{{Address: sh.addresses[agentPort]}},
		Watcher: a, RetryInterval: time.Second, Silence: patience, AckTimeout: patience,
	})
	check.Must(sh.t, err)
	var running sync.WaitGroup
	running.Go(func() { a.Run(sh.t.Context()) })
	sh.t.Cleanup(running.Wait)
	if !check.Poll(patience, time.Second, func() bool { return a.connections.Load() > 0 }) {
		sh.t.Fatalf("the agent %s was refused %d times", key.Name, a.refusals.Load())
	}
	a.refusals.Store(0) // a new key takes a moment to reach the port
	return a
}

// keepsAgents runs a script that restarts the node. Meanwhile one agent sends numbered lines, and
// must keep its connection and lose none. Another connects again and again, and is never refused.
func (sh shell) keepsAgents(script string) {
	steady, restless := sh.connect(sh.enrol(sh.homePassword())), sh.connect(sh.enrol(sh.homePassword()))
	oldProcess := sh.run(mainPID)
	prefix := "line-" + oldProcess + "-"

	ctx, stop := context.WithCancel(sh.t.Context())
	var traffic sync.WaitGroup
	sh.t.Cleanup(traffic.Wait)
	sent := 0
	traffic.Go(func() {
		for tick := time.Tick(250 * time.Millisecond); ctx.Err() == nil; <-tick {
			sent++
			steady.reportLogin(fmt.Sprint(prefix, sent))
			restless.Reconnect()
		}
	})
	sh.run(script)
	sh.awaitReady()
	stop()
	traffic.Wait()

	if sh.run(mainPID) == oldProcess {
		sh.t.Error("the node hasn't restarted")
	}
	sh.await(fmt.Sprintf("testudo alerts list --json user:%s%d", prefix, sent), "full_log")
	once := sh.run(catAlerts("/var/ossec") + fmt.Sprintf(" | grep -o 'for %s[0-9]*' | sort | uniq -u | wc -l", prefix))
	if once != fmt.Sprint(sent) {
		sh.t.Errorf("%s of %d lines have raised exactly one alert", once, sent)
	}
	if n := steady.connections.Load(); n != 1 {
		sh.t.Errorf("the steady agent has connected %d times", n)
	}
	if accepted, refused := restless.connections.Load(), restless.refusals.Load(); accepted < 2 || refused > 0 {
		sh.t.Errorf("the restless agent was accepted %d times, and refused %d times", accepted, refused)
	}
}

// catAlerts returns a command that prints a home's alerts of all days, because a test may run past midnight.
func catAlerts(home string) string {
	return "find " + home + `/logs/alerts/ -regex '.*/ossec-alerts-[-0-9]*\.json\(\.gz\)?' -exec zcat -f {} +`
}
