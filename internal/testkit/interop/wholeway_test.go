//go:build interop

package interop

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/need"
)

// A Wazuh cluster follows docs/coming-from-wazuh.md to its end and back, one node at a time,
// while a real agent sends numbered lines to the worker.
func TestReleases_WholeWay(t *testing.T) {
	each(t, testWholeWay, plan{master: theirs, workers: []impl{theirs}}.of("4.14"))
}

func testWholeWay(t *testing.T, p plan) {
	c := newCluster(t, p)
	if !c.offers("modules") || !c.offers("listener") {
		need.Releases.Skip(t, `the reference lacks "modules" or "listener"`)
	}
	x := newLineTrial(c, true)
	m, w := c.master, c.workers[0]
	c.start()
	c.waitInStep()
	for _, n := range c.nodes() {
		n.exec("global insert-agent-group default")
		n.exec("global insert-agent " + text(map[string]any{
			"id": 1, "name": "real", "register_ip": "any", "internal_key": agentKey(1), "date_add": 0,
		}))
		n.chooseAgentPort()
		n.listenAsWazuh()
	}
	x.startSending(freeport.New(t), w.agentPort)
	x.awaitLines()

	for _, step := range []struct {
		name    string
		do      func()
		mayLose int
	}{
		{"move the worker", w.moveToTestudo, 5 * *lineRate}, // the lines in Wazuh's queues
		{"move the master", m.moveToTestudo, 0},
		{"remove Wazuh from the worker", w.removeWazuh, 0},
		{"remove Wazuh from the master", m.removeWazuh, 0},
		{"give the master back", m.returnToWazuh, 0},
		{"give the worker back", w.returnToWazuh, 0},
	} {
		before := x.missing()
		step.do()
		c.waitInStep()
		m.waitPresents(m.version())
		w.waitPresents(w.version())
		x.awaitLines()
		lost := x.missing() - before
		t.Logf("%s: %d lines lost", step.name, lost)
		if lost > step.mayLose {
			t.Errorf("%s: want at most %d lost lines", step.name, step.mayLose)
		}
	}
	if _, doubled := x.finish(); doubled > 0 {
		t.Error("want no doubled line")
	}
	x.agent.settle(1, "default", w)
}

// missing returns the number of lost lines up to the newest alert. It first waits for later
// lines, because Wazuh's threads can reorder alerts.
func (x *lineTrial) missing() (lost int) {
	last := x.newest
	x.awaitLines()
	for number := range last {
		if x.arrived[number] == 0 {
			lost++
		}
	}
	return lost
}

func (n *node) listenAsWazuh() {
	n.stopListener = n.startDaemon("listener", strconv.Itoa(n.agentPort))
	n.waitForPort(n.agentPort)
}

// moveToTestudo follows docs/coming-from-wazuh.md#move-a-manager.
func (n *node) moveToTestudo() {
	n.stopListener()
	n.stop()
	n.waitForDatabaseExit()
	n.impl = ours
	n.embedAll()
	n.start()
	n.waitForPort(n.agentPort)
}

// movedSuffix ends the path of a home that has left Wazuh's directory.
const movedSuffix = "-moved"

// removeWazuh follows docs/coming-from-wazuh.md#remove-wazuhs-manager. Wazuh's programs
// stay at the old path, for returnToWazuh.
func (n *node) removeWazuh() {
	n.stop()
	old := n.home
	n.home += movedSuffix
	check.Must(n.cluster.t, os.Rename(old, n.home))
	movePrograms(n.cluster.t, n.home, old)
	n.write("etc/cluster.json", string(n.cluster.clusterJSON()))
	n.start()
	n.waitForPort(n.agentPort)
}

// returnToWazuh follows docs/coming-from-wazuh.md#after-the-removal.
func (n *node) returnToWazuh() {
	t := n.cluster.t
	n.stop()
	moved := n.home
	n.home = strings.TrimSuffix(moved, movedSuffix)
	movePrograms(t, n.home, moved)
	check.Must(t, os.RemoveAll(n.home))
	check.Must(t, os.Rename(moved, n.home))
	n.impl = theirs
	n.fakePIDs(writeFakePID)
	n.start()
	n.listenAsWazuh()
}

// movePrograms moves the files that make a directory a Wazuh installation.
func movePrograms(t *testing.T, from, to string) {
	t.Helper()
	for _, pattern := range []string{"bin/*", "framework/wazuh", "VERSION.json"} {
		paths, _ := filepath.Glob(filepath.Join(from, pattern))
		for _, path := range paths {
			target := to + strings.TrimPrefix(path, from)
			check.Must(t, os.MkdirAll(filepath.Dir(target), 0o750))
			check.Must(t, os.Rename(path, target))
		}
	}
}
