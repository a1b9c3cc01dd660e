package agentdb

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
)

func TestSetUpdates(t *testing.T) {
	stored := time.Now().Unix() - 100
	alive := func(node string, after int64) agentreport.Update {
		return agentreport.Update{Status: agent.Active, Node: node, Seen: stored + after}
	}
	gone := func(node string) agentreport.Update {
		return agentreport.Update{Status: agent.Disconnected, DisconnectedAt: 5, Code: 3, Version: "new", Node: node}
	}
	tests := []struct {
		name, node string
		update     agentreport.Update
		want       string
	}{
		{"keep-alive", "w1", alive("w1", 10), "w1 10 active 0 0 Wazuh v4.7.5"},
		{"time never goes back", "w1", alive("w1", -10), "w1 0 active 0 0 Wazuh v4.7.5"},
		{"a keep-alive always counts", "w1", agentreport.Update{IsKeepalive: true, Status: agent.Active, Node: "w1", Seen: stored}, "w1 1 active 0 0 Wazuh v4.7.5"},
		{"disconnection", "w1", gone("w1"), "w1 0 disconnected 5 3 new"},
		{"late keep-alive of the old node", "w1", alive("w2", 0), "w1 0 active 0 0 Wazuh v4.7.5"},
		{"late disconnection of the old node", "w1", gone("w2"), "w1 0 active 0 0 Wazuh v4.7.5"},
		{"the agent has moved", "w1", alive("w2", 1), "w2 1 active 0 0 Wazuh v4.7.5"},
		{"no node yet", "unknown", alive("w2", 1), "w2 1 active 0 0 Wazuh v4.7.5"},
		{"unknown sender", "w1", gone(""), "w1 0 disconnected 5 3 new"},
	}
	s := start(t)
	insert(t, s, len(tests))
	for i, c := range tests {
		c.update.ID = agent.ID(i + 1)
		if err := s.SetSyncInfo(t.Context(), fullReport(i+1, i+1, c.node, stored, agent.Active)); err != nil {
			t.Fatal(err)
		}
		if err := s.SetUpdates(t.Context(), []agentreport.Update{{ID: 99, Status: agent.Active}, c.update}); err != nil {
			t.Fatal(err)
		}
		r, _ := s.roster.get(c.update.ID)
		inMemory := fmt.Sprintln(r.node, r.keepalive-stored, r.status, r.disconnectedAt, r.code, r.version)
		inFile := dump(t, s, "SELECT concat_ws(' ', node_name, last_keepalive - ?1, connection_status, disconnection_time, status_code, version) AS r"+
			" FROM agent WHERE id = ?2", stored, i+1)
		if strings.TrimSpace(inMemory) != c.want || inFile != `[{"r":"`+c.want+`"}]` {
			t.Errorf("%s: record %s, row %s, want %s", c.name, inMemory, inFile, c.want)
		}
	}
	if missing, _ := s.Missing(t.Context(), []agent.ID{1, 99}); !slices.Equal(missing, []agent.ID{99}) {
		t.Errorf("missing: %v", missing)
	}
}

func TestReportAgain_OutlastsTheConfirmation(t *testing.T) {
	s := start(t)
	insert(t, s, 2)
	if err := s.ReportAgain(t.Context(), []agent.ID{1, 2, 99}); err != nil {
		t.Fatal(err)
	}
	_, _, confirm, err := s.PendingInfo(t.Context(), 0)
	if err != nil || s.ReportAgain(t.Context(), []agent.ID{2}) != nil || confirm(t.Context()) != nil {
		t.Fatal("a call failed", err)
	}
	if got := dump(t, s, "SELECT id FROM agent WHERE sync_status <> 'synced'"); got != `[{"id":2}]` {
		t.Errorf("pending: %s", got)
	}
}
