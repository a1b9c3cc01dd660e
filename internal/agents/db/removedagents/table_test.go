package removedagents

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
	"testudo/internal/testkit/check"
)

func newHome(t testing.TB) confine.Dir {
	dir := t.TempDir()
	check.Must(t, os.MkdirAll(filepath.Join(dir, layout.DatabaseDir), 0o750))
	home, err := confine.Open(dir)
	check.Must(t, err)
	t.Cleanup(func() { home.Close() })
	return home
}

func open(t testing.TB, home confine.Dir) *Table {
	return Open(t.Context(), ledger.NewTables(ledger.Config{Home: home}).Store(State))
}

func one(id agent.ID, groups string) []Agent { return []Agent{{ID: id, Name: 7, Groups: groups}} }

// series returns agents whose ids are in sequence.
func series(first agent.ID, count int) (agents []Agent) {
	for i := range agent.ID(count) {
		agents = append(agents, Agent{ID: first + i, Name: agent.HashName(strconv.Itoa(int(i))), Groups: "ci,web"})
	}
	return agents
}

func wantGroups(t *testing.T, table *Table, id agent.ID, want ...string) {
	t.Helper()
	var got []string
	for _, a := range table.Holders(id) {
		got = append(got, a.Groups)
	}
	if !slices.Equal(got, want) {
		t.Errorf("agent %v has the groups %q, want %q", id, got, want)
	}
}

func TestTable_MasterDecides(t *testing.T) {
	ctx, home := t.Context(), newHome(t)
	master, worker := open(t, home), InMemory(nil)
	worker.Add(ctx, slices.Concat(one(1, "outdated"), one(2, "newer-than-backup")), false)
	master.Add(ctx, one(1, "web"), true)
	check.Must(t, worker.Merge(ctx, master.Records(), Master))
	check.Must(t, master.Merge(ctx, worker.Records(), Worker))
	worker.Add(ctx, one(1, "late"), false)
	master.Add(ctx, one(1, ""), true)
	check.Must(t, worker.Merge(ctx, master.Records(), Master))
	for _, table := range []*Table{open(t, home), worker} {
		wantGroups(t, table, 1, "web")
		wantGroups(t, table, 2, "newer-than-backup")
	}
	if !worker.Records().Equal(master.Records()) {
		t.Error("the tables differ, so each round would send them again")
	}
}

func TestTable_ForgottenGroupDoesNotReturn(t *testing.T) {
	ctx := t.Context()
	master := InMemory(nil)
	master.Add(ctx, slices.Concat(one(1, "web"), one(2, "db,web,web2")), true)
	before := master.Records()
	master.ForgetGroup(ctx, "web")
	check.Must(t, master.Merge(ctx, before, Worker))
	outdatedMaster := InMemory(before)
	check.Must(t, outdatedMaster.Merge(ctx, master.Records(), Worker))
	restored, _ := joinBackup(ledger.Restore{Present: master.Records(), Backup: before})
	for _, table := range []*Table{master, outdatedMaster, InMemory(restored)} {
		wantGroups(t, table, 1, "")
		wantGroups(t, table, 2, "db,web2")
	}
}

func TestTable_RestrictedWorkerOnlyAdds(t *testing.T) {
	ctx := t.Context()
	master, hostile := InMemory(nil), InMemory(nil)
	master.maxBytes = 40 << 10
	master.Add(ctx, one(1, "web"), true)
	for range 3 {
		hostile.Add(ctx, slices.Concat(one(1, "mine"), one(2, "db")), true)
	}
	check.Must(t, master.Merge(ctx, hostile.Records(), RestrictedWorker))
	hostile.Add(ctx, series(1000, 10_000), true)
	check.Must(t, master.Merge(ctx, hostile.Records(), RestrictedWorker))
	wantGroups(t, master, 1, "web")
	wantGroups(t, master, 2, "db")
	if master.size > master.maxBytes/2 {
		t.Errorf("the table has %d bytes", master.size)
	}
	if master.Merge(ctx, ledger.Records{"9": hostile.Records()["0"]}, Worker) == nil {
		t.Error("a block under a wrong key was taken")
	}
}

func TestTable_BoundDropsTheOldestRemovals(t *testing.T) {
	ctx, home := t.Context(), newHome(t)
	table := open(t, home)
	table.maxBytes = 40 << 10
	old := ledger.Records{keyOf(5000): newBlock(one(5000, "old"), 1)}
	check.Must(t, table.Merge(ctx, old, Worker))
	table.Add(ctx, series(10_000, 4000), true)
	changed := table.Changed()
	check.Must(t, table.Merge(ctx, ledger.Records{keyOf(5000): newBlock(series(4864, idsPerBlock), 1)}, Worker))
	select {
	case <-changed:
		t.Error("a dropped block has changed the table, so the rounds would never end")
	default:
	}
	stored := open(t, home)
	wantGroups(t, stored, 5000)
	wantGroups(t, stored, 13_999, "ci,web")
	if stored.size > table.maxBytes || stored.size < table.maxBytes/2 {
		t.Errorf("the table has %d bytes", stored.size)
	}
}

func TestTable_KeepsRecordsWhileItsFileIsUnreadable(t *testing.T) {
	ctx, home := t.Context(), newHome(t)
	open(t, home).Add(ctx, one(1, "web"), true)
	good, err := home.ReadFile(State.Path())
	check.Must(t, err, home.WriteFile(State.Path(), []byte(`{"version":2}`), 0o600))
	table := open(t, home)
	table.Add(ctx, one(2, "db"), true)
	wantGroups(t, table, 2, "db")
	check.Must(t, home.WriteFile(State.Path(), good, 0o600))
	table.save(ctx)
	wantGroups(t, open(t, home), 1, "web")
	wantGroups(t, open(t, home), 2, "db")
}

func TestTable_AYearIsSmall(t *testing.T) {
	ctx, home := t.Context(), newHome(t)
	table := open(t, home)
	table.Add(ctx, series(1, 73_000), true)
	table.Add(ctx, one(73_001, "web"), true)
	for file, limit := range map[string]int64{State.Path(): 1400 << 10, State.ChangesPath(): 5 << 10} {
		info, err := home.Stat(file)
		check.Must(t, err)
		if info.Size() > limit {
			t.Errorf("%s has %d bytes", file, info.Size())
		}
	}
}

// fleet implements Keys and Rows with the names and groups of present agents.
type fleet map[agent.ID]struct {
	name   agent.NameHash
	groups []string
}

func (f fleet) Has(id agent.ID) bool               { return f[id].name != 0 }
func (f fleet) PresentGroups(id agent.ID) []string { return f[id].groups }

func (f fleet) IsFormer(id agent.ID, name agent.NameHash) bool {
	return f.Has(id) && name != 0 && f[id].name != name
}

// IsSameAgent knows that the name 70 was changed to 7.
func (fleet) IsSameAgent(_ agent.ID, a, b agent.NameHash) bool { return a == b || a*b == 490 }

func TestResolver(t *testing.T) {
	table := InMemory(nil)
	for id := range agent.ID(5) {
		table.Add(t.Context(), one(id+1, "web"), true)
	}
	table.Add(t.Context(), []Agent{{ID: 5, Name: 8, Groups: "db"}}, true)
	present := fleet{2: {7, []string{"db"}}, 3: {7, nil}, 4: {8, []string{"db"}}}
	r := Resolver{table, present, present}
	for _, c := range []struct {
		about string
		id    agent.ID
		name  agent.NameHash
		want  string // the results of LastGroups, IsFormer and IsForgotten
	}{
		{"removed", 1, 7, "[web] true false false"},
		{"removed, without a name", 1, 0, "[web] true false false"},
		{"renamed, then removed", 1, 70, "[web] true false false"},
		{"an unknown holder", 1, 9, "[] false true false"},
		{"back in another group", 2, 7, "[db] false false false"},
		{"its groups have gone first", 3, 7, "[web] true false false"},
		{"its id has passed on", 4, 7, "[web] true true false"},
		{"the heir", 4, 8, "[] false false false"},
		{"the heir, without a name", 4, 0, "[] false false false"},
		{"the first of two removed holders", 5, 7, "[web] true true false"},
		{"either of them", 5, 0, "[] false false false"},
		{"no record", 6, 7, "[] false false true"},
		{"the manager", 0, 7, "[] false false false"},
	} {
		groups, isRemoved := r.LastGroups(c.id, c.name)
		if got := fmt.Sprint(groups, isRemoved, r.IsFormer(c.id, c.name), r.IsForgotten(c.id)); got != c.want {
			t.Errorf("%s: got %s, want %s", c.about, got, c.want)
		}
	}
}

// FuzzBlock checks that a block that passes the check can be read and merged.
func FuzzBlock(f *testing.F) {
	f.Add([]byte(newBlock(slices.Concat(one(1, "web,db"), one(2, "")), 1)))
	f.Fuzz(func(t *testing.T, value []byte) {
		if checkBlock("", value) != nil {
			return
		}
		merged := block(nil).merged(value)
		if checkBlock("", merged) != nil || !slices.Equal(merged.all(), block(value).all()) {
			t.Errorf("%q has become %q", value, merged)
		}
	})
}

// BenchmarkAfterAYear measures a table of 73,000 agents.
func BenchmarkAfterAYear(b *testing.B) {
	table := open(b, newHome(b))
	agents := series(1, 73_000)
	table.Add(b.Context(), agents, true)
	b.Run("look up", func(b *testing.B) {
		r := Resolver{table, fleet{}, fleet{}}
		for i := 0; b.Loop(); i++ {
			a := agents[i%len(agents)]
			if _, isRemoved := r.LastGroups(a.ID, a.Name); !isRemoved {
				b.Fatal(a)
			}
		}
	})
	b.Run("remove", func(b *testing.B) {
		for id := agent.ID(73_001); b.Loop(); id++ {
			table.Add(b.Context(), one(id, "web"), true)
		}
	})
}
