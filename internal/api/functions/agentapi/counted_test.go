package agentapi

import (
	"testing"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/api/call/query"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/testkit/check"
)

// onlySQL hides that a database is embedded, so that the API reads its rows.
type onlySQL struct{ Embedded }

// Answers from memory equal those from SQL, also for requests that are almost simple enough.
func TestCounted_EqualsSQL(t *testing.T) {
	w := newFixture(t, "m3", allInDatabase)
	for id, system := range map[agent.ID]string{1: "Debian", 5: "Ubuntu", 6: "Debian", 0: "Alpine"} {
		check.Must(t, w.store.UpdateData(t.Context(), agentdb.Data{
			ID: id, OSName: &system, OSPlatform: &system, Version: new("Wazuh v4.9.0"), NodeName: new("W4"),
			ConnectionStatus: new("active"), GroupConfigStatus: new("synced"),
		}))
	}
	check.Must(t, w.store.DeleteAgent(t.Context(), 2))
	memory := New(Config{Home: w.root, Database: Embedded{w.store}})
	sql := New(Config{Home: w.root, Database: onlySQL{Embedded{w.store}}})
	for function, requests := range map[string][]string{
		"get_agents": {
			`{}`, `{"offset": 3, "limit": 2}`, `{"offset": 99}`, `{"q": "id!=000", "offset": 1}`, `{"q": "id>0", "filters": {"status": "active"}}`,
			`{"filters": {"status": ["disconnected", "never_connected"]}, "limit": 1}`, `{"filters": {"node_name": "w4"}}`,
			`{"filters": {"version": "4.9.0"}, "offset": 1, "limit": 1}`, `{"filters": {"version": "null"}}`, `{"filters": {"group": "all"}}`,
			`{"filters": {"group": "WEB", "node_name": "w3"}}`, `{"filters": {"group": "we"}}`, `{"filters": {"group": "web,db"}}`,
			`{"filters": {"name": "agent-000003"}}`, `{"sort": {"fields": ["id"], "order": "desc"}}`, `{"agent_list": ["003", "001"]}`,
		},
		"get_agents_in_group": {`{"group_list": ["web"], "limit": 2}`, `{"group_list": ["web"], "filters": {"group": "db"}}`},
		"get_distinct_agents": {
			`{"fields": ["node_name", "version"], "q": "id>0"}`, `{"fields": ["status"]}`, `{"fields": ["os.name"], "offset": 1, "limit": 2}`,
			`{"fields": ["os.name", "version"]}`, `{"fields": ["version"], "offset": 99}`,
		},
		"get_agents_summary_status": {`{}`}, "get_agents_summary_os": {`{}`}, "get_agents_summary": {`{}`},
		"get_full_overview": {`{}`}, "get_agent_groups": {`{}`},
	} {
		for _, args := range requests {
			want, err := run(t, sql, function, args)
			check.Must(t, err)
			got, err := run(t, memory, function, args)
			check.Must(t, err)
			if g, w := string(result.Outcome{Result: got}.JSON()), string(result.Outcome{Result: want}.JSON()); g != w {
				t.Errorf("%s %s\ngives %s\nwant  %s", function, args, g, w)
			}
		}
	}
}

// Counts and the totals of simple lists come from memory.
func TestCounted_ReadsNoRows(t *testing.T) {
	w := newFixture(t, "m3", allInDatabase)
	a := New(Config{Home: w.root, Database: Embedded{w.store}})
	check.Must(t, w.store.Close()) // from now on, every statement fails
	if a.cfg.Database.Rows(t.Context(), query.Statement{SQL: "SELECT 1"}, func(Row) error { return nil }) == nil {
		t.Fatal("the closed database still answers")
	}
	for function, args := range map[string]string{
		"get_agents_summary_status": `{}`, "get_agents_summary_os": `{}`, "get_agents_summary": `{}`,
		"get_distinct_agents": `{"fields": ["node_name", "version"], "q": "id>0"}`,
		"get_agents":          `{"filters": {"status": "active", "group": "web"}, "offset": 99}`,
	} {
		if _, err := run(t, a, function, args); err != nil {
			t.Errorf("%s has read rows: %v", function, err)
		}
	}
}
