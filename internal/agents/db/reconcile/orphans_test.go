package reconcile

import (
	"context"
	"slices"
	"testing"

	"testudo/internal/installation/agent"
)

// fakeFiles lists the agents that have a database.
type fakeFiles struct {
	db  *fakeDatabase
	ids []agent.ID
}

func (f *fakeFiles) hasRow(id agent.ID) bool { return f.db.names[id] != "" }

func (f *fakeFiles) Orphans() []agent.ID { return slices.DeleteFunc(slices.Clone(f.ids), f.hasRow) }

func (f *fakeFiles) RemoveOrphan(_ context.Context, id agent.ID) (bool, error) {
	if f.hasRow(id) {
		return false, nil
	}
	f.ids = slices.DeleteFunc(f.ids, func(other agent.ID) bool { return other == id })
	return true, nil
}

// Each case starts a node that has lost global.db but still has the databases of 40 agents.
// It may delete a database only if client.keys is complete and up to date.
func TestOrphans(t *testing.T) {
	whole := keyLines(1, 40)
	tests := []struct {
		name    string
		keys    string
		missing bool // there is no client.keys
		waiting bool // the master's files haven't arrived
		want    int
	}{
		{name: "all agents exist", keys: whole, want: 40},
		{name: "two agents were removed", keys: keyLines(1, 38), want: 38},
		{name: "a worker's old keys", keys: keyLines(1, 38), waiting: true, want: 40},
		{name: "missing file", missing: true, want: 40},
		{name: "empty file", want: 40},
		{name: "cut off in a line", keys: whole[:len(whole)*9/10-5], want: 40},
		{name: "most lines are lost", keys: keyLines(1, 19), want: 40},
		{name: "malformed line", keys: keyLines(1, 20) + "021 agent-21\n" + keyLines(22, 19), want: 40},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			w := newFixture(t, !test.waiting)
			files := &fakeFiles{db: w.db}
			for id := range agent.ID(40) {
				files.ids = append(files.ids, id+1)
			}
			w.cfg.Databases, w.cfg.KeysArrived = files, func() bool { return !test.waiting }
			for range 2 { // run twice: a malformed line must still prevent deletions once it isn't new
				if !test.missing {
					w.put("etc/client.keys", test.keys)
				}
				w.round()
			}
			if len(files.ids) != test.want {
				t.Errorf("%d databases are left, want %d", len(files.ids), test.want)
			}
		})
	}
}
