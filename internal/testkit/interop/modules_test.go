//go:build interop

package interop

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

// inventoryRules raises an alert for the process of [host.startProcess].
const inventoryRules = `<group name="interop,">
  <rule id="100100" level="5">
    <if_sid>221</if_sid>
    <field name="operation_type">INSERTED</field>
    <field name="process.name">^sleep$</field>
    <field name="process.args">^3600$</field>
    <description>Process $(process.pid) started: $(process.cmd) $(process.args)</description>
  </rule>
</group>
`

// useRulesetOf gives a Testudo node the decoders, rules, lists and alert levels of a Wazuh node.
func (n *node) useRulesetOf(from *node) {
	n.cluster.t.Helper()
	for _, dir := range []string{"ruleset/decoders", "ruleset/rules", "etc/rules", "etc/decoders", "etc/lists"} {
		n.remove(dir)
		if err := os.CopyFS(filepath.Join(n.home, dir), os.DirFS(filepath.Join(from.home, dir))); err != nil {
			n.cluster.t.Fatal(err)
		}
	}
	const conf = "etc/ossec.conf"
	for _, name := range []string{"ruleset", "alerts"} {
		section := regexp.MustCompile(`(?s)<` + name + `>.*</` + name + `>`)
		if old, by := section.FindString(n.read(conf)), section.FindString(from.read(conf)); old != by {
			n.replace(conf, old, by)
		}
	}
}

// Two Wazuh agents with the same name inspect the same host. One reports to Wazuh's
// daemons and the other to a Testudo node. Both managers store the same rows and raise
// the same alerts.
func TestModules(t *testing.T) {
	need.Reference.Require(t)
	t.Parallel()
	wazuh, testudo := newManager(t, theirs), newManager(t, ours)
	testudo.master.useRulesetOf(wazuh.master)
	h := testudo.newHost(20)
	managers := []*node{wazuh.master, testudo.master}
	agents := map[*node]*realAgent{}
	for _, c := range []*cluster{wazuh, testudo} {
		c.master.publish("etc/rules/interop.xml", inventoryRules)
		c.startManager()
		agents[c.master] = testudo.startModules(string(c.master.impl), h, c.master.agentPort)
	}
	for _, n := range managers {
		agents[n].waitFor(0, watching)
		agents[n].waitFor(0, rootcheckDone)
		agents[n].waitMirrored(n, resultsBefore)
	}

	h.change()
	pid, port := h.startProcess(), h.openPort()
	for _, n := range managers {
		n.waitAlerts(`"syscheck":{`, changedFiles)
	}
	// An agent reports changed lines only from a file's second change onwards.
	h.write("realtime/edited", "one\n2\n\"three\"\n")
	for _, n := range managers {
		n.waitAlerts(`"diff":`, 1)
		n.waitAlerts(`"id":"100100"`, 1)
		n.waitAlerts(`"location":"rootcheck"`, 2)
		n.waitAlerts(`"score":"100"`, 1)
		agents[n].waitMirrored(n, resultsAfter)
	}

	for _, s := range stableRows(pid, port) {
		check.Within(t, agentTimeout, slowly(func() string { return s.differ(wazuh.master, testudo.master) }))
	}
	want, got := wazuh.master.moduleAlerts(), testudo.master.moduleAlerts()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("alerts (-Wazuh +Testudo):\n%s", diff)
	}
	for _, part := range []string{
		`"mode":"realtime"`, `"mode":"scheduled"`, `"previous_result":"failed"`,
		"syscheck_new_entry", "syscheck_integrity_changed", "syscheck_deleted",
	} {
		if !strings.Contains(testudo.master.read(alertsFile), part) {
			t.Errorf("no alert contains %s", part)
		}
	}
	testudo.checkLogs()
}

// selection describes the rows and columns of a table that don't depend on when an agent
// scans.
type selection struct {
	from   string // a table, and perhaps a WHERE clause
	ignore string // space-separated columns with times, counters or random numbers
}

// stableRows selects rows from every table that the agent fills. For processes and ports it
// selects only the test's own, because the others come and go.
func stableRows(pid, port int) []selection {
	return []selection{
		{"fim_entry", "date"},
		{"pm_event", "date_first date_last"},
		{"sys_osinfo", "scan_time checksum"},
		{"sys_hwinfo", "scan_time cpu_mhz ram_free ram_usage checksum"},
		{"sys_programs", "scan_time"},
		{fmt.Sprintf("sys_processes WHERE pid = '%d'", pid), "scan_time"},
		{fmt.Sprintf("sys_ports WHERE local_port = %d", port), "scan_time"},
		{"sys_netiface", "scan_time tx_packets rx_packets tx_bytes rx_bytes checksum"},
		{"sys_netproto", ""},
		{"sys_netaddr", ""},
		{"sca_policy", ""},
		{"sca_scan_info", "id start_scan end_scan"},
		{"sca_check", "scan_id"},
		{"sca_check_rules", ""},
		{"sca_check_compliance", ""},
		{"scan_info", "first_start first_end start_scan end_scan fim_first_check fim_second_check fim_third_check"},
		{"sync_info WHERE component IN ('fim_file', 'syscollector-packages')", "last_attempt last_completion n_attempts n_completions"},
		{"metadata WHERE key = 'db_version'", ""},
	}
}

// read returns the selected rows of a node as sorted JSON texts.
func (s selection) read(n *node) ([]string, error) {
	rows, err := n.queryAgent("SELECT * FROM " + s.from)
	lines := make([]string, 0, len(rows))
	for _, r := range rows {
		for column := range strings.FieldsSeq(s.ignore) {
			delete(r, column)
		}
		lines = append(lines, text(r))
	}
	slices.Sort(lines)
	return lines, err
}

// differ describes how the selected rows differ between two nodes, or returns "".
func (s selection) differ(wazuh, testudo *node) string {
	want, err := s.read(wazuh)
	if err != nil || len(want) == 0 {
		return fmt.Sprintf("%s has no rows in %s: %v", wazuh, s.from, err)
	}
	got, err := s.read(testudo)
	if err != nil {
		return err.Error()
	}
	if diff := cmp.Diff(want, got); diff != "" {
		return s.from + " (-Wazuh +Testudo):\n" + short(diff)
	}
	return ""
}

const alertsFile = "logs/alerts/alerts.json"

// waitAlerts waits until a text occurs in the node's alerts at least count times.
func (n *node) waitAlerts(part string, count int) {
	n.cluster.t.Helper()
	check.Within(n.cluster.t, agentTimeout, func() string {
		if got := strings.Count(n.read(alertsFile), part); got < count {
			return fmt.Sprintf("%s has %d alerts with %s, want %d", n, got, part, count)
		}
		return ""
	})
}

// stablePart returns an alert without the parts that differ between any two managers.
func stablePart(alert string) string {
	// Drop the MITRE data. Without a MITRE database, Wazuh omits the techniques, whereas
	// Testudo has built-in names.
	alert = regexp.MustCompile(`,"mitre":\{[^}]*\}`).ReplaceAllString(alert, "")
	// Mask the decoder's name. In Wazuh, file events share one name, which the next event
	// may overwrite.
	alert = regexp.MustCompile(`"name":"syscheck_\w+"`).ReplaceAllString(alert, "_")
	// Only Testudo adds the time of a late line.
	alert = regexp.MustCompile(`,"event_timestamp":"[^"]*"|,"ingest":\{"local_time":"[^"]*"\}`).ReplaceAllString(alert, "")
	return variable.ReplaceAllString(alert, "_")
}

// variable matches the parts of an alert that differ from run to run.
var variable = regexp.MustCompile(`"timestamp":"[^"]*"|"id":"\d+\.\d+"|"firedtimes":\d+|"scan_id":"\d+"|\d{4}/\d\d/\d\d [\d:]{8}`)

// moduleAlerts returns the node's alerts about the agent, sorted and without their variable
// parts. Duplicate policy summaries are removed.
func (n *node) moduleAlerts() []string {
	var alerts []string
	for line := range strings.Lines(n.read(alertsFile)) {
		if !json.Valid([]byte(line)) {
			n.cluster.t.Errorf("%s wrote an alert that isn't JSON: %s", n, line)
		}
		if !strings.Contains(line, `"agent":{"id":"001"`) {
			continue
		}
		if strings.Contains(line, "/realtime/") { // ignore the mode: a scheduled scan may notice the change before real-time monitoring
			line = strings.ReplaceAll(line, "scheduled", "realtime")
		}
		alerts = append(alerts, stablePart(line))
	}
	slices.Sort(alerts)
	// Remove duplicate summaries. A manager requests the results of a first scan twice, and
	// each answer ends with a summary, but the second may not have arrived yet.
	return slices.CompactFunc(alerts, func(a, b string) bool {
		return a == b && strings.Contains(a, `"type":"summary"`)
	})
}
