package node

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"testudo/internal/analysis/alerts/mitre"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/alertfile"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
)

// A rule and a list uploaded through a worker are written on the master and then
// synchronised to the worker.
func TestRuleset_UploadedOnAWorker(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	m, w := homeOf(t, "m", config.Master, port), homeOf(t, "w1", config.Worker, port)
	const conf = "<ossec_config><ruleset><rule_dir>etc/rules</rule_dir></ruleset></ossec_config>"
	for _, dir := range []string{"etc/rules", "etc/decoders", "etc/lists"} {
		for _, c := range []*config.Config{m, w} {
			if err := os.MkdirAll(filepath.Join(c.Home, dir), 0o770); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := os.WriteFile(filepath.Join(m.Home, config.ConfPath), []byte(conf), 0o600); err != nil {
		t.Fatal(err)
	}
	run(t, m)
	run(t, w)
	ask := localClient(t, w)
	must := func(module, function, args, part string) {
		t.Helper()
		answer, err := ask("dapi", fmt.Sprintf(`{"f": {"__callable__": {"__name__": %q, "__module__": %q, "__qualname__": %[1]q, "__type__": "function"}},`+
			` "f_kwargs": %[3]s, "request_type": "local_master"}`, function, module, args))
		if err != nil || !strings.Contains(answer, part) {
			t.Fatalf("%s: %s, %v", function, answer, err)
		}
	}
	check.Eventually(t, "the worker has a master", func() bool {
		_, err := ask("get_nodes", `{}`)
		return err == nil
	})
	must("wazuh.rule", "upload_rule_file", `{"filename": "new.xml", "content": "<group name='n'><rule id='9' level='3'/></group>"}`, `"etc/rules/new.xml"`)
	must("wazuh.cdb_list", "upload_list_file", `{"filename": "new", "content": "k:v\n"}`, `"etc/lists/new"`)
	must("wazuh.rule", "get_rules", `{"level": "3"}`, `"id": 9`)
	must("wazuh.rule", "upload_rule_file", `{"filename": "new.xml", "content": "<group>", "overwrite": true}`, `"code": 1113`)
	check.Eventually(t, "the worker has both files", func() bool {
		rule, err := os.ReadFile(filepath.Join(w.Home, "etc/rules/new.xml"))
		list, errList := os.ReadFile(filepath.Join(w.Home, "etc/lists/new"))
		return err == nil && errList == nil && strings.Contains(string(rule), "id='9'") && string(list) == "k:v\n"
	})
	must("wazuh.rule", "delete_rule_file", `{"filename": "new.xml"}`, `"etc/rules/new.xml"`)
	check.Eventually(t, "the rule is gone from the worker", func() bool {
		_, err := os.Stat(filepath.Join(w.Home, "etc/rules/new.xml"))
		return os.IsNotExist(err)
	})
}

// A rule saved on the master raises alerts on the worker. A broken rule file leaves the
// worker's ruleset unchanged.
func TestRuleset_ChangedOnTheMaster(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	m, w := homeOf(t, "m", config.Master, port), homeOf(t, "w1", config.Worker, port)
	write := func(c *config.Config, name, text string) {
		t.Helper()
		path := filepath.Join(c.Home, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o770), os.WriteFile(path, []byte(text), 0o660)); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []*config.Config{m, w} {
		c.Analysis.Ruleset.RuleDirs = []config.RulesetDir{{Path: "ruleset/rules"}, {Path: "etc/rules"}}
		write(c, "ruleset/decoders/0001.xml", `<decoder name="app"><program_name>^app$</program_name></decoder><decoder name="plain"><prematch>^plain</prematch></decoder>`)
		write(c, "ruleset/rules/0001.xml", `<group name="syslog,"><rule id="1" level="0" noalert="1"><category>syslog</category><description>All log lines.</description></rule></group>`)
		for _, dir := range []string{"queue/sockets", "logs/alerts", "etc/rules", "var/run"} {
			if err := os.MkdirAll(filepath.Join(c.Home, dir), 0o770); err != nil {
				t.Fatal(err)
			}
		}
	}
	write(m, "etc/shared/default/agent.conf", "<agent_config/>")
	master, worker := run(t, m), run(t, w)
	// alerts sends an event and returns the alerts so far.
	alerts := func() string {
		if err := worker.analysis.events.Submit(t.Context(), []byte("1:[001] (web-01) any->/x:Dec 18 21:00:00 h app: hello")); err != nil {
			t.Fatal(err)
		}
		text, err := alertfile.Read(w.Home, "logs/alerts/alerts.json")
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			t.Fatal(err)
		}
		return string(text)
	}
	const rule = `<group name="local,"><rule id="100100" level="5"><decoded_as>app</decoded_as><description>%s</description></rule></group>`
	write(m, "etc/rules/local_rules.xml", fmt.Sprintf(rule, "Saved once"))
	check.Eventually(t, "the rule is in force on the worker", func() bool { return strings.Contains(alerts(), "Saved once") })
	write(m, "etc/rules/local_rules.xml", "<group name='local,'>\n<rule id='x'")
	write(m, "etc/shared/default/agent.conf", "<agent_config>broken")
	write(m, "etc/shared/default/later", "travels")
	check.Eventually(t, "the master names the broken files", func() bool {
		conditions := fmt.Sprint(master.health.All())
		return strings.Contains(fmt.Sprint(metricValues(master)), `ruleset_error_info{file="etc/rules/local_rules.xml",line="2",reason="`) &&
			strings.Contains(conditions, "etc/rules/local_rules.xml, line 2") && strings.Contains(conditions, "agent.conf, line 1")
	})
	check.Eventually(t, "the worker has the good files only", func() bool {
		rules, _ := os.ReadFile(filepath.Join(w.Home, "etc/rules/local_rules.xml"))
		merged, _ := os.ReadFile(filepath.Join(w.Home, "etc/shared/default/merged.mg"))
		return strings.Contains(string(rules), "Saved once") && strings.HasSuffix(string(merged), "<agent_config/>!7 later\ntravels")
	})
	write(m, "etc/rules/local_rules.xml", fmt.Sprintf(rule, "Mended"))
	check.Eventually(t, "the mended rule is in force on the worker", func() bool { return strings.Contains(alerts(), "Mended") })
	if !strings.Contains(alerts(), "Saved once") || metricValues(worker)["ruleset_broken"] != "0" || slices.ContainsFunc(worker.health.All(), func(c status.Condition) bool { return c.Name == "ruleset-broken" }) {
		t.Errorf("conditions after the repair: %+v", worker.health.All())
	}
}

// A MITRE database written on the master gives a running worker's alerts other names.
func TestRuleset_MitreDatabase(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	m, w := homeOf(t, "m", config.Master, port), homeOf(t, "w1", config.Worker, port)
	write := func(c *config.Config, name, text string) {
		t.Helper()
		path := filepath.Join(c.Home, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o770), os.WriteFile(path+".tmp", []byte(text), 0o660), os.Rename(path+".tmp", path)); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []*config.Config{m, w} {
		write(c, "ruleset/decoders/0001.xml", `<decoder name="app"><program_name>^app$</program_name></decoder><decoder name="plain"><prematch>^plain</prematch></decoder>`)
		write(c, "ruleset/rules/0001.xml", `<group name="syslog,"><rule id="1" level="5"><category>syslog</category><description>Any</description>`+
			`<mitre><id>T1110</id></mitre></rule></group>`)
		write(c, "etc/shared/default/agent.conf", "<agent_config/>")
		for _, dir := range []string{"queue/sockets", "logs/alerts", "var/run"} {
			if err := os.MkdirAll(filepath.Join(c.Home, dir), 0o770); err != nil {
				t.Fatal(err)
			}
		}
	}
	run(t, m)
	worker := run(t, w)
	expect := func(name string) {
		t.Helper()
		check.Eventually(t, "an alert has the name "+name, func() bool {
			if err := worker.analysis.events.Submit(t.Context(), []byte("1:/x:Dec 18 21:00:00 h app: hello")); err != nil {
				t.Fatal(err)
			}
			text, _ := alertfile.Read(w.Home, layout.AlertsJSON)
			return strings.Contains(string(text), `"technique":["`+name+`"]`)
		})
	}
	expect("Brute Force")
	bundle, err := os.Open("../analysis/alerts/mitre/testdata/bundle.json")
	if err != nil {
		t.Fatal(err)
	}
	defer bundle.Close()
	content, _, err := mitre.Convert(bundle)
	if err != nil {
		t.Fatal(err)
	}
	write(m, layout.SharedMitreDB, string(content))
	expect("Trying Doors")
}
