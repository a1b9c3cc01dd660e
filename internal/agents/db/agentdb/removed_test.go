package agentdb

import (
	"testing"

	"testudo/internal/agents/db/removedagents"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/groupbatch"
	"testudo/internal/testkit/check"
)

// A worker learns of a removal twice, from the keys and from the memberships, in either order.
func TestRemoved_KeepsTheLastGroupsOnAWorker(t *testing.T) {
	ctx, s := t.Context(), start(t)
	s.master.Store(false)
	s.o.Removed = removedagents.InMemory(nil)
	insert(t, s, 3)
	check.Must(t, s.InsertGroup(ctx, "web"))
	store := func(entries ...groupbatch.Entry) {
		_, err := s.StoreMemberships(ctx, groupbatch.Batch{Entries: entries}, nil)
		check.Must(t, err)
	}
	wantRecord := func(id agent.ID, want string) {
		t.Helper()
		if got := s.o.Removed.Holders(id); len(got) != 1 || got[0].Groups != want || s.PresentGroups(id) != nil {
			t.Errorf("agent %v has the records %+v and the groups %q", id, got, s.PresentGroups(id))
		}
	}
	store(groupbatch.Entry{ID: 1, Groups: "web"}, groupbatch.Entry{ID: 2, Groups: "web"}, groupbatch.Entry{ID: 3, Groups: "waits"})

	store(groupbatch.Entry{ID: 1})
	wantRecord(1, "web")
	check.Must(t, s.DeleteAgent(ctx, 1), s.DeleteAgent(ctx, 2), s.DeleteAgent(ctx, 3))
	store(groupbatch.Entry{ID: 2})
	wantRecord(1, "web")
	wantRecord(2, "web")
	wantRecord(3, "waits")
}

// A restore may bring a deleted group back, and a lost database gets its groups again.
func TestRemoved_OutliveTheRowOfTheirGroup(t *testing.T) {
	ctx, s := t.Context(), start(t)
	s.master.Store(true)
	s.o.Removed = removedagents.InMemory(nil)
	s.o.Removed.Add(ctx, []removedagents.Agent{{ID: 1, Groups: "web,shop"}}, true)
	check.Must(t, s.InsertGroup(ctx, "web"), s.InsertGroup(ctx, "shop"), s.DeleteGroup(ctx, "shop"))
	if got := s.o.Removed.Holders(1); len(got) != 1 || got[0].Groups != "web,shop" {
		t.Errorf("got %+v", got)
	}
}
