package agentgroups

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"pgregory.net/rapid"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/groupbatch"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/pairtest"
)

// countingSource counts what the exchange reads from a master's database.
type countingSource struct {
	*agentdb.Store
	batches, pieces, hashes atomic.Int64
}

func (s *countingSource) MembershipChanges(since uint64) (groupbatch.Batch, uint64, bool) {
	s.batches.Add(1)
	return s.Store.MembershipChanges(since)
}

func (s *countingSource) MembershipsIn(buckets *groupbatch.Buckets, after agent.ID) groupbatch.Batch {
	s.pieces.Add(1)
	return s.Store.MembershipsIn(buckets, after)
}

func (s *countingSource) PendingGroups(ctx context.Context) ([][]byte, func(context.Context) error, error) {
	s.hashes.Add(1)
	return s.Store.PendingGroups(ctx)
}

// countingSink counts what a worker receives. It refuses batches once allowed is used up.
type countingSink struct {
	*agentdb.Store
	bytes, entries atomic.Int64
	allowed        atomic.Int64 // 0 for no limit, 1 for none
}

func (s *countingSink) StoreMemberships(ctx context.Context, b groupbatch.Batch, differed func(agent.ID, string, string)) (uint64, error) {
	if n := s.allowed.Load(); n == 1 {
		return 0, errDisk
	} else if n > 1 {
		s.allowed.Add(-1)
	}
	s.bytes.Add(int64(len(b.Encode())))
	s.entries.Add(int64(len(b.Entries)))
	return s.Store.StoreMemberships(ctx, b, differed)
}

// addAgents inserts the agents from to last, and puts them into the given groups, if any.
func addAgents(t *testing.T, s *agentdb.Store, from, last agent.ID, groups ...string) {
	t.Helper()
	var rows []agentdb.NewAgent
	change := agentdb.GroupChange{Mode: agentdb.GroupsOverride, Sync: "syncreq"}
	for id := from; id <= last; id++ {
		rows, change.Data = append(rows, agentdb.NewAgent{ID: id, Name: id.String()}), append(change.Data, agentdb.AgentGroups{ID: id, Groups: groups})
	}
	check.Must(t, s.FollowAgents(t.Context(), rows))
	if len(groups) > 0 {
		check.Must(t, s.SetGroups(t.Context(), change))
	}
}

func early(c *MasterConfig) { c.Early = time.Second }

func connect(t *testing.T, name string, m *Master, sink Sink) (w *Worker, end *pairtest.End, stop func()) {
	t.Helper()
	w = NewWorker(WorkerConfig{}, sink)
	_, end, stop = pairtest.Connect(t, name, false, pairtest.Of(m.Offer), pairtest.Of(w.Offer))
	return w, end, stop
}

// An enrolment, a change and a removal are each read once for all workers, and take a few bytes.
// Nobody computes the hash of all groups.
func TestStream_AChangeCostsOneEntry(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		const agents = 1000
		src := &countingSource{Store: newDatabase(t, 0, true)}
		addAgents(t, src.Store, 1, agents, "default")
		m, _ := runMaster(t, src, early)
		var sinks []*countingSink
		for i := range 3 {
			sinks = append(sinks, &countingSink{Store: newDatabase(t, 0, false)})
			addAgents(t, sinks[i].Store, 1, agents+1)
			connect(t, fmt.Sprint("w", i), m, sinks[i])
		}
		pairtest.Quiet(time.Second)
		for name, change := range map[string]func(){
			"enrolment": func() { addAgents(t, src.Store, agents+1, agents+1, "web") },
			"change":    func() { assign(t, src.Store, "syncreq", 7, "db", "web") },
			"removal":   func() { check.Must(t, src.DeleteAgent(t.Context(), 9)) },
		} {
			batches, pieces, bytes := src.batches.Load(), src.pieces.Load(), sinks[2].bytes.Load()
			change()
			pairtest.Quiet(2 * batchPause)
			if batches, pieces, bytes = src.batches.Load()-batches, src.pieces.Load()-pieces, sinks[2].bytes.Load()-bytes; batches != 1 || pieces != 0 || bytes > 24 {
				t.Errorf("%s: %d batches, %d pieces, %d bytes", name, batches, pieces, bytes)
			}
			for _, s := range sinks {
				sameGroups(t, src.Store, s.Store, agents+1)
			}
		}
		pairtest.Quiet(time.Minute)
		page, err := src.GroupsIntegrity(t.Context(), "")
		if src.hashes.Load() != 0 || string(page.JSON) == `["syncreq"]` || err != nil {
			t.Errorf("%d hashes; integrity %s, %v", src.hashes.Load(), page.JSON, err)
		}
	})
}

func TestStream_RepairsOnlyTheBucketsThatDiffer(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		master, sink := newDatabase(t, 0, true), &countingSink{Store: newDatabase(t, 0, false)}
		for _, s := range []*agentdb.Store{master, sink.Store} {
			addAgents(t, s, 1, 500, "default")
			addAgents(t, s, 4097, 4099, "web")
		}
		m, _ := runMaster(t, master, early)
		w, end, _ := connect(t, "w1", m, sink)
		pairtest.Quiet(time.Second)
		if !w.Ready() || sink.entries.Load() != 0 {
			t.Errorf("a worker that is in step: ready %t after %d entries", w.Ready(), sink.entries.Load())
		}
		if page, err := sink.GroupsIntegrity(t.Context(), ""); string(page.JSON) == `["syncreq"]` || err != nil {
			t.Errorf("the worker keeps the marks of a master: %s, %v", page.JSON, err)
		}
		assign(t, sink.Store, "synced", 2, "db")
		addAgents(t, sink.Store, 600, 600, "db")
		pairtest.Quiet(12 * time.Second)
		sameGroups(t, master, sink.Store, 4099)
		if n := sink.entries.Load(); n != 2 {
			t.Errorf("the repair had %d entries, want those of the agents 2 and 4098", n)
		}
		end.Log.Want(t, "Groups of 2 agents differed from the master's: 002 (was db, is default); 600 (was db, is none)",
			`Updated 1 chunks." task="Agent-groups recv"`, `Updated 1 chunks." task="Agent-groups recv full"`)
	})
}

func TestStream_KeepsTheGroupsUntilTheyAreRescued(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		master, worker := newDatabase(t, 0, true), newDatabase(t, 0, false)
		addAgents(t, worker, 1, 3, "web")
		before := worker.MembershipSums().Total()
		var rescued atomic.Bool
		w := NewWorker(WorkerConfig{AwaitRescue: func(context.Context) error {
			if !rescued.Load() {
				return errDisk
			}
			return nil
		}}, worker)
		m, _ := runMaster(t, master, early)
		pairtest.Connect(t, "w1", false, pairtest.Of(m.Offer), pairtest.Of(w.Offer))
		pairtest.Quiet(time.Minute)
		if worker.MembershipSums().Total() != before {
			t.Error("the groups have changed before the rescue")
		}
		rescued.Store(true)
		pairtest.Quiet(3 * recheckPause)
		if worker.MembershipSums().Total() != 0 {
			t.Error("the groups stay after the rescue")
		}
	})
}

// A new worker gets all memberships in pieces. It doesn't get a confirmed piece again, and stores
// each membership when the agent and its groups are there.
func TestStream_NewWorker(t *testing.T) {
	if testing.Short() {
		t.Skip("thousands of rows: not with -short")
	}
	inBubble(t, func(t *testing.T) {
		const agents = groupbatch.MaxEntries + 2048
		master, sink := newDatabase(t, 0, true), &countingSink{Store: newDatabase(t, 0, false)}
		check.Must(t, master.InsertGroup(t.Context(), "late"))
		addAgents(t, master, 1, agents-1, "default")
		addAgents(t, master, agents, agents, "late", "web")
		sink.allowed.Store(3) // the first batch and the first piece
		m, _ := runMaster(t, master, early)
		w, end, _ := connect(t, "w1", m, sink)
		pairtest.Quiet(5 * time.Second)
		if s, _ := m.Status("w1"); w.Ready() || !s.Problem.Exists() || sink.entries.Load() != groupbatch.MaxEntries {
			t.Errorf("after one piece: ready %t, %d entries, %+v", w.Ready(), sink.entries.Load(), s)
		}
		sink.allowed.Store(0)
		pairtest.Quiet(5 * time.Second)
		// Half of the buckets lack an agent, and have five each.
		if s, _ := m.Status("w1"); !w.Ready() || s.Problem.Exists() || sink.entries.Load() != groupbatch.MaxEntries+5*2048 {
			t.Errorf("in the end: ready %t, %d entries, %+v", w.Ready(), sink.entries.Load(), s)
		}
		addAgents(t, sink.Store, 1, agents)
		pairtest.Quiet(2*fileDelay + time.Second)
		end.Log.Want(t, fmt.Sprintf("agents=1 first=%d", agents))
		check.Must(t, sink.InsertGroup(t.Context(), "late"))
		pairtest.Quiet(time.Second)
		sameGroups(t, master, sink.Store, agents)
	})
}

// A worker that needs Wazuh's messages gets what it missed while only subscribed workers were
// connected, and is ready at once.
func TestStream_BesideAnOlderWorker(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		src, fresh, older := &countingSource{Store: newDatabase(t, 3, true)}, newDatabase(t, 3, false), newDatabase(t, 3, false)
		m, _ := runMaster(t, src, early)
		connect(t, "new", m, fresh)
		w, _, stop := connect(t, "old", m, struct{ Sink }{older})
		assign(t, src.Store, "syncreq", 1, "web")
		pairtest.Quiet(15 * time.Second)
		sameGroups(t, src.Store, older, 3)
		if !w.Ready() {
			t.Error("the worker without the feature isn't ready")
		}
		stop()
		assign(t, src.Store, "syncreq", 2, "db")
		pairtest.Quiet(15 * time.Second)
		connect(t, "old", m, struct{ Sink }{older})
		pairtest.Quiet(subscribeTime + time.Second)
		sameGroups(t, src.Store, older, 3)
		sameGroups(t, src.Store, fresh, 3)
	})
}

// Whatever happens on either node, and in whichever order keys, groups and memberships arrive, the
// worker ends up with the master's groups.
func TestStream_Converges(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		type step struct {
			kind   int
			id     agent.ID
			groups []string
			pause  time.Duration
		}
		ids := []agent.ID{1, 2, 3, 4097, 4098}
		steps := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) step {
			return step{
				rapid.IntRange(0, 9).Draw(t, "kind"), rapid.SampledFrom(ids).Draw(t, "id"),
				rapid.SliceOfNDistinct(rapid.SampledFrom([]string{"default", "web", "db"}), 0, 3, rapid.ID).Draw(t, "groups"),
				rapid.SampledFrom([]time.Duration{0, 0, batchPause, 11 * time.Second}).Draw(t, "pause"),
			}
		}), 10, 40).Draw(rt, "steps")
		inBubble(t, func(t *testing.T) {
			ctx, master, worker := t.Context(), newDatabase(t, 0, true), newDatabase(t, 0, false)
			m, _ := runMaster(t, master, early)
			_, _, stop := connect(t, "w1", m, worker)
			for _, s := range steps {
				db := []*agentdb.Store{master, worker}[s.kind%2]
				switch s.kind / 2 {
				case 0, 1:
					addAgents(t, db, s.id, s.id)
					err := db.SetGroups(ctx, agentdb.GroupChange{Mode: agentdb.GroupsOverride, Sync: "synced", Data: []agentdb.AgentGroups{{ID: s.id, Groups: s.groups}}})
					if err != nil && !errors.Is(err, agentdb.ErrSetGroups) {
						t.Fatal(err)
					}
				case 2:
					check.Must(t, db.DeleteAgent(ctx, s.id))
				case 3:
					check.Must(t, db.DeleteGroup(ctx, "web"))
				default:
					stop()
					_, _, stop = connect(t, "w1", m, worker)
				}
				pairtest.Quiet(s.pause)
			}
			if names, _ := worker.GroupNames(ctx); !slices.Contains(names, "web") {
				check.Must(t, worker.InsertGroup(ctx, "web"))
			}
			for _, id := range ids {
				addAgents(t, worker, id, id)
			}
			pairtest.Quiet(25 * time.Second)
			sameGroups(t, master, worker, 4098)
			if n, first := worker.Waiting(); n != 0 {
				t.Errorf("%d memberships still wait, first that of agent %v", n, first)
			}
		})
	})
}
