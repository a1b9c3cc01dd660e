//go:build interop

package interop

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

// An agent moves from a Testudo worker to a Wazuh node and back. Each answer is right, or has a
// warning. The worker then restarts without its master, and still analyses events.
func TestReleases_AgentVisitsWazuh(t *testing.T) {
	each(t, testAgentVisitsWazuh, oursUnderTheirs.of("4.14"), mixedUnder(ours).of("4.14"))
}

func testAgentVisitsWazuh(t *testing.T, p plan) {
	p.listens = true
	c := newCluster(t, p)
	if !c.offers("modules") || !c.offers("listener") || !c.offers("call") {
		need.Releases.Skip(t, `the reference lacks "modules", "listener" or "call"`)
	}
	w, wazuh := c.workers[0], c.master
	if p.master == ours {
		wazuh = c.workers[1]
	}
	c.presentRelease()
	c.master.publish(keysFile, moduleAgentKeys())
	c.start()
	c.waitInStep()
	wazuh.exec("global insert-agent " + text(map[string]any{
		"id": 1, "name": "real", "register_ip": "any", "internal_key": agentKey(1), "date_add": 0,
	}))
	c.startListeners("listener", "default")

	h, link := c.newHost(3), newRelay(t, w)
	a := c.startModules("agent", h, link.port, ">15s<", ">1h<", ">10s<", ">12h<", "interval>4<", "interval>1h<")
	w.waitFileList("realtime/deleted", "incomplete")
	a.waitFor(0, watching)

	link.moveTo(wazuh)
	w.waitFileList("doesn't know the age", "realtime/edited")
	check.Must(t, os.Remove(h.path("realtime/deleted")))
	h.write("realtime/added", "new\n")
	w.waitFileList("realtime/added")

	link.moveTo(w)
	w.waitFileList("realtime/added", "realtime/deleted", "incomplete")
	findings := moduleRequest(t, `rootcheck.get_rootcheck_agent "agent_list": ["001"], "filters": {"status": "all"}`, distributed)
	if answer := normalise(wazuh.call(findings.json())); !strings.Contains(answer, `"code":2090`) {
		t.Errorf("Wazuh's API doesn't say that findings may be missing: %s", answer)
	}

	w.stop()
	c.master.stop()
	w.start()
	w.waitFor(0, "works with its last rules")
	a.failLogin("alone", w)
}

// waitFileList waits until the output of "agents data 001 files" has want, and none of unwanted.
func (n *node) waitFileList(want string, unwanted ...string) {
	t := n.cluster.t
	t.Helper()
	check.Within(t, agentTimeout, slowly(func() string {
		cmd := exec.CommandContext(t.Context(), n.cluster.program, "agents", "data", "001", "files", "--fields", "file", "--home", n.home)
		cmd.Args[0] = program
		output, err := cmd.CombinedOutput()
		got := string(output)
		if err != nil || !strings.Contains(got, want) {
			return "no successful answer with " + want + ": " + got
		}
		for _, part := range unwanted {
			if strings.Contains(got, part) {
				return "the answer has " + part + ": " + got
			}
		}
		return ""
	}))
}
