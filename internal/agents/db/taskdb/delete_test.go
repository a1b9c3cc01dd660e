package taskdb

import (
	"path/filepath"
	"testing"

	"testudo/internal/testkit/check"
)

func TestDeleteOf(t *testing.T) {
	db := New(filepath.Join(t.TempDir(), "tasks.db"))
	check.Must(t, db.DeleteOf(t.Context(), 1))
	for agent := range int32(2) {
		_, err := db.Add(t.Context(), Task{Agent: agent + 1, Node: "m", Module: "upgrade_module", Command: "upgrade"})
		check.Must(t, err)
	}
	check.Must(t, db.DeleteOf(t.Context(), 1))
	if rows, err := db.SQL(t.Context(), "SELECT AGENT_ID FROM TASKS", 1000, false); string(rows) != `[{"AGENT_ID":2}]` {
		t.Errorf("got %s, %v", rows, err)
	}
}
