//go:build interop

package interop

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

// moduleSettings is the ossec.conf of an agent with all modules that inspect its host.
// The agent connects only to 127.0.0.1, and scans only the files of a [host]. The limits
// in max_eps make a first synchronisation last several seconds.
const moduleSettings = `<ossec_config>
  <client>
    <server>
      <address>127.0.0.1</address><port>PORT</port><protocol>tcp</protocol>
      <retry_interval>1</retry_interval>
    </server>
    <notify_time>2</notify_time>
    <auto_restart>no</auto_restart>
    <enrollment><enabled>no</enabled></enrollment>
  </client>
  <localfile><log_format>syslog</log_format><location>LOG</location></localfile>
  <syscheck>
    <disabled>no</disabled>
    <frequency>5</frequency>
    <directories realtime="yes" report_changes="yes" tags="live,test">HOST/realtime</directories>
    <directories>HOST/scheduled</directories>
    <skip_dev>no</skip_dev> <!-- the agent takes a tmpfs for /dev -->
    <process_priority>0</process_priority>
    <database>disk</database>
    <synchronization>
      <interval>4</interval><max_interval>4</max_interval>
      <response_timeout>2</response_timeout><max_eps>100</max_eps>
    </synchronization>
  </syscheck>
  <rootcheck>
    <disabled>no</disabled>
    <rootkit_files>HOST/files.txt</rootkit_files>
    <rootkit_trojans>HOST/trojans.txt</rootkit_trojans>
    <check_files>yes</check_files><check_trojans>yes</check_trojans>
    <check_dev>no</check_dev><check_sys>no</check_sys><check_pids>no</check_pids>
    <check_ports>no</check_ports><check_if>no</check_if><check_unixaudit>no</check_unixaudit>
  </rootcheck>
  <wodle name="syscollector">
    <interval>15s</interval>
    <ports all="no">yes</ports>
    <synchronization><max_eps>200</max_eps></synchronization>
  </wodle>
  <sca>
    <enabled>yes</enabled>
    <scan_on_start>yes</scan_on_start>
    <interval>10s</interval>
    <policies><policy>HOST/policy.yml</policy></policies>
  </sca>
  <agent-upgrade><enabled>no</enabled></agent-upgrade>
  <active-response><disabled>no</disabled></active-response>
</ossec_config>
`

// moduleAgentKeys is the client.keys of the agent with moduleSettings, and of its managers.
func moduleAgentKeys() string { return "001 real any " + agentKey(1) + "\n" }

// newManager installs a cluster that has the key of agent 001, without starting it. It
// skips the test if the reference directory has no Wazuh agent with modules.
func newManager(t *testing.T, master impl, workers ...impl) *cluster {
	t.Helper()
	c := newCluster(t, plan{master: master, workers: workers, listens: true})
	if !c.offers("modules") || master == theirs && !c.offers("listener") {
		need.Reference.Skip(t, `the reference has no "modules" or no "listener"`)
	}
	c.master.publish(keysFile, moduleAgentKeys())
	if master == theirs {
		c.master.publish("etc/local_internal_options.conf", "auth.open_enrolment=1\n"+singleThreads)
	}
	return c
}

// singleThreads makes Wazuh's daemons handle an agent's messages in the order of their arrival.
const singleThreads = `remoted.worker_pool=1
analysisd.syscheck_threads=1
analysisd.syscollector_threads=1
analysisd.rootcheck_threads=1
analysisd.sca_threads=1
analysisd.dbsync_threads=1
`

// publish writes a file that Wazuh's daemons can read after they drop their privileges.
// An existing file keeps its owner and mode.
func (n *node) publish(path, content string) {
	n.cluster.t.Helper()
	if err := os.WriteFile(filepath.Join(n.home, path), []byte(content), 0o644); err != nil {
		n.cluster.t.Fatal(err)
	}
}

// startManager starts a cluster of Testudo nodes, or Wazuh's database, analysis and
// listener daemons. It waits until the agent can connect to every node.
func (c *cluster) startManager() {
	c.t.Helper()
	if m := c.master; m.impl == theirs {
		m.database = m.runRealDatabase()
		m.exec("global insert-agent " + text(map[string]any{
			"id": 1, "name": "real", "register_ip": "any", "internal_key": agentKey(1), "date_add": 0,
		}))
		// Wazuh caches labels for 10 s, and may read them before it has stored the first keep-alive.
		m.exec(`global sql INSERT INTO labels VALUES (1, '#"_agent_ip"', '127.0.0.1')`)
		c.startListeners("listener", "default")
		return
	}
	c.start()
	c.waitEqual()
	for _, n := range c.nodes() {
		n.waitForPort(n.agentPort)
	}
}

// startModules starts a Wazuh agent that inspects h and connects to a loopback port. Its
// home is the subdirectory "name" of the cluster's directory. changes holds pairs of a text in
// moduleSettings and its replacement.
func (c *cluster) startModules(name string, h *host, port int, changes ...string) *realAgent {
	c.t.Helper()
	a := c.newAgent(name)
	settings := strings.NewReplacer("HOST", h.dir, "LOG", a.log, "PORT", strconv.Itoa(port)).Replace(moduleSettings)
	a.write("etc/ossec.conf", strings.NewReplacer(changes...).Replace(settings), 0o640)
	a.write("etc/local_internal_options.conf", "wazuh_modules.task_nice=0\n", 0o640) // otherwise a busy machine starves the scans
	a.write(keysFile, moduleAgentKeys(), 0o640)
	a.run("modules", a.home)
	return a
}

// write creates a file in the agent's home.
func (a *realAgent) write(path, content string, mode os.FileMode) {
	a.c.t.Helper()
	path = filepath.Join(a.home, path)
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		a.c.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), mode); err != nil {
		a.c.t.Fatal(err)
	}
}

// Lines in the agent's log.
const (
	watching         = "Real-time file integrity monitoring started"
	rootcheckDone    = "Ending rootcheck scan"
	filesScanned     = "File integrity monitoring scan ended"
	inventoryScanned = "syscollector: INFO: Evaluation finished"
	policyScanned    = "Security Configuration Assessment scan finished"
)

// count returns the number of times that text occurs in the agent's log.
func (a *realAgent) count(text string) int { return strings.Count(a.read("logs/ossec.log"), text) }

// waitFor waits until the agent has logged a text more than "before" times.
func (a *realAgent) waitFor(before int, text string) {
	a.c.t.Helper()
	check.Within(a.c.t, agentTimeout, func() string {
		if a.count(text) > before {
			return ""
		}
		return fmt.Sprintf("the agent doesn't log %q", text)
	})
}
