//go:build interop

package interop

import (
	"crypto/md5"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/need"
)

// realAgent is a running Wazuh agent.
type realAgent struct {
	c         *cluster
	home, log string // the agent's directory, and the log file that it monitors
}

// startAgent starts a Wazuh agent that enrols at the master and connects to the first
// available node in nodes.
func (c *cluster) startAgent(name string, nodes ...*node) *realAgent {
	c.t.Helper()
	a := c.newAgent(name)
	args := []string{a.home, name, a.log, strconv.Itoa(c.master.enrolPort)}
	for _, n := range nodes {
		args = append(args, strconv.Itoa(n.agentPort))
	}
	a.run("agent", args...)
	return a
}

// newAgent returns an agent that isn't running yet, and creates its log file. name is the
// agent's home directory within c.dir.
func (c *cluster) newAgent(name string) *realAgent {
	c.t.Helper()
	a := &realAgent{c: c, home: filepath.Join(c.dir, name), log: filepath.Join(c.dir, name+".log")}
	if err := os.WriteFile(a.log, nil, 0o600); err != nil {
		c.t.Fatal(err)
	}
	return a
}

// run starts the agent with the given program from the reference directory, and stops it
// when the test ends.
func (a *realAgent) run(program string, args ...string) {
	c := a.c
	c.t.Helper()
	cmd := exec.Command(filepath.Join(c.reference, program), args...)
	cmd.SysProcAttr = attributes()
	if err := cmd.Start(); err != nil {
		c.t.Fatalf("start the agent: %v", err)
	}
	c.t.Cleanup(func() {
		if err := cmd.Process.Signal(syscall.SIGTERM); err != nil && !errors.Is(err, os.ErrProcessDone) {
			c.t.Error(err)
		}
		if err := cmd.Wait(); err != nil {
			c.t.Errorf("the agent ended: %v", err)
		}
		if c.t.Failed() {
			c.t.Log("--- agent:\n" + lastLines(filepath.Join(a.home, "logs/ossec.log"), 40))
		}
	})
}

// read returns a file of the agent, or "" if it isn't there.
func (a *realAgent) read(path string) string {
	content, _ := os.ReadFile(filepath.Join(a.home, path))
	return string(content)
}

// starts counts how often the agent has started.
func (a *realAgent) starts() int {
	return strings.Count(a.read("logs/ossec.log"), "wazuh-logcollector: INFO: Started (pid")
}

// A 4.14 agent logs these lines at the start and the end of a reload, in which it restarts
// all daemons except wazuh-agentd to apply new files. It drops commands that arrive between
// the two lines.
const (
	agentReloads  = "Agent is reloading"
	agentReloaded = "Buffer agent.conf updated"
)

// settle waits until the agent has started the given number of times, has its group's files
// and is connected to the given node. The master's database must show that state too.
func (a *realAgent) settle(starts int, group string, at *node) {
	a.c.t.Helper()
	check.Within(a.c.t, agentTimeout, func() string {
		want := a.c.master.read(shared + group + "/merged.mg")
		row := a.c.master.exec("global get-agent-info 1")
		switch log := a.read("logs/ossec.log"); {
		case strings.Count(log, agentReloaded) < strings.Count(log, agentReloads):
			return "the agent is reloading"
		case a.starts() < starts:
			return fmt.Sprintf("the agent has started %d times, not %d", a.starts(), starts)
		case a.read("etc/shared/merged.mg") != want:
			return "the agent doesn't have the files of " + group
		case !strings.Contains(row, `"node_name":"`+at.name+`"`) || !strings.Contains(row, `"connection_status":"active"`):
			return "the master doesn't know that the agent is at " + at.name + ": " + row
		case !strings.Contains(row, fmt.Sprintf(`"merged_sum":"%x"`, md5.Sum([]byte(want)))) || !strings.Contains(row, `"group_config_status":"synced"`):
			return "the master doesn't know that the agent has its files: " + row
		}
		return ""
	})
}

// failLogin writes a failed login to the agent's log and waits for its alert at a node.
func (a *realAgent) failLogin(user string, at *node) {
	a.c.t.Helper()
	f, err := os.OpenFile(a.log, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		a.c.t.Fatal(err)
	}
	_, err = fmt.Fprintf(f, "Dec 23 12:50:00 web sshd[7]: Failed password for invalid user %s from 10.9.8.7 port 4022 ssh2\n", user)
	if err := errors.Join(err, f.Close()); err != nil {
		a.c.t.Fatal(err)
	}
	check.Within(a.c.t, agentTimeout, func() string {
		for line := range strings.Lines(at.read("logs/alerts/alerts.json")) {
			if strings.Contains(line, `"srcuser":"`+user+`"`) && strings.Contains(line, `"id":"5710"`) {
				return ""
			}
		}
		return "no alert about " + user + " at " + at.name
	})
}

// startListeners runs the reference's program "listener" or "remoted" beside each Wazuh node.
// It also inserts the groups into those nodes' databases, which Wazuh's database module
// would normally do.
func (c *cluster) startListeners(program string, groups ...string) {
	c.t.Helper()
	for _, n := range c.nodes() {
		if n.impl == ours {
			continue
		}
		for _, group := range groups {
			n.exec("global insert-agent-group " + group)
		}
		n.agentPort = freeport.New(c.t)
		n.stopListener = n.startDaemon(program, strconv.Itoa(n.agentPort))
		n.waitForPort(n.agentPort)
	}
}

// insertFirstAgent waits until each Wazuh worker has the first agent's key and then
// inserts the agent's database row, which Wazuh's database module would normally do.
func (c *cluster) insertFirstAgent() {
	c.t.Helper()
	for _, w := range c.workers {
		if w.followsFiles() {
			continue
		}
		var fields []string
		check.Within(c.t, agentTimeout, func() string {
			if fields = strings.Fields(w.read(keysFile)); len(fields) != 4 {
				return w.String() + " doesn't have the agent's key"
			}
			return ""
		})
		w.exec("global insert-agent " + text(map[string]any{
			"id": 1, "name": fields[1], "register_ip": fields[2], "internal_key": fields[3], "date_add": 0,
		}))
	}
}

// agentTimeout is long enough for an agent to restart or fail over to the next node.
const agentTimeout = 2 * time.Minute

// agentWarnings returns the log lines to expect in a cluster with a real agent.
func agentWarnings() []explanation {
	return []explanation{
		{"our", `WARNING: \[[^\]]+\] \[Enrolment\] (Refused a request for a new agent\.|Refused to register )`, "an agent without a node asks for a new key"},
		{theirs.node(), `Can't open SQLite database 'var/db/mitre\.db'`, "the test home has no MITRE database"},
	}
}

// A Wazuh agent enrols, gets its files, sends events, follows a change of its group,
// restarts on command and moves to another node when its own is killed.
func TestRealAgent(t *testing.T) {
	each(t, testRealAgent, realAgentPlans()...)
}

func TestReleases_RealAgent(t *testing.T) {
	plans := realAgentPlans()
	for i := range plans {
		plans[i] = plans[i].of("4.14")
	}
	each(t, testRealAgent, plans...)
}

func testRealAgent(t *testing.T, p plan) {
	c := newCluster(t, p)
	if !c.offers("agent") {
		need.Reference.Skip(t, "the reference has no agent")
	}
	if (p.master == theirs || slices.Contains(p.workers, theirs)) && (!c.offers("authd") || !c.offers("listener")) {
		need.Reference.Skip(t, "the reference has no authd or no listener")
	}
	c.explain(agentWarnings()...)
	c.presentRelease()
	c.master.write(shared+"web/agent.conf", "<agent_config>\n<labels><label key=\"site\">web</label></labels>\n</agent_config>\n")
	c.start()
	c.waitInStep()
	c.startEnrolment()
	c.startListeners("listener", "default", "web")
	w1, w2 := c.workers[0], c.workers[1]

	a := c.startAgent("real", w1, w2)
	c.insertFirstAgent()
	a.settle(2, "default", w1) // the agent restarts when it receives new files
	a.failLogin("first", w1)

	c.master.exec(`global set-agent-groups {"mode":"override","sync_status":"syncreq","source":"remote","data":[{"id":1,"groups":["web"]}]}`)
	a.settle(3, "web", w1)
	a.failLogin("second", w1)

	restart := request{module: "wazuh.agent", function: "restart_agents", kind: distributed, args: map[string]any{"agent_list": []string{"001"}}, nodes: c.names()}
	// Ask a worker, because a Wazuh master can't forward a request from its local
	// socket to other nodes.
	if answer := w1.askByOurs("dapi", restart.json()); !strings.Contains(answer, `"total_affected_items":1`) && !strings.Contains(answer, `"total_affected_items": 1`) {
		t.Errorf("restart: %s", answer)
	}
	a.settle(4, "web", w1)
	a.failLogin("third", w1)

	c.explain(interrupted()...)
	w1.end(syscall.SIGKILL)
	if w1.impl == theirs {
		w1.stopListener()
	}
	a.settle(4, "web", w2)
	a.failLogin("fourth", w2)
	w1.start()
	c.verify()
}

func realAgentPlans() []plan {
	return []plan{
		{master: ours, workers: []impl{ours, ours}, enrols: true, listens: true},
		{master: ours, workers: []impl{theirs, ours}, enrols: true, listens: true},
		{master: theirs, workers: []impl{ours, theirs}, enrols: true, listens: true},
	}
}
