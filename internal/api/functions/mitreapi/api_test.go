package mitreapi

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/testkit/sqlfile"
)

// ask runs a call such as `tactics "limit": 1`. summary holds the items, without quotes,
// and their total; if the call fails, it holds the error code. message is the answer's
// message.
func ask(t *testing.T, a *API, p rbac.Permissions, call string) (summary, message string) {
	t.Helper()
	name, args, _ := strings.Cut(call, " ")
	list := a.Functions()
	i := slices.IndexFunc(list, func(f dapi.Function) bool { return f.Name == "mitre_"+name })
	answer, err := list[i].Run(t.Context(), &dapi.Call{Permissions: p}, json.RawMessage("{"+args+"}"))
	if err != nil {
		return fmt.Sprint("error ", int(errcode.From(err).Code)), ""
	}
	r := answer.(*result.Affected)
	message = r.AllMsg
	if r.Total == 0 {
		message = r.NoneMsg
	}
	return strings.NewReplacer(`": `, ":", `"`, "").Replace(fmt.Sprintf("%s of %d", r.Items, r.Total)), message
}

func TestFunctions(t *testing.T) {
	home := t.TempDir()
	path := databasePath(t, home)
	sqlfile.Exec(t, path, sqlfile.Read(t, "testdata/mitre.sql")...)
	a := New(Config{Home: home})
	for call, want := range map[string]string{
		`metadata`: `[{key:db_version, value:1} {key:mitre_version, value:2.0}] of 2`,
		`techniques "limit": 1, "sort_ascending": false`: `[{id:tech-1, name:Brute Force, description:Many attempts, created_time:2017-05-31T21:31:22.767000Z, ` +
			`modified_time:2020-03-29T20:35:36.694000Z, mitre_version:2.0, deprecated:0, mitre_detection:Count failures, network_requirements:0, remote_support:0, ` +
			`tactics:[tactic-1], mitigations:[fix-1], software:[], groups:[group-1], source:mitre-attack, external_id:T1110, url:https://example.org/T1110, ` +
			`references:[{source:paper, url:https://example.org/paper, description:A paper}]}] of 3`,
		`techniques "q": "deprecated=0", "sort_by": ["name"], "sort_ascending": false, "select": ["external_id"]`: `[{external_id:T1110.001, id:tech-2} {external_id:T1110, id:tech-1}] of 2`,
		`techniques "select": ["deprecated"], "distinct": true`:                                                   `[{deprecated:0} {deprecated:1}] of 2`,

		`tactics "select": ["techniques"]`:                             `[{techniques:[tech-1,tech-2], id:tactic-1}] of 1`,
		`mitigations "select": ["techniques"]`:                         `[{techniques:[tech-2,tech-1], id:fix-1}] of 1`,
		`groups "select": ["software", "techniques"]`:                  `[{software:[tool-1], techniques:[tech-1], id:group-1}] of 1`,
		`software "select": ["groups", "techniques"]`:                  `[{groups:[group-1], techniques:[tech-2], id:tool-1}] of 1`,
		`references "filters": {"id": ["tech-1"]}, "select": ["type"]`: `[{type:technique, id:tech-1} {type:technique, id:tech-1}] of 2`,
		`references "select": ["tactics"]`:                             `error 1724`,
		`groups "filters": {"colour": "red"}`:                          `error 1408`,
	} {
		if got, _ := ask(t, a, rbac.All(), call); got != want {
			t.Errorf("%s\ngives %s\nwant  %s", call, got, want)
		}
	}
	if got, _ := ask(t, a, rbac.Permissions{}, "tactics"); got != "error 4000" {
		t.Errorf("without the permission: %s", got)
	}
	for presented, want := range map[wazuhversion.Release]string{wazuhversion.Baseline: "MITRE Metadata", wazuhversion.Newest: "MITRE metadata"} {
		if _, got := ask(t, New(Config{Home: home, Release: wazuhversion.NewCurrent(presented)}), rbac.All(), "metadata"); !strings.HasPrefix(got, want) {
			t.Errorf("%s has the message %q", presented, got)
		}
	}
}

func databasePath(t *testing.T, home string) string {
	t.Helper()
	path := filepath.Join(home, layout.MitreDB)
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		t.Fatal(err)
	}
	return path
}

// Without a database, the requests of the dashboard's MITRE views get the built-in names.
func TestWithoutDatabase(t *testing.T) {
	home := t.TempDir()
	path, a := databasePath(t, home), New(Config{Home: home})
	for call, want := range map[string]string{
		`techniques "q": "external_id=T1021.004"`: `[{id:T1021.004, name:SSH, description:See https://attack.mitre.org/techniques/T1021/004, deprecated:0, network_requirements:0, remote_support:0, subtechnique_of:T1021, ` +
			`tactics:[TA0008], mitigations:[], software:[], groups:[], source:mitre-attack, external_id:T1021.004, url:https://attack.mitre.org/techniques/T1021/004, references:[]}] of 1`,
		`techniques "search_text": "password guess", "select": ["name"], "sort_by": ["description"]`: `[{name:Password Guessing, id:T1110.001}] of 1`,
		`tactics "q": "description~Lateral,name~Lateral", "select": ["name"]`:                        `[{name:Lateral Movement, id:TA0008}] of 1`,
		`tactics "limit": 1, "select": ["short_name"]`:                                               `[{short_name:initial-access, id:TA0001}] of 14`,

		`groups`: `[] of 0`,
	} {
		if got, message := ask(t, a, rbac.All(), call); got != want || !strings.Contains(message, "testudo ruleset mitre") {
			t.Errorf("%s gives %s, %q; want %s", call, got, message, want)
		}
	}
	// A damaged file is an error, and isn't treated like a missing one.
	if err := os.WriteFile(path, []byte(strings.Repeat("damaged ", 100)), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, _ := ask(t, a, rbac.All(), "techniques"); got != "error 2003" {
		t.Errorf("a damaged file gives %s", got)
	}
}
