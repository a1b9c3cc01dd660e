//go:build interop

package interop

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
)

// A Wazuh worker keeps working while nodes join its master and begin an election, while both
// secrets are rotated, and under a joined master, which never had the key in its settings.
func TestBesideJoinedNodes(t *testing.T) {
	each(t, func(t *testing.T, p plan) {
		c := newCluster(t, p)
		founder, w := c.master, c.workers[0]
		c.start()
		token := founder.testudo("", "ctl", "invite", "--master-eligible", "--uses", "2")
		port := freeport.New(t)
		standbys := []*node{c.join("b", token, port), c.join("c", token, freeport.New(t))}
		founder.waitForVoters(3)
		founder.testudo("", "ctl", "rotate", "authority")
		founder.testudo("", "ctl", "rotate", "key")
		founder.write(shared+"default/before.txt", "before")
		c.waitEqual()

		w.stop()
		founder.stop()
		c.master = waitForMaster(standbys)
		w.replace("etc/ossec.conf", fmt.Sprintf("<port>%d<", c.port), fmt.Sprintf("<port>%d<", port))
		seen := w.count(connected)
		w.start()
		w.waitFor(seen, connected)
		c.master.write(shared+"default/after.txt", "after")
		check.Within(t, waitTimeout, func() string {
			if got := w.read(shared + "default/after.txt"); got != "after" {
				return got
			}
			return ""
		})
	}, theirsUnderOurs)
}

// join makes a node with a token, and starts it.
func (c *cluster) join(name, token string, port int) *node {
	n := &node{impl: ours, role: worker, name: name, home: filepath.Join(c.dir, name), cluster: c}
	c.made = append(c.made, n)
	n.testudo(token, "join", "--token-file", "-", "--name", name, "--listen", "127.0.0.1", "--port", fmt.Sprint(port),
		"--metrics", "off", "--enrol-port", "0", "--agent-port", "0", "--api-port", "0")
	n.start()
	return n
}

// testudo runs a command in the node's home, and returns its standard output.
func (n *node) testudo(input string, args ...string) string {
	t := n.cluster.t
	t.Helper()
	var problem strings.Builder
	cmd := exec.CommandContext(t.Context(), n.cluster.program, append(args, "--home", n.home)...)
	cmd.Args[0], cmd.Stdin, cmd.Stderr = program, strings.NewReader(input), &problem
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v on %s: %v: %s", args, n, err, &problem)
	}
	return string(out)
}
