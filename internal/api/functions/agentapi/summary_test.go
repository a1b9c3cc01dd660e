package agentapi

import (
	"slices"
	"strings"
	"testing"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/testkit/check"
)

func TestSummariesAndMergedFile_InTheNewestRelease(t *testing.T) {
	w := newFixture(t, "m3", allInDatabase)
	w.setGroups(12, "default", "g1", "g2", "g3", "g4")
	w.put("etc/shared/web/merged.mg", "#web\n!6 a.txt\n!1 b\n\n!0 empty file\n!9 cut\nabc")
	for _, db := range []Database{Embedded{w.store}, External{&fakeForeign{Store: w.store, maxReply: 1 << 16}}} {
		api := New(Config{Home: w.root, Database: db, Release: wazuhversion.NewCurrent(wazuhversion.Newest)})
		for _, c := range []struct{ function, args, want string }{
			{"get_agents_summary", `{}`, `{"active":10,"disconnected":1,"never_connected":1,"pending":0},"os":{},"groups":{"default":12,"web":5,"db":4,"g1":1,"g2":1}}`},
			{"get_agents_summary", `{"agent_list": ["002", "007"]}`, `{"active":1,"disconnected":1,"never_connected":0,"pending":0},"os":{},"groups":{"db":2,"default":2}}`},
			{"get_agents_summary", `{"agent_list": []}`, `"active":0,"disconnected":0,"never_connected":0,"pending":0},"os":{},"groups":{}`},
			{"get_distinct_agents", `{"fields": ["os.name"]}`, `"name":"N/A"`},
			{"get_file_conf", `{"group_list": ["web"], "filename": "merged.mg"}`, `[{"file_name":"a.txt","file_size":6,"file_content":"!1b\n\n"},` +
				`{"file_name":"emptyfile","file_size":0,"file_content":""},{"file_name":"cut","file_size":9,"file_content":"abc"}]`},
		} {
			r, err := run(t, api, c.function, c.args)
			check.Must(t, err)
			if got := strings.ReplaceAll(string(result.Outcome{Result: r}.JSON()), " ", ""); !strings.Contains(got, c.want) {
				t.Errorf("%T: %s %s: got %s, want %s", db, c.function, c.args, got, c.want)
			}
		}
	}
}

func TestSummary_CountsOnlyReadableAgents(t *testing.T) {
	w := newFixture(t, "m3", allInDatabase)
	list := New(Config{Home: w.root, Database: Embedded{w.store}}).Functions()
	summary := list[slices.IndexFunc(list, func(f dapi.Function) bool { return f.Name == "get_agents_summary" })]
	for rules, want := range map[string]string{
		`{}`: `"active":0,"disconnected":0,"never_connected":0,"pending":0},"os":{},"groups":{}`,
		`{"agent:id:002": "allow", "agent:id:007": "allow"}`: `"active":1,"disconnected":1,"never_connected":0,"pending":0},"os":{},"groups":{"db":2,"default":2}}`,
	} {
		permissions, err := rbac.Parse([]byte(`{"rbac_mode": "white", "agent:read": ` + rules + `}`))
		check.Must(t, err)
		r, err := summary.Run(t.Context(), &dapi.Call{Permissions: permissions}, []byte(`{}`))
		check.Must(t, err)
		if got := strings.ReplaceAll(string(result.Outcome{Result: r}.JSON()), " ", ""); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", rules, got, want)
		}
	}
}
