package wdb

import (
	"strings"
	"testing"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/agent"
	"testudo/internal/testkit/check"
)

func TestExternal_StatesOfAgents(t *testing.T) {
	checkStates(t, external(t, newWorld(t, Options{SQLWrites: true}).socket))
}

func TestReference_StatesOfAgents(t *testing.T) { checkStates(t, external(t, reference(t))) }

// checkStates runs the status updates that the agent listener performs.
func checkStates(t *testing.T, e *External) {
	ctx := t.Context()
	check.Must(t, e.InsertAgent(ctx, agentdb.NewAgent{ID: 1, Name: "web-01", DateAdd: 5, RegisterIP: new("any"), InternalKey: new("k")}))
	check.Must(t, e.InsertGroup(ctx, "default"))
	check.Must(t, e.SetSyncGroups(ctx, []byte(`[{"id":1,"groups":["default"]}]`)))
	check.Must(t, e.UpdateSeen(ctx, []agentdb.Seen{{ID: 1}, {ID: 9}}, "syncreq"))
	check.Must(t, e.UpdateStatusCode(ctx, 1, 1, "synced", new("Wazuh v4.8.0")))
	for id, want := range map[agent.ID]agentdb.AgentState{1: {Known: true, Groups: "default", UpToDate: true}, 9: {}} {
		if got, err := e.AgentState(ctx, id, "m1"); err != nil || got != want {
			t.Errorf("agent %v: got %+v, %v, want %+v", id, got, err, want)
		}
	}
	expect := func(want ...string) {
		t.Helper()
		row, err := e.AgentInfo(ctx, 1)
		check.Must(t, err)
		for _, field := range want {
			if !strings.Contains(string(row.JSON), field) {
				t.Errorf("no %s in %s", field, row.JSON)
			}
		}
	}
	expect(`"connection_status":"active"`, `"status_code":1`, `"version":"Wazuh v4.8.0"`, `"last_keepalive":`)
	check.Must(t, e.UpdateConnectionStatus(ctx, 1, "disconnected", "syncreq", 3))
	expect(`"connection_status":"disconnected"`, `"status_code":3`, `"sync_status":"syncreq"`)
}
