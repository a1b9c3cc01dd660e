package ledger_test

import (
	"bytes"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/ledgertest"
)

const table ledger.Table = "things"

func newHome(t *testing.T) confine.Dir {
	home, err := confine.Open(t.TempDir())
	check.Must(t, err, home.MkdirAll(layout.DatabaseDir, 0o750))
	t.Cleanup(func() { _ = home.Close() })
	return home
}

func open(t *testing.T, home confine.Dir, lease ledger.Lease) *ledger.Store {
	s, err := ledger.OpenStore(t.Context(), home, table, lease)
	check.Must(t, err)
	return s
}

func TestStore_SurvivesTheBeginningAndEndOfAnElection(t *testing.T) {
	a, b, l := newHome(t), newHome(t), new(ledgertest.Ledger)
	check.Must(t, open(t, a, nil).Commit(t.Context(), map[string][]byte{"kept": []byte("1"), "deleted": []byte("2")}))
	deposed := open(t, a, l.Elect())
	check.Must(t, open(t, b, l.Elect()).Commit(t.Context(), map[string][]byte{"deleted": nil, "added": []byte("3")}))
	if err := deposed.Commit(t.Context(), map[string][]byte{"late": []byte("4")}); !errors.Is(err, ledger.ErrDeposed) || len(deposed.All()) != 2 {
		t.Errorf("a deposed master's commit: %v, %q", err, deposed.All())
	}
	open(t, a, l.Elect())
	if got := open(t, a, nil).All(); len(got) != 2 || string(got["kept"]) != "1" || string(got["added"]) != "3" {
		t.Errorf("the fixed master has %q", got)
	}
	if info, err := a.Stat(ledger.StorePath(table)); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the file: %v, %v", info, err)
	}
}

func TestStore_SavesChangesOfALargeTableSeparately(t *testing.T) {
	home := newHome(t)
	s := open(t, home, nil)
	s.SaveChangesSeparately()
	commit := func(records map[string][]byte) {
		t.Helper()
		if err := s.Commit(t.Context(), records); err != nil {
			t.Fatal(err)
		}
		if !maps.EqualFunc(open(t, home, nil).All(), s.All(), bytes.Equal) {
			t.Fatal("the files differ from the table")
		}
	}
	commit(map[string][]byte{"large": make([]byte, 100_000), "a": {1}, "b": {1}})
	name := ledger.StorePath(table)
	before, _ := home.ReadFile(name)
	commit(map[string][]byte{"a": nil, "b": {2}})
	commit(map[string][]byte{"c": {3}})
	if after, _ := home.ReadFile(name); !bytes.Equal(before, after) {
		t.Error("small changes have rewritten the table")
	}
	stale, _ := home.ReadFile(name + ".changes")
	commit(map[string][]byte{"large": make([]byte, 100_001), "b": {4}})
	if err := home.WriteFile(name+".changes", stale, 0o600); err != nil { // as after a crash
		t.Fatal(err)
	}
	if b := open(t, home, nil).All()["b"]; b[0] != 4 {
		t.Errorf("outdated changes were applied: %v", b)
	}
}

func TestStore_RefusesAFileThatItCannotRead(t *testing.T) {
	for text, want := range map[string]string{`{"version":1,"rec`: "is damaged", `{"version":2}`: "upgrade this node"} {
		home := newHome(t)
		check.Must(t, home.WriteFile(ledger.StorePath(table), []byte(text), 0o600))
		if _, err := ledger.OpenStore(t.Context(), home, table, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestStore_AFailedWriteChangesNothing(t *testing.T) {
	home := newHome(t)
	s := open(t, home, nil)
	check.Must(t, os.Mkdir(filepath.Join(home.Name(), ledger.StorePath(table)), 0o750))
	if err := s.Commit(t.Context(), map[string][]byte{"key": []byte("1")}); err == nil || len(s.All()) != 0 {
		t.Errorf("Commit: %v, %q", err, s.All())
	}
}
