package agentdb

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/agents/db/agentrecord"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/ledgertest"
)

// eligibleNode returns a worker's store with the agents 1 to 3, and with the given groups
// and their directories.
func eligibleNode(t *testing.T, groups ...string) *Store {
	t.Helper()
	home := t.TempDir()
	check.Must(t, os.MkdirAll(filepath.Join(home, "queue", "db"), 0o750))
	s := startAt(t, Options{Path: filepath.Join(home, "queue", "db", "global.db"), AllowWrites: true})
	for id := agent.ID(1); id <= 3; id++ {
		addAgent(t, s, id, "agent"+id.String())
	}
	for _, name := range groups {
		check.Must(t, os.MkdirAll(s.groupDir(name), 0o750))
		check.Must(t, s.InsertGroup(t.Context(), name))
	}
	return s
}

func lead(t *testing.T, s *Store, l *ledgertest.Ledger) *ledgertest.Lease {
	t.Helper()
	lease := l.Elect()
	check.Must(t, s.Lead(t.Context(), lease))
	return lease
}

func join(ctx context.Context, s *Store, id agent.ID, groups ...string) error {
	return s.SetGroups(ctx, GroupChange{Mode: GroupsAppend, Sync: syncReq, Data: []AgentGroups{{ID: id, Groups: groups}}})
}

// wantGroups checks the groups, and the memberships in both the rows and the roster.
func wantGroups(t *testing.T, s *Store, want string) {
	t.Helper()
	var g groupTables
	check.Must(t, s.read(t.Context(), func(c *sqlitedb.Conn) (err error) { g, err = readGroupTables(c); return err }))
	if got := fmt.Sprint(g.names, " ", g.members); got != want {
		t.Errorf("groups and members: %s, want %s", got, want)
	}
	for r := range s.roster.after(beforeAll) {
		if r.group != g.members[r.id] {
			t.Errorf("the roster has the groups %q for agent %v", r.group, r.id)
		}
	}
}

func TestLead_TheNextMasterHasEveryChange(t *testing.T) {
	var l ledgertest.Ledger
	ctx := t.Context()
	first := eligibleNode(t, "default", "web", "old")
	check.Must(t, join(ctx, first, 1, "web", "default"))
	lease := lead(t, first, &l)
	check.Must(t, first.InsertGroup(ctx, "db"))
	check.Must(t, join(ctx, first, 1, "db"))
	check.Must(t, join(ctx, first, 2, "old"))
	check.Must(t, join(ctx, first, 3, "web"))
	check.Must(t, first.DeleteGroup(ctx, "old"))
	check.Must(t, first.DeleteAgent(ctx, 3))
	if n := len(slices.Collect(lease.All(ledger.Members))); n != 2 {
		t.Errorf("the ledger has the groups of %d agents", n)
	}

	// Fail over to an outdated standby. It has old memberships and lacks the directory of
	// the group "db". It also has a group "new" that the first master never inserted, and
	// the empty directory of a deleted group.
	next := eligibleNode(t, "default", "web", "old", "new", "deleted")
	check.Must(t, os.WriteFile(filepath.Join(next.groupDir("new"), "agent.conf"), nil, 0o600))
	check.Must(t, join(ctx, next, 2, "old"))
	check.Must(t, join(ctx, next, 3, "web"))
	check.Must(t, os.Remove(next.groupDir("old")))
	lease = lead(t, next, &l)
	wantGroups(t, next, "[db default new web] map[001:web,default,db 002:default]")
	if _, err := os.Stat(next.groupDir("db")); err != nil {
		t.Errorf("a group with members has no directory: %v", err)
	}
	if _, committed := lease.Get(ledger.Groups, "new"); !committed {
		t.Error("the group of a replicated directory isn't in the ledger")
	}
	if _, err := os.Stat(next.groupDir("deleted")); err == nil {
		t.Error("the empty directory is still there, and would bring its group back")
	}
}

func TestLead_CorrectsEnrolmentTimesAfterwards(t *testing.T) {
	skipIfShort(t)
	synctest.Test(t, func(t *testing.T) {
		const agents = 2*dateBatch + 1
		var l ledgertest.Ledger
		s := start(t)
		insert(t, s, agents)
		changes := make([]ledger.Change, agents)
		for i := range changes {
			changes[i] = agentrecord.Line{Serial: uint64(i + 1), Added: 5, Text: agent.NewSecret(fmt.Sprintf("%03d agent any %064x", i+1, i+1))}.Put()
		}
		repeated := agentrecord.Line{Serial: agents + 1, Added: 1600000000, Text: agent.NewSecret("2 again any otherkey")}
		check.Must(t, lead(t, s, &l).Commit(t.Context(), append(changes, repeated.Put())...))
		lead(t, s, &l)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		check.Must(t, s.RunDateCorrection(ctx))
		if got := dump(t, s, "SELECT DISTINCT date_add FROM agent WHERE id > 0"); got != `[{"date_add":5}]` {
			t.Errorf("enrolment times: %s", got)
		}
	})
}

// Inserting an enrolled agent or deleting a removed one must not commit to the ledger,
// because the key store has already committed the change of the agent's groups.
func TestLead_EnrolmentNeedsNoCommitOfItsOwn(t *testing.T) {
	var l ledgertest.Ledger
	ctx, s := t.Context(), eligibleNode(t, "default")
	lease := lead(t, s, &l)
	check.Must(t, lease.Commit(ctx, agentrecord.SetGroups(3, "default"), agentrecord.SetGroups(4, "fresh,default"), agentrecord.SetGroups(5, "default")))
	before := l.Commits()
	check.Must(t, s.DeleteRemovedAgent(ctx, 3))
	addAgent(t, s, 3, "successor")
	addAgent(t, s, 4, "enrolled")
	check.Must(t, s.FollowAgents(ctx, []NewAgent{{ID: 5, Name: "found in client.keys"}}))
	wantGroups(t, s, "[default fresh] map[003:default 004:fresh,default 005:default]")
	if n := l.Commits() - before; n != 0 || len(s.roster.pendingGroups()) != 3 {
		t.Errorf("%d commits; groups to send to the workers: %v", n, s.roster.pendingGroups())
	}
}

func TestLead_ABatchIsOneCommitAndKeepalivesDoNotDependOnIt(t *testing.T) {
	for _, deposed := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			var l ledgertest.Ledger
			ctx, s := t.Context(), eligibleNode(t, "web")
			lead(t, s, &l)
			wantErr, want, commits := error(nil), "[web] map[001:web 002:web 003:web]", l.Commits()+1
			if deposed {
				l.Elect()
				wantErr, want, commits = ledger.ErrDeposed, "[web] map[]", l.Commits()
			}
			var callers sync.WaitGroup
			call := func(want error, f func() error) {
				callers.Go(func() {
					if err := f(); !errors.Is(err, want) {
						t.Errorf("error %v, want %v", err, want)
					}
				})
				synctest.Wait()
			}
			busy := make(chan struct{})
			call(nil, func() error { return s.runExclusive(ctx, func(context.Context) error { <-busy; return nil }) })
			for id := agent.ID(1); id <= 3; id++ {
				call(wantErr, func() error { return join(ctx, s, id, "web") })
				call(nil, func() error { return s.UpdateKeepalive(ctx, id, "active", synced) })
			}
			close(busy)
			callers.Wait()
			wantGroups(t, s, want)
			if l.Commits() != commits {
				t.Errorf("%d commits, want %d", l.Commits(), commits)
			}
		})
	}
}

func TestLead_ADeposedMasterNeitherAcceptsNorRefuses(t *testing.T) {
	var l ledgertest.Ledger
	ctx, s := t.Context(), eligibleNode(t, "default", "web")
	lead(t, s, &l)
	check.Must(t, join(ctx, s, 1, "web"))
	l.Elect()
	results := map[string]error{
		"no change": join(ctx, s, 1, "web"), "unknown agent": join(ctx, s, 9, "web"), "delete an agent": s.DeleteAgent(ctx, 1),
		"new group": s.InsertGroup(ctx, "db"), "existing group": s.InsertGroup(ctx, "web"),
		"delete a group": s.DeleteGroup(ctx, "web"), "unknown group": s.DeleteGroup(ctx, "db"),
	}
	s.Follow()
	results["a late request"] = join(ctx, s, 2, "web")
	for name, err := range results {
		if _, refused := errors.AsType[*QueryError](err); refused || !errors.Is(err, ledger.ErrDeposed) {
			t.Errorf("%s: %v", name, err)
		}
	}
	wantGroups(t, s, "[default web] map[001:web]")

	check.Must(t, s.InsertGroup(ctx, "db")) // a worker may still add groups and store the master's assignments
	check.Must(t, s.SetSyncGroups(ctx, []byte(`[{"id":2,"groups":["db"]}]`)))
	check.Must(t, s.Lead(ctx, nil))
	check.Must(t, join(ctx, s, 3, "db"))
	wantGroups(t, s, "[db default web] map[001:web 002:db 003:db]")
}

func TestLead_ResignsIfCommittedGroupsCannotBeStored(t *testing.T) {
	var l ledgertest.Ledger
	s := eligibleNode(t)
	lease := lead(t, s, &l)
	err := s.writeGroups(t.Context(), func(tx *tx) error { // violate a deferred foreign key, so that SQLite's commit fails
		return errors.Join(tx.exec("PRAGMA defer_foreign_keys = ON"), tx.insertRelation(1, relation{group: 99}))
	})
	if !errors.Is(err, ledger.ErrDeposed) || lease.Resigned() == nil {
		t.Errorf("error %v, resigned with %v", err, lease.Resigned())
	}
}

func TestLead_NeitherSQLNorARestoreChangesGroups(t *testing.T) {
	var l ledgertest.Ledger
	ctx, s := t.Context(), eligibleNode(t, "default", "web")
	lead(t, s, &l)
	check.Must(t, join(ctx, s, 1, "default"))
	_, err := s.Backup(ctx)
	check.Must(t, err)
	check.Must(t, join(ctx, s, 1, "web"))
	for statement, want := range map[string]error{
		"DELETE FROM belongs": ErrReplicated, "INSERT INTO `group` (name) VALUES ('db')": ErrReplicated,
		"DELETE FROM agent WHERE id = 1": ErrReplicated, "UPDATE agent SET os_name = 'Debian'": nil,
	} {
		if _, err := s.SQL(ctx, statement, true); !errors.Is(err, want) {
			t.Errorf("%s: %v", statement, err)
		}
	}
	check.Must(t, s.Restore(ctx, "", false))
	wantGroups(t, s, "[default web] map[001:default,web]")
}

func TestFollow_ReportsOnlyTheNodesOwnAgents(t *testing.T) {
	var l ledgertest.Ledger
	ctx, s := t.Context(), eligibleNode(t)
	lead(t, s, &l)
	check.Must(t, s.SetSyncInfo(ctx, fullReport(1, 1, "self", 1700000000, agent.Active)))
	check.Must(t, s.SetSyncInfo(ctx, fullReport(2, 3, "other", 1700000000, agent.Active)))
	s.Follow()
	check.Must(t, s.ReportAll(ctx, "self"))
	chunks, _, _, err := s.PendingWhole(ctx, agent.Manager, 10)
	check.Must(t, err)
	if len(chunks) != 1 || strings.Count(string(chunks[0]), `"id":`) != 1 || !strings.Contains(string(chunks[0]), `"node_name":"self"`) {
		t.Errorf("report: %s", chunks)
	}
}

func BenchmarkLead(b *testing.B) {
	const agents = 100_000
	var l ledgertest.Ledger
	s, lease := start(b), l.Elect()
	insert(b, s, agents)
	changes := make([]ledger.Change, 0, 2*agents)
	for id := agent.ID(1); id <= agents; id++ {
		text := agent.NewSecret(fmt.Sprintf("%v agent any %064x", id, int(id)))
		changes = append(changes, agentrecord.SetGroups(id, "default"), agentrecord.Line{Serial: uint64(id), Added: 1700000000, Text: text}.Put())
	}
	if err := errors.Join(s.Lead(b.Context(), lease), lease.Commit(b.Context(), changes...), s.Lead(b.Context(), lease)); err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		if err := s.Lead(b.Context(), l.Elect()); err != nil {
			b.Fatal(err)
		}
	}
}
