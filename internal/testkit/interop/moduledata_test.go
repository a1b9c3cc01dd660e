//go:build interop

package interop

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/sqlfile"
)

// moduleCalls lists calls of the API functions for agents' data and MITRE. Each line has a
// function and its JSON arguments without the braces. The default agent is 003. Agent 004
// runs an old version on Windows, and agent 005 has never connected.
const moduleCalls = `
syscheck.files
syscheck.files "limit": 300, "offset": 2, "sort": {"fields": ["file"], "order": "desc"}
syscheck.files "summary": true, "limit": 3
syscheck.files "select": ["value.name", "perm"], "limit": 4
syscheck.files "select": ["uname"], "distinct": true
syscheck.files "filters": {"hash": "BB02"}
syscheck.files "filters": {"type": "registry_value", "value.name": "start", "arch": "[x64]"}
syscheck.files "q": "(size<100;size>4),file~$recycle", "sort": {"fields": [], "order": "desc"}
syscheck.files "q": "date>2023-11-14T22:15:00Z;date>30d"
syscheck.files "search": {"value": "BULK", "negation": true}
syscheck.files "offset": 9999
syscheck.files "select": ["nothing"]
syscheck.files "sort": {"fields": ["nothing"], "order": "asc"}
syscheck.files "q": "nothing=1"
syscheck.files "q": "date>soon"
syscheck.files "limit": 0
syscheck.files "limit": 100001
syscheck.files "agent_list": ["005"]
syscheck.last_scan
syscheck.last_scan "agent_list": ["005"]
syscheck.last_scan "agent_list": ["099"]
rootcheck.get_last_scan
rootcheck.get_last_scan "agent_list": ["099"]
rootcheck.get_rootcheck_agent "filters": {"status": "all"}
rootcheck.get_rootcheck_agent "filters": {"status": "solved"}, "select": ["log", "date_first"]
rootcheck.get_rootcheck_agent "filters": {"status": "outstanding", "pci_dss": "2.2.4"}
rootcheck.get_rootcheck_agent "filters": {"status": "all"}, "select": ["pci_dss"], "distinct": true
rootcheck.get_rootcheck_agent "filters": {"status": "all"}, "search": {"value": "ssh", "negation": false}
sca.get_sca_list
sca.get_sca_list "select": ["score"], "sort": {"fields": ["score"], "order": "asc"}, "q": "pass>0"
sca.get_sca_list "select": ["pass"], "distinct": true
sca.get_sca_list "filters": {"name": "web server"}
sca.get_sca_list "agent_list": ["099"]
sca.get_sca_checks "policy_id": "base"
sca.get_sca_checks "policy_id": "web"
sca.get_sca_checks "policy_id": "nothing"
sca.get_sca_checks "policy_id": "base", "filters": {"condition": "all", "result": "all"}
sca.get_sca_checks "policy_id": "base", "q": "compliance.key=pci_dss"
sca.get_sca_checks "policy_id": "base", "search": {"value": "auditd", "negation": false}
sca.get_sca_checks "policy_id": "base", "select": ["title", "rules.type"], "sort": {"fields": ["title"], "order": "asc"}, "limit": 2
sca.get_sca_checks "policy_id": "base", "select": ["compliance.value"]
sca.get_sca_checks "policy_id": "base", "select": ["compliance.key"], "distinct": true
sca.get_sca_checks "policy_id": "base", "select": ["nothing"]
ciscat.get_ciscat_results
ciscat.get_ciscat_results "agent_list": ["004", "003", "099"], "sort": {"fields": ["score"], "order": "asc"}, "select": ["score"]
syscollector.get_item_agent "agent_list": ["003", "004", "099"], "element_type": "os"
syscollector.get_item_agent "element_type": "hardware", "filters": {"cpu.mhz": "2400.5", "cpu.cores": 4}
syscollector.get_item_agent "element_type": "packages"
syscollector.get_item_agent "agent_list": ["003", "004"], "element_type": "packages", "sort": {"fields": ["size"], "order": "desc"}, "limit": 2
syscollector.get_item_agent "element_type": "packages", "select": ["vendor"], "distinct": true
syscollector.get_item_agent "element_type": "processes", "q": "nice<0"
syscollector.get_item_agent "element_type": "ports", "sort": {"fields": ["remote.port"], "order": "desc"}
syscollector.get_item_agent "element_type": "netiface"
syscollector.get_item_agent "element_type": "netproto"
syscollector.get_item_agent "element_type": "netaddr"
syscollector.get_item_agent "element_type": "hotfixes"
syscollector.get_item_agent "agent_list": ["005"], "element_type": "ports"
syscheck.clear "agent_list": ["003", "004", "005", "099"]
syscheck.files "agent_list": ["004"]
rootcheck.clear "agent_list": ["004", "005", "099"]
rootcheck.get_rootcheck_agent "agent_list": ["004"], "filters": {"status": "all"}
mitre.mitre_metadata
mitre.mitre_tactics
mitre.mitre_mitigations
mitre.mitre_groups
mitre.mitre_software
mitre.mitre_references "sort_ascending": false, "filters": {}
mitre.mitre_references "filters": {"id": ["tech-1", "fix-1"]}, "select": ["url"]
mitre.mitre_techniques
mitre.mitre_techniques "sort_by": ["name"], "sort_ascending": false, "select": ["external_id", "tactics"], "offset": 1
mitre.mitre_techniques "search_text": "guess", "complementary_search": true
mitre.mitre_techniques "q": "external_id=T1110"
mitre.mitre_techniques "select": ["deprecated"], "distinct": true
mitre.mitre_techniques "select": ["nothing"]`

// logtestCalls is like moduleCalls, for the functions that use the logtest socket.
const logtestCalls = `
logtest.run_logtest "event": "a line", "log_format": "syslog", "location": "here"
logtest.end_logtest_session "token": "0a1b2c3d"
logtest.end_logtest_session`

// moduleRequest parses a line of moduleCalls.
func moduleRequest(t *testing.T, line, kind string) request {
	t.Helper()
	name, args, _ := strings.Cut(line, " ")
	module, function, _ := strings.Cut(name, ".")
	r := request{module: "wazuh." + module, function: function, kind: kind, args: map[string]any{}, complete: true}
	if module != "mitre" && module != "logtest" {
		r.args["agent_list"] = []string{"003"}
	}
	if err := json.Unmarshal([]byte("{"+args+"}"), &r.args); err != nil {
		t.Fatalf("%s: %v", line, err)
	}
	return r
}

// essence reduces an answer to the part that an API user sees: either the result without
// the metadata for merging answers, or the error's number and class.
func essence(t *testing.T, answer string) any {
	t.Helper()
	var v map[string]struct {
		Class  string         `json:"__class__"`
		Object map[string]any `json:"__object__"`
	}
	if err := json.Unmarshal([]byte(answerInOrder(answer)), &v); err != nil {
		t.Fatalf("%v: %s", err, answer)
	}
	if e, failed := v["__wazuh_exception__"]; failed {
		return fmt.Sprint(e.Class, " ", e.Object["code"])
	}
	object := v["__wazuh_result__"].Object
	delete(object, "sort_casting")
	delete(object, "sort_ascending")
	return object
}

// installModuleData gives each worker the same databases for agents 001 to 004 and MITRE.
func installModuleData(c *cluster) {
	t := c.t
	t.Helper()
	agentData := sqlfile.Agent(t, append(sqlfile.Read(t, "../../api/functions/moduleapi/testdata/agent.sql"),
		`WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 700)
		INSERT INTO fim_entry (full_path, file, type, date, mtime, sha256) SELECT i, '/bulk/' || i, 'file', 1, 1695000000 + i, hex(zeroblob(200)) FROM n`)...)
	path := filepath.Join(t.TempDir(), "mitre.db")
	sqlfile.Exec(t, path, sqlfile.Read(t, "../../api/functions/mitreapi/testdata/mitre.sql")...)
	mitre, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	files := map[string][]byte{"var/db/mitre.db": mitre}
	for id := 1; id <= 4; id++ {
		files[fmt.Sprintf("queue/db/%03d.db", id)] = agentData
	}
	for _, w := range c.workers {
		for name, content := range files {
			w.write(name, string(content))
			if err := os.Chmod(filepath.Join(w.home, name), 0o666); err != nil { // wazuh-db runs as another user
				t.Fatal(err)
			}
		}
	}
}

// Given the same database files, a Testudo worker and a Wazuh worker return the same
// answers. Both a Testudo and a Wazuh master can merge those answers.
func TestRequests_ModuleData(t *testing.T) {
	overWazuhDB := mixedUnder(ours)
	overWazuhDB.dbMode = external
	each(t, func(t *testing.T, p plan) {
		c := newCluster(t, p)
		c.explain(explanation{"", `ERROR: \[[^\]]+\] \[D API\] `, "the test sends invalid requests"})
		k := newAgentSet(c, 5)
		c.start()
		k.enrol()
		k.report(1, []int{1, 2})
		check.Within(t, waitTimeout, func() string {
			if rows, err := c.master.rows("SELECT id FROM agent WHERE node_name IN ('w1', 'w2') ORDER BY id"); len(rows) < 2 {
				return fmt.Sprint("the master knows the nodes of these agents: ", rows, err)
			}
			return ""
		})
		installModuleData(c)
		for _, n := range c.nodes() {
			n.fakeDaemons()
		}
		if c.offers("call") {
			checkMergedPackages(c)
		}
		for _, w := range c.workers {
			old := k.data(4, 1)
			old["version"], old["os_name"] = "Wazuh v3.11.4", "Microsoft Windows 10"
			w.execAll([]string{"global update-agent-data " + text(k.data(3, 1)), "global update-agent-data " + text(old)})
		}
		calls := moduleCalls
		if p.dbMode == external { // only then can the test fake the logtest socket; otherwise the Testudo worker owns it
			calls += logtestCalls
			for _, w := range c.workers {
				w.serveDaemon("queue/sockets/logtest", `{"error":0,"data":{"token":"0a1b2c3d","output":{"timestamp":"2024-03-01T00:30:00.120+0100"},"codemsg":0}}`)
			}
		}
		for line := range strings.Lines(strings.TrimSpace(calls)) {
			r := moduleRequest(t, strings.TrimSpace(line), anyNode)
			got := essence(t, c.master.askByOurs("dapi_fwd", c.workers[0].name+" "+r.json()))
			want := essence(t, c.master.askByOurs("dapi_fwd", c.workers[1].name+" "+r.json()))
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("%s (-theirs +ours):\n%.3000s", r, diff)
			}
			t.Logf("%s: %.150s", r, text(want))
		}
		c.verify()
	}, inInstallations(theirs), overWazuhDB)
}

// checkMergedPackages asks the master for the packages of agent 001, which is on the
// Wazuh worker, and of agent 002, which is on the Testudo worker.
func checkMergedPackages(c *cluster) {
	t := c.t
	t.Helper()
	r := moduleRequest(t, `syscollector.get_item_agent "agent_list": ["001", "002"], "element_type": "packages", `+
		`"select": ["size"], "sort": {"fields": ["size"], "order": "desc"}`, distributed)
	r.nodes = c.names()
	answer := c.master.call(r.json())
	merged, _ := essence(t, answer).(map[string]any)
	items, _ := merged["affected_items"].([]any)
	sizes := ""
	for _, item := range items {
		sizes += fmt.Sprint(item.(map[string]any)["size"], " ")
	}
	if sizes != "10000 10000 7164 7164 500 500 " || merged["total_affected_items"] != 6.0 {
		t.Errorf("merged answer: %s", answer)
	}
}
