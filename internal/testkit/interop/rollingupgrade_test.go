//go:build interop

package interop

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/need"
)

// An elected cluster of the release before is upgraded node by node, while a real agent of 4.14 with
// the settings of "agents setup" sends numbered lines. None is lost or doubled.
func TestLostLines_UpgradeFromPreviousRelease(t *testing.T) {
	previous := need.PreviousRelease.Require(t)
	c := newCluster(t, plan{master: ours, enrols: true, listens: true}.of("4.14"))
	if !c.offers("modules") {
		need.Releases.Skip(t, `4.14 has no "modules"`)
	}
	current := c.program
	c.program = previous
	check.Must(t, os.RemoveAll(c.master.home))
	c.master.install("", "init", c.port)
	check.Must(t, os.WriteFile(filepath.Join(c.master.home, "etc/local_internal_options.conf"), []byte("auth.open_enrolment=1\n"), 0o640))
	x := newLineTrial(c, true)
	c.startMaster()
	token := c.master.testudo("", "ctl", "invite", "--master-eligible", "--uses", "2")
	for _, name := range []string{"w1", "w2"} {
		n := &node{impl: ours, role: worker, name: name, home: filepath.Join(c.dir, name), cluster: c}
		c.made = append(c.made, n)
		c.workers = append(c.workers, n)
		n.install(token, "join", freeport.New(t), "--token-file", "-")
		n.start()
	}
	c.master.waitForVoters(3)
	c.waitEqual()
	x.startSending(c.master.enrolPort, c.workers[0].agentPort, c.workers[1].agentPort, c.master.agentPort)
	check.Within(t, agentTimeout, func() string {
		if x.agent.read(shared+"merged.mg") != c.master.read(shared+"default/merged.mg") {
			return "the agent lacks its group's files"
		}
		return ""
	})

	c.program = current
	for _, n := range []*node{c.workers[0], c.workers[1], c.master} {
		x.awaitLines()
		n.stop()
		n.start()
		n.waitForVoters(3)
		n.testudo("", "status", "--wait", waitTimeout.String())
	}
	// Other shared files would restart the agent, which then skips some lines.
	want := x.agent.read(shared + "merged.mg")
	for _, n := range c.nodes() {
		if got := n.read(shared + "default/merged.mg"); got != want {
			t.Errorf("%s has these files for the agent:\n%s\nwant:\n%s", n, got, want)
		}
	}
	if lost, doubled := x.finish(); lost > 0 || doubled > 0 {
		t.Error("want no lost and no doubled line")
	}
}

// install creates the node's home with the verb "init" or "join" of the cluster's program.
func (n *node) install(input, verb string, port int, flags ...string) {
	t := n.cluster.t
	n.enrolPort = freeport.New(t)
	n.agentPort = freeport.New(t)
	args := []string{
		verb, "--name", n.name, "--listen", "127.0.0.1", "--port", fmt.Sprint(port), "--enrol-port", fmt.Sprint(n.enrolPort),
		"--agent-port", fmt.Sprint(n.agentPort), "--api-port", "0", "--metrics", "off", "--no-local-logs",
	}
	n.testudo(input, append(args, flags...)...)
}
