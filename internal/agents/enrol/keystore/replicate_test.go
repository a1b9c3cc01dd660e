package keystore

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/agents/db/agentrecord"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/sorted"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/ledgertest"
)

// elected is a master's store during one term.
type elected struct {
	*Store
	dir   string
	lease *ledgertest.Lease
	stop  func()
}

// elect starts a term in a new home whose client.keys has the given text.
func elect(t *testing.T, l *ledgertest.Ledger, text string, o Options) elected {
	t.Helper()
	root, dir := homeInMemory(t)
	write(t, dir, layout.Keys, text)
	lease := l.Elect()
	o.Ledger, o.Committed = lease, Observe(l.Feed())
	s, stop := start(t, root, o)
	return elected{s, dir, lease, stop}
}

func (e elected) text(t *testing.T) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(e.dir, layout.Keys))
	check.Must(t, err)
	return string(data)
}

// undone returns the contents of the saved copies of client.keys.
func (e elected) undone(t *testing.T) (texts []string) {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(e.dir, layout.UndoneDir, "*"))
	check.Must(t, err)
	for _, name := range names {
		data, err := os.ReadFile(name)
		check.Must(t, err)
		texts = append(texts, string(data))
	}
	return texts
}

func TestLedger_TheNextMasterHasEverything(t *testing.T) {
	var l ledgertest.Ledger
	first := elect(t, &l, "# by hand\n001 old any aa\n", Options{})
	web, db := mustAdd(t, first.Store, newcomer("web", "any")), mustAdd(t, first.Store, newcomer("db", "any"))
	_, err := first.Remove(t.Context(), "001", false)
	check.Must(t, err)
	_, err = first.Remove(t.Context(), db.ID, true)
	check.Must(t, err)

	next := elect(t, &l, "", Options{})
	wantFile(t, next.dir, layout.Keys, "# by hand\n002 web any key-of-web\n001 !old any aa\n")
	wantFile(t, next.dir, layout.AgentTimestamps, "002 web any "+web.Added.Format(time.DateTime)+"\n")
	if e := mustAdd(t, next.Store, newcomer("mail", "any")); e.ID != "004" {
		t.Errorf("the next agent got id %s, although 003 was used and purged", e.ID)
	}
	if _, founded := first.TookOver(); founded || !next.Inherited("002") || next.Inherited("004") {
		t.Error("want only agent 002 of the second master to count as inherited")
	}
}

func TestLedger_MarksUndeliveredKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l ledgertest.Ledger
		first := elect(t, &l, "", Options{CheckInterval: time.Second})
		add := func(name string) Entry {
			a := newcomer(name, "any")
			a.Undelivered = true
			return mustAdd(t, first.Store, a)
		}
		lost, removed, delivered, later := add("lost"), add("removed"), add("delivered"), add("later")
		first.Delivered(removed, 0) // is committed together with the removal below, and must not restore the key
		_, err := first.Remove(t.Context(), removed.ID, true)
		check.Must(t, err)
		first.Delivered(delivered, 0)
		first.Delivered(later, time.Minute)
		first.Delivered(Entry{ID: lost.ID, Name: "an earlier agent with this id"}, 0)
		time.Sleep(2 * time.Second) // simulated time
		first.stop()

		next := elect(t, &l, "", Options{})
		defer next.stop()
		if got := next.Undelivered(); !slices.EqualFunc(got, []Entry{lost, later}, Entry.Same) || next.Len() != 3 {
			t.Errorf("%d agents, undelivered: %v", next.Len(), got)
		}
	})
}

func TestLedger_AdoptsOverTheNodesOwnFile(t *testing.T) {
	const committed = "001 a any aa\n002 b any bb\n003 !c any cc\n"
	for _, tt := range []struct {
		name, own, want  string
		rewritten, saved bool
	}{
		{"equal", committed, committed, false, false},
		{"in another order", "003 !c any cc\n002 b any bb\n001 a any aa\n", "003 !c any cc\n002 b any bb\n001 a any aa\n", false, false},
		{"lagging", "001 a any aa\n003 c any cc\n", committed, true, false},
		{"with another key for an id", "001 a any xx\n", committed, true, true},
		{"with a key of its own", committed + "009 x any xx\n", committed, true, true},
		{"cut off", "001 a any aa\n002 b an", committed, true, false},
		{"from an editor", strings.ReplaceAll(committed, "\n", "\r\n"), committed, true, false},
		{"unreadable", "\xff\xfe0\x000\x001\x00", committed, true, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var l ledgertest.Ledger
			elect(t, &l, committed, Options{})
			root, dir := homeInMemory(t)
			write(t, dir, layout.Keys, tt.own)
			write(t, dir, layout.KeysMark, "damaged")
			before, err := root.Stat(layout.Keys)
			check.Must(t, err)
			s, _ := start(t, root, Options{Ledger: l.Elect(), Committed: Observe(l.Feed())})
			check.Must(t, s.Refresh(t.Context()))
			wantFile(t, dir, layout.Keys, tt.want)
			if after, err := root.Stat(layout.Keys); err != nil || os.SameFile(before, after) == tt.rewritten {
				t.Errorf("want rewritten = %v; error %v", tt.rewritten, err)
			}
			if saved := (elected{dir: dir}).undone(t); slices.Equal(saved, []string{tt.own}) != tt.saved {
				t.Errorf("saved copies: %q", saved)
			}
		})
	}
}

func TestLedger_PurgedKeysAreNotEdits(t *testing.T) {
	const lagging = "001 a any aa\n002 b any bb\n003 c any cc\n"
	var l ledgertest.Ledger
	first := elect(t, &l, lagging, Options{})
	for _, id := range []string{"001", "003"} {
		_, err := first.Remove(t.Context(), id, true)
		check.Must(t, err)
	}
	next := elect(t, &l, lagging, Options{})
	if text, saved := next.text(t), next.undone(t); text != "002 b any bb\n" || len(saved) > 0 {
		t.Errorf("file %q, saved copies %q", text, saved)
	}
}

func TestLedger_ABatchWithItsGroupsIsOneCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l ledgertest.Ledger
		root, _ := homeInMemory(t)
		lease := l.Elect()
		s, err := Open(root, Options{Ledger: lease, Committed: Observe(l.Feed())})
		check.Must(t, err)
		var tasks sync.WaitGroup
		defer tasks.Wait()
		defer s.Close()
		before := l.Commits()
		for i, groups := range [][]string{nil, {"web"}, {"web", "db", "web"}, {"a@b", "web"}} {
			a := newcomer(fmt.Sprint("agent", i), "any")
			a.Groups = groups
			tasks.Go(func() { _, _ = s.Add(t.Context(), a) })
			synctest.Wait()
		}
		tasks.Go(func() { _ = s.Run(t.Context()) })
		synctest.Wait()
		check.Must(t, s.Refresh(t.Context()))
		if n := l.Commits() - before; n != 1 || s.Len() != 4 {
			t.Errorf("%d commits for %d agents", n, s.Len())
		}
		for id, want := range map[agent.ID]string{1: "", 2: "web", 3: "db,web", 4: ""} {
			if got := agentrecord.Groups(lease, id); got != want {
				t.Errorf("agent %v has the groups %q, want %q", id, got, want)
			}
		}
		if _, exists := lease.Get(ledger.Groups, "db"); !exists {
			t.Error("a group that the ledger didn't have wasn't committed with its member")
		}
	})
}

func TestLedger_GroupsGoWithTheKey(t *testing.T) {
	var l ledgertest.Ledger
	m := elect(t, &l, "001 a any aa\n002 b any bb\n003 c any cc\n3 c2 any cc\n004 d any dd\n", Options{})
	for id := range agent.ID(4) {
		check.Must(t, m.lease.Commit(t.Context(), agentrecord.SetGroups(id+1, "old")))
	}
	for _, id := range []string{"001", "3"} {
		_, err := m.Remove(t.Context(), id, false)
		check.Must(t, err)
	}
	old, _ := m.ByID("002")
	successor := newcomer("b2", "any")
	successor.ID, successor.Replace, successor.Groups = "002", []Entry{old}, []string{"new"}
	mustAdd(t, m.Store, successor)
	write(t, m.dir, layout.Keys, strings.Replace(m.text(t), "004 d any dd\n", "", 1))
	check.Must(t, m.Refresh(t.Context()))
	// Agent 3 keeps its groups, because the id 003 is still in use. So does agent 4: its
	// key was deleted by hand, and the groups stay until its database row is deleted.
	for id, want := range map[agent.ID]string{1: "", 2: "new", 3: "old", 4: "old"} {
		if got := agentrecord.Groups(m.lease, id); got != want {
			t.Errorf("agent %v has the groups %q, want %q", id, got, want)
		}
	}
}

func TestLedger_ADeposedMasterNeitherAcceptsNorRefuses(t *testing.T) {
	var l ledgertest.Ledger
	old := elect(t, &l, "001 a any aa\n", Options{})
	l.Elect()
	add := func(name string) error { _, err := old.Add(t.Context(), newcomer(name, "any")); return err }
	remove := func(id string) error { _, err := old.Remove(t.Context(), id, false); return err }
	results := map[string]error{
		"new name": add("b"), "taken name": add("a"), "known id": remove("001"), "unknown id": remove("009"), "confirm": old.Confirm(t.Context()),
	}
	old.stop()
	results["after Close"] = add("c")
	for name, err := range results {
		if !errors.Is(err, ledger.ErrDeposed) {
			t.Errorf("%s: %v", name, err)
		}
	}
	wantFile(t, old.dir, layout.Keys, "001 a any aa\n")
}

func TestLedger_ResignsIfACommittedKeyCannotBeWritten(t *testing.T) {
	var l ledgertest.Ledger
	m := elect(t, &l, "", Options{})
	mustAdd(t, m.Store, newcomer("a", "any"))
	check.Must(t, m.root.Remove(layout.Keys), m.root.Remove("etc")) // the next write fails
	if _, err := m.Add(t.Context(), newcomer("b", "any")); !errors.Is(err, ledger.ErrDeposed) || m.lease.Resigned() == nil {
		t.Errorf("error %v, resigned with %v", err, m.lease.Resigned())
	}
	wantFile(t, elect(t, &l, "", Options{}).dir, layout.Keys, "001 a any key-of-a\n002 b any key-of-b\n")
}

// Additions, removals, hand edits and takeovers in any order leave the ledger with exactly
// the lines of the master's file.
func TestLedger_FollowsTheFile(t *testing.T) {
	for seed := range uint64(4) {
		r, o := rand.New(rand.NewPCG(seed, 0)), Options{Purge: seed%2 == 0}
		var l ledgertest.Ledger
		m := elect(t, &l, "# twice\n# twice\n001 keeper any kk\n", o)
		for step := range 60 {
			a := newcomer(fmt.Sprint("agent", r.IntN(6)), "any")
			old, taken := m.ByName(a.Name)
			switch action := r.IntN(8); {
			case action == 0:
				m = elect(t, &l, []string{"", m.text(t)}[r.IntN(2)], o)
			case action == 1:
				write(t, m.dir, layout.Keys, fmt.Sprintf("%d hand%d any hh\n%s", 1000*(step+1), step, m.text(t)))
				check.Must(t, m.Refresh(t.Context()))
			case taken && action == 2:
				write(t, m.dir, layout.Keys, strings.Replace(m.text(t), lineText(old), "", 1))
				check.Must(t, m.Refresh(t.Context()))
			case taken && action < 5:
				_, err := m.Remove(t.Context(), old.ID, action == 3)
				check.Must(t, err)
			default:
				a.Replace = []Entry{old}
				mustAdd(t, m.Store, a)
			}
			var committed []string
			for record := range m.lease.All(ledger.Keys) {
				if line, ok := agentrecord.ParseLine(record); ok {
					committed = append(committed, line.Text.Reveal()+"\n")
				}
			}
			sort.Strings(committed)
			if file := sorted.Strings(strings.Lines(m.text(t))); !slices.Equal(file, committed) {
				t.Fatalf("seed %d, step %d:\nfile   %q\nledger %q", seed, step, file, committed)
			}
		}
	}
}

func BenchmarkAdopt(b *testing.B) {
	var text strings.Builder
	for id := 1; id <= 100_000; id++ {
		fmt.Fprintf(&text, "%03d agent-%d any %064x\n", id, id, id)
	}
	var l ledgertest.Ledger
	root, dir := newHome(b)
	write(b, dir, layout.Keys, text.String())
	open := func() {
		s, err := Open(root, Options{Ledger: l.Elect(), Committed: Observe(l.Feed())})
		check.Must(b, err)
		check.Must(b, s.Close())
	}
	open()
	for b.Loop() {
		open()
	}
}
