package ledger_test

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/ledgertest"
)

var table = &ledger.Declaration{
	Name:         "things",
	Holds:        "things",
	Storage:      ledger.MasterTable,
	OnRestore:    ledger.GoBack,
	IfUnreadable: ledger.SetAside,
	IsLarge:      true,
	Check: func(_ string, value []byte) error {
		if string(value) == "bad" {
			return errors.New("it is bad")
		}
		return nil
	},
}

func newHome(t *testing.T) confine.Dir {
	home, err := confine.Open(t.TempDir())
	check.Must(t, err, home.MkdirAll(layout.DatabaseDir, 0o750))
	t.Cleanup(func() { _ = home.Close() })
	return home
}

func open(t *testing.T, home confine.Dir, lease ledger.Lease) *ledger.Store {
	s := ledgertest.Master(home, lease).Store(table)
	_, err := s.Load(t.Context())
	check.Must(t, err)
	return s
}

func TestStore_SurvivesTheBeginningAndEndOfAnElection(t *testing.T) {
	a, b, l := newHome(t), newHome(t), new(ledgertest.Ledger)
	check.Must(t, open(t, a, nil).Commit(t.Context(), ledger.Records{"kept": []byte("1"), "deleted": []byte("2")}))
	deposed := open(t, a, l.Elect())
	check.Must(t, open(t, b, l.Elect()).Commit(t.Context(), ledger.Records{"deleted": nil, "added": []byte("3")}))
	if err := deposed.Commit(t.Context(), ledger.Records{"late": []byte("4")}); !errors.Is(err, ledger.ErrDeposed) || len(deposed.All()) != 2 {
		t.Errorf("a deposed master's commit: %v, %q", err, deposed.All())
	}
	open(t, a, l.Elect())
	if got := open(t, a, nil).All(); len(got) != 2 || string(got["kept"]) != "1" || string(got["added"]) != "3" {
		t.Errorf("the fixed master has %q", got)
	}
	if info, err := a.Stat(table.Path()); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the file: %v, %v", info, err)
	}
}

func TestStore_SavesChangesOfALargeTableSeparately(t *testing.T) {
	home := newHome(t)
	s := open(t, home, nil)
	commit := func(records ledger.Records) {
		t.Helper()
		if err := s.Commit(t.Context(), records); err != nil {
			t.Fatal(err)
		}
		if !open(t, home, nil).All().Equal(s.All()) {
			t.Fatal("the files differ from the table")
		}
	}
	commit(ledger.Records{"large": make([]byte, 100_000), "a": {1}, "b": {1}})
	name := table.Path()
	before, _ := home.ReadFile(name)
	commit(ledger.Records{"a": nil, "b": {2}})
	commit(ledger.Records{"c": {3}})
	if after, _ := home.ReadFile(name); !bytes.Equal(before, after) {
		t.Error("small changes have rewritten the table")
	}
	stale, _ := home.ReadFile(name + ".changes")
	commit(ledger.Records{"large": make([]byte, 100_001), "b": {4}})
	if err := home.WriteFile(name+".changes", stale, 0o600); err != nil { // as after a crash
		t.Fatal(err)
	}
	if b := open(t, home, nil).All()["b"]; b[0] != 4 {
		t.Errorf("outdated changes were applied: %v", b)
	}
}

// watch runs a master's tables until the test ends.
func watch(t *testing.T, home confine.Dir, lease ledger.Lease) (*ledger.Store, *status.Board) {
	health := status.NewBoard()
	tables := ledger.NewTables(ledger.Config{Home: home, IsMaster: true, Lease: lease, Health: health})
	store := tables.Store(table)
	go tables.Run(t.Context())
	awaitRetries()
	return store, health
}

// awaitRetries returns between two retries, so that none reads a file that the test is writing.
func awaitRetries() {
	time.Sleep(time.Minute)
	synctest.Wait()
}

func wantConditions(t *testing.T, health *status.Board, want ...string) {
	t.Helper()
	awaitRetries()
	var got []string
	for _, c := range health.All() {
		got = append(got, c.Name)
	}
	if !slices.Equal(got, want) {
		t.Errorf("the conditions are %q, want %q", got, want)
	}
}

func TestStore_ADamagedRecordCostsOnlyItself(t *testing.T) {
	for _, isElected := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			home := newHome(t)
			elect := func() ledger.Lease { return nil }
			if isElected {
				l := new(ledgertest.Ledger)
				elect = func() ledger.Lease { return l.Elect() }
			}
			check.Must(t, open(t, home, elect()).Commit(t.Context(), ledger.Records{"a": []byte("good"), "b": []byte("bad")}))

			s, health := watch(t, home, elect())
			wantConditions(t, health, "state-damaged:things")
			aside, _ := fs.Glob(home.FS(), layout.DamagedTableFiles)
			if len(aside) != 1 || len(s.All()) != 1 || len(s.Gaps(t.Context())) != 1 {
				t.Fatalf("set aside %q, kept %q, and has the gaps %v", aside, s.All(), s.Gaps(t.Context()))
			}
			if text, _ := home.ReadFile(aside[0]); !bytes.Contains(text, []byte(`"b"`)) {
				t.Errorf("%s lacks the damaged record: %s", aside[0], text)
			}

			check.Must(t, home.Remove(aside[0]))
			wantConditions(t, health)
			if got := open(t, home, elect()).All(); len(got) != 1 {
				t.Errorf("the next master has %q", got)
			}
		})
	}
}

func TestStore_TakesARepairedFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		home := newHome(t)
		check.Must(t, home.WriteFile(table.Path(), []byte(`{"version":2}`), 0o600))
		s, health := watch(t, home, nil)
		wantConditions(t, health, "state-unreadable:things")

		repaired, _ := table.Encode(ledger.Records{"a": {1}})
		check.Must(t, home.WriteFile(table.Path(), repaired, 0o600))
		wantConditions(t, health)
		<-s.Opened()
		if err := s.Commit(t.Context(), ledger.Records{"a": {2}}); err == nil {
			t.Error("an owner that hasn't seen the records can commit")
		}
		if got, err := s.Load(t.Context()); err != nil || got["a"][0] != 1 {
			t.Errorf("got %v, %v", got, err)
		}
	})
}

func TestStore_RepeatsAFailedWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		home := newHome(t)
		s, health := watch(t, home, nil)
		check.Must(t, home.RemoveAll(layout.DatabaseDir))
		if err := s.Follow(t.Context(), ledger.Records{"a": {1}}); err == nil {
			t.Fatal("the write has succeeded")
		}
		wantConditions(t, health, "state-unsaved:things")

		check.Must(t, home.MkdirAll(layout.DatabaseDir, 0o750))
		wantConditions(t, health)
		if got := open(t, home, nil).All(); len(got) != 1 {
			t.Errorf("the file has %v", got)
		}
	})
}

func TestRestore_KeepsRecordsWithoutAValue(t *testing.T) {
	d := &ledger.Declaration{OnRestore: ledger.GoBack, Revoke: func(_ string, value []byte) []byte { return value }}
	backup := ledger.Collect(slices.Values([]ledger.Record{{Key: "a"}}))
	outcome := ledger.Declarations{d}.Restore(map[*ledger.Declaration]ledger.Restore{d: {Backup: backup}}, time.Time{})
	if changes := backup.ChangesTo(outcome.Tables[d]); len(changes) > 0 {
		t.Errorf("the restore makes the changes %v", changes)
	}
}

func TestGaps_AreBounded(t *testing.T) {
	var gaps ledger.Gaps
	var last ledger.Gap
	for day := range 100 {
		from := time.Date(2020, 1, day, 0, 0, 0, 0, time.UTC)
		last = ledger.Gap{Cause: ledger.Restored, From: from, Until: from.Add(time.Hour)}
		gaps = gaps.With(last)
	}
	if len(gaps) != 16 || !gaps[0].Overlaps(last.From, last.Until) {
		t.Errorf("got %v", gaps)
	}
}

// FuzzRead checks that a table's file either fails to load, or survives being written again.
func FuzzRead(f *testing.F) {
	f.Add([]byte(`{"version":1,"records":{"a":"AQ==","b":null}}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		read := func(string) ([]byte, error) { return text, nil }
		first, err := table.Read(read)
		if err != nil || len(text) > 32<<10 { // a larger one would be its own file of changes
			return
		}
		text, err = table.Encode(first)
		check.Must(t, err)
		if again, err := table.Read(read); err != nil || !again.Equal(first) {
			t.Errorf("%q became %q: %v", first, again, err)
		}
	})
}

func TestStore_AFailedWriteChangesNothing(t *testing.T) {
	home := newHome(t)
	s := open(t, home, nil)
	check.Must(t, os.Mkdir(filepath.Join(home.Name(), table.Path()), 0o750))
	if err := s.Commit(t.Context(), ledger.Records{"key": []byte("1")}); err == nil || len(s.All()) != 0 {
		t.Errorf("Commit: %v, %q", err, s.All())
	}
}
