package moduleapi

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/recording"
)

var readCases = []struct{ call, want string }{
	{`syscheck.files "limit": 1`, `{date:{date 2023-11-14T22:20:00+00:00}, arch:[x64], value:{type:REG_DWORD, name:Start}, mtime:null, ` +
		`file:HKEY_LOCAL_MACHINE\\Software, size:4, type:registry_value, changes:1} of 4`},
	{`syscheck.files "summary": true, "filters": {"hash": "BB01"}`,
		`{date:{date 2023-11-14T22:15:00+00:00}, mtime:{date 2023-07-22T04:26:42+00:00}, file:/etc/passwd} of 1`},
	{`syscheck.files "q": "file~$recycle", "select": ["perm", "gname"]`, `{file:c:\\$recycle.bin\\a, perm:{S-1-5-18:{name:SYSTEM,allowed:[read_data]}}} of 1`},
	{`syscheck.files "q": "date<200s", "select": ["size"], "sort": {"fields": ["size"], "order": "desc"}, "offset": 1`, `{file:HKEY_LOCAL_MACHINE\\Software, size:4} of 2`},
	{`syscheck.files "select": ["type"], "distinct": true`, `{type:registry_value} {type:file} of 2`},
	{`syscheck.files "offset": 4`, `of 4`},
	{`syscheck.files "select": ["checksum"]`, `error 1724`},
	{`syscheck.files "filters": {"checksum": "x"}`, `error 1408`},
	{`syscheck.files "sort": {"fields": ["rowid"], "order": "asc"}`, `error 1403`},
	{`syscheck.files "agent_list": ["003"]`, `error 2007`},
	{`syscheck.files "agent_list": []`, `error 1701`},
	{`syscheck.last_scan`, `{start:{date 2023-11-14T22:13:20+00:00}, end:{date 2023-11-14T22:21:40+00:00}} of 1`},
	{`syscheck.last_scan "agent_list": ["003"]`, `{start:null, end:null} of 1`},

	{`rootcheck.get_rootcheck_agent "select": ["status", "date_last"]`,
		`{status:outstanding, date_last:2023-11-14T22:13:30Z} {status:solved, date_last:2023-07-22T04:27:00Z} of 2`},
	{`rootcheck.get_rootcheck_agent "filters": {"status": "all"}, "q": "status=solved", "select": ["cis"]`, `{cis:5.2 Debian} of 1`},
	{`rootcheck.get_rootcheck_agent "filters": {"status": "new"}`, `error 1603`},
	{`rootcheck.get_last_scan`, `{start:2023-11-14T22:13:20Z, end:2023-11-14T22:13:50Z} of 1`},
	{`rootcheck.get_last_scan "agent_list": ["003"]`, `{start:null, end:null} of 1`},

	{`sca.get_sca_list "select": ["score"]`, `{policy_id:web, score:100} {policy_id:base, score:50} of 2`},
	{`sca.get_sca_list "agent_list": ["099"]`, `of 0 | 1701 [099]`},
	{`sca.get_sca_checks "policy_id": "web"`, `{policy_id:web, id:201, title:TLS is on, file:/etc/web.conf, result:passed, condition:all, ` +
		`rules:[{type:file,rule:f:web.conf -> tls}]} of 1`},
	{`sca.get_sca_checks "policy_id": "base", "filters": {"condition": "all", "result": "all"}, "select": ["id"]`, `{id:101} of 1`},
	{`sca.get_sca_checks "policy_id": "base", "q": "compliance.key=pci_dss,rules.rule~auditd,id=201", "select": ["compliance.key"]`,
		`{id:101, compliance:[{key:cis},{key:pci_dss}]} {id:103, compliance:[]} of 2`},
	{`sca.get_sca_checks "policy_id": "base", "select": ["rules.type"], "distinct": true, "sort": {"fields": ["rules.type"], "order": "asc"}`,
		`{rules.type:command} {rules.type:file} {rules.type:process} of 3`},

	{`syscollector.get_item_agent "agent_list": ["099", "002", "005"]`, `{scan:{id:0, time:{date 2023-11-14T22:13:20+00:00}}, hostname:web-01, architecture:x86_64, ` +
		`os:{name:Debian GNU/Linux, version:12 (bookworm), major:12, minor:0}, version:#1 SMP, agent_id:002} of 1 | 1701 [099 005]`},
	{`syscollector.get_item_agent "filters": {"os_name": "debian gnu/linux"}, "select": ["release"]`, `{release:6.1.0, agent_id:001} of 1`},
	{`syscollector.get_item_agent "agent_list": null, "element_type": "hardware", "select": ["cpu.mhz"], "filters": {"cpu.mhz": 2400.5}`,
		`{cpu:{mhz:2400.5}, agent_id:001} {cpu:{mhz:2400.5}, agent_id:002} of 2`},
	{`syscollector.get_item_agent "agent_list": ["001", "002"], "element_type": "packages", "select": ["size"], "limit": 2, "sort": {"fields": ["size"], "order": "desc"}`,
		`{size:10000, agent_id:001} {size:10000, agent_id:002} {size:7164, agent_id:001} {size:7164, agent_id:002} of 6`},
	{`syscollector.get_item_agent "element_type": "packages", "select": ["install_time"], "q": "install_time>2023-02-01"`, `{install_time:20230901, agent_id:001} of 1`},
	{`syscollector.get_item_agent "element_type": "packages", "select": ["name"], "q": "install_time<2023-02-01;scan.time<1h"`, `{name:bash, agent_id:001} of 1`},
	{`syscollector.get_item_agent "element_type": "packages", "select": ["name"], "filters": {"architecture": "all"}`, `{name:tzdata, agent_id:001} of 1`},
	{`syscollector.get_item_agent "agent_list": ["001", "003"], "element_type": "ports"`, `error 2007`},
	{`syscollector.get_item_agent "element_type": "metadata"`, `error 1000`},
	{`ciscat.get_ciscat_results "select": ["score"], "q": "fail>20"`, `{score:40, agent_id:001} of 1`},

	// Values are compared literally, and can't change the statement or the request.
	{`syscheck.files "search": {"value": "it's \"", "negation": false}, "select": ["size"]`, `{file:/etc/it's \é\, size:90} of 1`},
	{`syscheck.files "filters": {"file": "x') OR 1 OR ('", "hash": "x\u0000'--"}`, `of 0`},
	{`syscheck.files "search": {"value": "%no such text", "negation": false}`, `of 0`},
	{`sca.get_sca_checks "policy_id": "x' OR 1 --"`, `of 0`},
	{`syscheck.files "agent_list": ["001 sql SELECT 1 --"]`, `error 1701`},
	{`syscheck.files "agent_list": ["../db/001"]`, `error 1701`},
}

func TestRead(t *testing.T) {
	f := newFixture(t)
	f.expect(readCases)
	f.useSocket()
	f.expect(readCases)
	if _, err := os.Stat(f.path("queue/db/003.db")); err == nil {
		t.Error("a request created a database")
	}
}

// Every field of the inventory names an existing column.
func TestInventory_AllFields(t *testing.T) {
	f := newFixture(t)
	f.stored.Set(wazuhversion.Newest)
	for kind, v := range inventoryViews {
		if v.optional {
			_, err := f.server.Query(t.Context(), "agent 001 dbsync "+kind+` INSERTED {"checksum":"c"}`)
			check.Must(t, err)
		}
		got := summary(f.ask(`syscollector.get_item_agent "element_type": "` + kind + `", "search": {"value": "nothing", "negation": true}`))
		if !strings.HasPrefix(got, "{scan") {
			t.Errorf("%s: %s", kind, got)
		}
	}
}

// syscheck.clear and rootcheck.clear work with agentdb.sql_writes off, because they use
// database commands instead of raw SQL.
func TestClear(t *testing.T) {
	newFixture(t).expect([]struct{ call, want string }{
		{`syscheck.clear "agent_list": ["003", "002", "001", "099"]`, `002 of 1 | 1701 [099] | 1760 [001] | 1015 [003]`},
		{`syscheck.files "agent_list": ["002"]`, `of 0`},
		{`syscheck.files "offset": 9`, `of 4`},
		{`rootcheck.clear "agent_list": ["003", "002"]`, `002 003 of 2`},
		{`rootcheck.get_rootcheck_agent "agent_list": ["002"]`, `of 0`},
		{`rootcheck.get_rootcheck_agent "offset": 9`, `of 2`},
		{`syscheck.clear "agent_list": null`, `002 of 1 | 1701 [005]`},
	})
}

func TestPermissions(t *testing.T) {
	f := newFixture(t)
	for _, function := range New(f.cfg).Functions() {
		if function.Module == "wazuh.vulnerability" { // see TestVulnerabilities_Permissions
			continue
		}
		name := strings.TrimPrefix(function.Key(), "wazuh.")
		args := func(agents string) string {
			if function.Name == "get_sca_checks" {
				agents += `, "policy_id": "base"`
			}
			return `{"agent_list": ` + agents + `}`
		}
		only2, err := rbac.Parse(json.RawMessage(`{"rbac_mode": "white", "` + function.Needs[0].Action + `": {"agent:id:002": "allow"}}`))
		check.Must(t, err)
		c := &dapi.Call{Permissions: only2}
		if got := summary(f.run(c, name, args(`["001"]`))); got != "error 4000" {
			t.Errorf("%s for a denied agent: %s", name, got)
		}
		if got := summary(f.run(c, name, args(`["001", "002"]`))); !strings.HasSuffix(got, "| 4000 [001]") || strings.Count(got, "001]") != 1 {
			t.Errorf("%s for a denied and an allowed agent: %s", name, got)
		}
		if got := summary(f.run(c, name, args(`null`))); strings.Contains(got, "agent_id:001") || strings.Contains(got, "4000") {
			t.Errorf("%s for all agents: %s", name, got)
		}
	}
}

// Malformed values from an agent must not fail the request. Stored JSON with a type marker,
// such as "__callable__", must stay a string.
func TestOddValues(t *testing.T) {
	deep := strings.Repeat("[", 70) + strings.Repeat("]", 70)
	f := newFixture(t, `DELETE FROM fim_entry`, `INSERT INTO fim_entry (full_path, file, type, mtime, perm) VALUES
		('a', 'a', 'file', 1, '{"a":{"\u005f_callable__":1},"a":2}'), ('b', CAST(x'62ff' AS TEXT), 'file', 999999999999, '`+deep+`')`,
		`UPDATE sys_programs SET size = 'large' WHERE name = 'curl'`, `UPDATE scan_info SET start_scan = end_scan + 1`,
		`DELETE FROM pm_event WHERE log LIKE 'Ending%'`)
	f.expect([]struct{ call, want string }{
		{`syscheck.files "select": ["perm", "mtime"]`,
			`{mtime:{date 1970-01-01T00:00:01+00:00}, file:a, perm:{\a\:{\\\u005f_callable__\:1},\a\:2}} {mtime:null, file:b` + "\ufffd" + `, perm:` + deep + `} of 2`},
		{`syscollector.get_item_agent "element_type": "packages", "select": ["size"], "sort": {"fields": ["size"], "order": "asc"}`,
			`{size:10000, agent_id:001} {size:7164, agent_id:001} {size:large, agent_id:001} of 3`},
		{`syscheck.last_scan`, `{start:{date 2023-11-14T22:21:41+00:00}, end:null} of 1`},
		{`rootcheck.get_rootcheck_agent "select": ["status"]`, `{status:outstanding} {status:outstanding} of 2`},
	})
	if _, err := result.Decode(f.ask(`syscheck.files`).JSON(), result.Limits{}); err != nil {
		t.Error(err)
	}
}

// manyFiles returns a statement that adds n files whose sizes are 1001, 1002 and so on.
func manyFiles(n string) string {
	return `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ` + n + `)
		INSERT INTO fim_entry (full_path, file, type, size, mtime, sha256) SELECT i, '/bulk/' || i, 'file', 1000 + i, i * 7919 % 1000, hex(zeroblob(150)) FROM n`
}

// A page that spans many database replies contains every row exactly once, in order.
func TestLargePage(t *testing.T) {
	f := newFixture(t, manyFiles("2500"), `UPDATE fim_entry SET sha256 = hex(zeroblob(20000)) WHERE size BETWEEN 3000 AND 3005`)
	const call = `syscheck.files "q": "file~bulk", "sort": {"fields": ["size"], "order": "desc"}, "offset": 100, "limit": 2300`
	r, ok := f.ask(call).Result.(*result.Affected)
	if !ok || len(r.Items) != 2300 || r.Total != 2500 {
		t.Fatalf("%.200s", summary(f.ask(call)))
	}
	for i, item := range r.Items {
		var file struct{ Size int }
		check.Must(t, json.Unmarshal(item, &file))
		if file.Size != 3400-i {
			t.Fatalf("item %d has size %d", i, file.Size)
		}
	}
	f.cfg.AnswerBytes = 400
	f.expect([]struct{ call, want string }{
		{call, "error 1405"},
		{`sca.get_sca_checks "policy_id": "base"`, "error 1405"},
		{`syscollector.get_item_agent "agent_list": null, "element_type": "netiface"`, "error 1405"},
	})
}

// TestRecorded repeats the requests about agent 005 that a Wazuh worker answered. In
// the recordings with a note, the worker had neither a row nor a database for the agent.
// In the others, the database was empty.
func TestRecorded(t *testing.T) {
	type exchange struct {
		Note, Function string
		Parts          []struct {
			To      string
			Request struct {
				Args json.RawMessage `json:"f_kwargs"`
			}
			Reply json.RawMessage
		} `json:"local_socket"`
	}
	lines := recording.Lines[exchange](t, "golden/dapi/agents-distributed.jsonl")
	unknown, known, compared := newFixture(t), newFixture(t), 0
	for _, request := range []string{`global insert-agent {"id":5,"name":"host-005","date_add":1}`, "agent 005 sql SELECT 1"} {
		if answer, err := known.server.Query(t.Context(), request); err != nil || !strings.HasPrefix(answer, "ok") {
			t.Fatal(answer, err)
		}
	}
	for _, x := range lines {
		f := known
		if x.Note != "" {
			f = unknown
		}
		if !slices.ContainsFunc(New(f.cfg).Functions(), func(function dapi.Function) bool { return function.Key() == x.Function }) {
			continue
		}
		for _, part := range x.Parts {
			if part.To != "w3" {
				continue
			}
			want, err := result.Decode(part.Reply, result.Limits{})
			check.Must(t, err)
			got := f.run(&dapi.Call{Node: "w3", Permissions: rbac.All()}, strings.TrimPrefix(x.Function, "wazuh."), string(part.Request.Args))
			compared++
			if string(got.JSON()) != string(want.JSON()) {
				t.Errorf("%s %s\ngives %s\nwant  %s", x.Function, part.Request.Args, got.JSON(), want.JSON())
			}
		}
	}
	if compared < 9 {
		t.Errorf("only %d compared", compared)
	}
}

func BenchmarkFiles(b *testing.B) {
	f := newFixture(b, manyFiles("50000"))
	for _, limit := range []string{"500", "10000"} {
		b.Run(limit, func(b *testing.B) {
			for b.Loop() {
				if o := f.ask(`syscheck.files "limit": ` + limit); o.Err != nil {
					b.Fatal(o.Err)
				}
			}
		})
	}
}

func TestRead_MessagesFollowTheRelease(t *testing.T) {
	f := newFixture(t)
	for r, want := range map[wazuhversion.Release]string{wazuhversion.Baseline: " sca ", wazuhversion.Newest: " SCA "} {
		f.cfg.Release = wazuhversion.NewCurrent(r)
		if got := f.ask("sca.get_sca_list").Result.(*result.Affected).AllMsg; !strings.Contains(got, want) {
			t.Errorf("%v: %s", r, got)
		}
	}
}
