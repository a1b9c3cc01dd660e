//go:build interop

package interop

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/enrolport"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

// presentRelease configures a Testudo master to announce the plan's release. Without Wazuh
// nodes in the cluster, it couldn't detect that release itself.
func (c *cluster) presentRelease() {
	if m := c.master; m.impl == ours && c.plan.releases != nil && !m.isInstalled() {
		settings := regexp.MustCompile(`(?m)^version:.*\n`).ReplaceAllString(m.read(layout.Settings), "")
		m.write(layout.Settings, settings+"\nversion: "+m.version()+"\n")
	}
}

// newAgentCluster returns a cluster with ports for agents, or skips the test.
func newAgentCluster(t *testing.T, p plan) *cluster {
	t.Helper()
	p.enrols, p.listens = true, true
	c := newCluster(t, p)
	c.needEnrolment()
	if !c.offers("agent") || !c.offers("remoted") {
		need.Reference.Skip(t, "the reference has no agent or no remoted")
	}
	c.explain(agentWarnings()...)
	return c
}

// serveAgents starts the cluster, and wazuh-authd and wazuh-remoted beside its Wazuh nodes.
func (c *cluster) serveAgents() {
	c.t.Helper()
	c.start()
	c.waitInStep()
	c.startEnrolment()
	c.startListeners("remoted", "default", "web")
}

// call runs a function of wazuh.agent for agent 001 and returns the answer without spaces.
func (a *realAgent) call(at *node, function string, args map[string]any) string {
	args["agent_list"] = []string{"001"}
	r := request{module: "wazuh.agent", function: function, kind: distributed, args: args, nodes: a.c.names()}
	return strings.ReplaceAll(at.askByOurs("dapi", r.json()), " ", "")
}

// A 4.14 agent applies a changed agent.conf by reloading, and sends no start-up message.
// The master must still learn its new checksums and labels, and the agent must get each
// file only once.
func TestReleases_NewestAgentReload(t *testing.T) {
	each(t, func(t *testing.T, p plan) {
		c := newAgentCluster(t, p)
		c.presentRelease()
		c.serveAgents()
		w := c.workers[0]
		a := c.startAgent("real", w)
		c.insertFirstAgent()
		a.settle(2, "default", w)

		c.master.write(shared+"default/agent.conf", "<agent_config>\n<labels><label key=\"site\">reloaded</label></labels>\n</agent_config>\n")
		a.settle(3, "default", w)
		labelled := c.master
		if w.impl == theirs { // check the worker: a Wazuh worker may never report the labels (docs/reference/wazuh.md#limits-of-mixed-clusters)
			labelled = w
		}
		check.Within(t, waitTimeout, func() string {
			if labels := labelled.exec("global get-labels 1"); !strings.Contains(labels, "reloaded") {
				return labelled.String() + " has the labels " + labels
			}
			return ""
		})
		if w.impl == ours {
			const want = `"package_uninstallation":["no"]`
			if got := a.call(w, "get_agent_config", map[string]any{"component": "agent", "config": "anti_tampering"}); !strings.Contains(got, want) {
				t.Errorf("anti_tampering: got %s, want %s", got, want)
			}
		}
		log := a.read("logs/ossec.log")
		if reloads, connections := strings.Count(log, agentReloads), strings.Count(log, "Connected to the server"); reloads != 2 || connections != 1 {
			t.Errorf("the agent has reloaded %d times and connected %d times, want 2 and 1", reloads, connections)
		}
	}, plan{master: ours, workers: []impl{ours}}.of("4.14"), oursUnderTheirs.of("4.14"), theirsUnderOurs.of("4.14"))
}

// A node that announces 4.7.5 refuses a 4.14 agent and logs which setting to change. With
// that setting, it accepts the agent.
func TestReleases_NewestAgentRefused(t *testing.T) {
	each(t, func(t *testing.T, p plan) {
		c := newAgentCluster(t, p)
		m := c.master
		c.serveAgents()
		a := c.startAgent("real", m)
		refusal := `WARNING: .*Refused an agent of a later release .*allow_higher_versions.*'version: ` + m.version() + `'`
		m.waitFor(0, refusal)

		// Allow newer agents to enrol. The agent then gets a key, but is still refused when
		// it connects.
		m.end(syscall.SIGTERM)
		m.replace(config.ConfPath, "</auth>", "<agents><allow_higher_versions>yes</allow_higher_versions></agents></auth>")
		before := m.count(refusal)
		c.startMaster()
		m.waitFor(before, refusal)
		why := exec.Command(c.program, "ctl", "why", "--home", m.home)
		why.Args[0] = program
		if output, _ := why.CombinedOutput(); a.read(keysFile) == "" || !strings.Contains(string(output), "allow_higher_versions") {
			t.Errorf("the agent has no key, or 'ctl why' lacks the remedy:\n%s", output)
		}

		m.end(syscall.SIGTERM)
		c.presentRelease()
		c.startMaster()
		a.settle(2, "default", m)
		a.failLogin("admitted", m)
	}, plan{master: ours}.of("4.14"))
}

// systemDescriptions returns operating system descriptions in the formats that agents up to
// 4.14 send.
func systemDescriptions() []string {
	return []string{
		"Microsoft Windows 11 Pro [Ver: 10.0.26100.4652]",
		"Microsoft Windows 11 Enterprise [Ver: 10.0.26100.4652] |DESKTOP-7 |x86_64",
		"Microsoft Windows Server 2025 Datacenter: Azure Edition [Ver: 10.0.26100] |SRV |aarch64",
		"Microsoft Windows 7 Professional Service Pack 1 [Ver: 6.1.7601] |OLD | i686 ",
		"Microsoft Windows [Ver: unknown] |unknown |",
		"Microsoft Windows 11 " + strings.Repeat("für Workstations ", 20) + "[Ver: 10.0.22631.4037] |" + strings.Repeat("H", 63) + " |x86_64",
		"Linux |sles |6.4.0 |#1 SMP |x86_64 [SLES|sles: 15-SP7]",
		"Linux |noble |6.8.0 |#45-Ubuntu SMP |aarch64 [Ubuntu|ubuntu: 24.04.1 LTS (Noble Numbat)]",
		"Linux |power |5.14.0 |#1 SMP |ppc64le [Red Hat Enterprise Linux|rhel: 9.4]",
		"Linux |rolling |6.9.1 |#1 SMP |x86_64 [Arch Linux|arch: ]",
		"Linux |plain |6.1.0 |#1 SMP |x86_64",
		"Darwin |mac |24.1.0 |Darwin Kernel Version 24.1.0: root:xnu/RELEASE_ARM64_T6000 |arm64 [macOS|darwin: 15.1 (Sequoia)]",
		"SunOS |sun |5.11 |11.4 |i86pc [SunOS|sunos: 11.4]",
	}
}

// Testudo and wazuh-remoted store the same columns for the same keep-alives.
func TestReleases_NewestAgentSystems(t *testing.T) {
	each(t, func(t *testing.T, p plan) {
		stored := map[impl][]row{}
		for _, p.master = range []impl{ours, theirs} {
			c := newAgentCluster(t, p)
			c.presentRelease()
			c.serveAgents()
			stored[p.master] = c.master.storedSystems(systemDescriptions())
		}
		if diff := cmp.Diff(stored[theirs], stored[ours]); diff != "" {
			t.Errorf("(-Wazuh +Testudo):\n%s", diff)
		}
	}, plan{master: theirs}.of("4.14"))
}

// storedSystems connects an agent of each system to the master n, and returns their rows.
func (n *node) storedSystems(systems []string) (rows []row) {
	t := n.cluster.t
	ctx, stop := context.WithCancel(t.Context())
	var agents sync.WaitGroup
	defer agents.Wait()
	defer stop()
	for i, system := range systems {
		key, err := enrolport.Enrol(ctx, enrolport.ClientConfig{Address: n.enrolAddress(), Request: enrolment.Request{Name: fmt.Sprint("system-", i)}})
		if err != nil {
			t.Fatal(err)
		}
		a, err := fakeagent.New(fakeagent.Config{
			Key: key, Servers: []fakeagent.Server{{Address: "127.0.0.1:" + strconv.Itoa(n.agentPort)}}, Version: "v" + n.version(), System: system,
			NotifyTime: time.Second, RetryInterval: time.Second,
		})
		if err != nil {
			t.Fatal(err)
		}
		agents.Go(func() { a.Run(ctx) })
	}
	n.touchKeys(len(systems))
	check.Within(t, agentTimeout, func() string {
		var err error
		rows, err = n.rows("SELECT id, version, os_name, os_version, os_major, os_minor, os_build, os_codename, os_platform, os_uname, os_arch " +
			"FROM agent WHERE id > 0 AND connection_status = 'active' ORDER BY 1")
		if err != nil || len(rows) != len(systems) {
			return fmt.Sprintf("%s has %d active agents, %v", n, len(rows), err)
		}
		return ""
	})
	return rows
}

// touchKeys waits until client.keys has count keys, and advances its time. wazuh-remoted compares
// whole seconds, so it can miss the last of several quick enrolments.
func (n *node) touchKeys(count int) {
	t := n.cluster.t
	check.Within(t, agentTimeout, func() string {
		if found := strings.Count(n.read(keysFile), "\n"); found < count {
			return fmt.Sprintf("%s has %d keys", n, found)
		}
		return ""
	})
	later := time.Now().Add(time.Second)
	check.Must(t, os.Chtimes(filepath.Join(n.home, keysFile), later, later))
}
