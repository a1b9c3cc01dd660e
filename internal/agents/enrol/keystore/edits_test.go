package keystore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/ledgertest"
)

func keysOfAgents(count int) string {
	var text strings.Builder
	for id := 1; id <= count; id++ {
		fmt.Fprintf(&text, "%03d agent%d any key%d\n", id, id, id)
	}
	return text.String()
}

func TestLedger_CommitsAnEditByHand(t *testing.T) {
	var l ledgertest.Ledger
	m := elect(t, &l, "001 a any aa\n002 b any bb\n", Options{})
	write(t, m.dir, layout.Keys, "001 a any aa\n050 hand any hh\n")
	check.Must(t, m.Refresh(t.Context()))
	write(t, m.dir, layout.Keys, "001 a any aa\n")
	check.Must(t, m.Refresh(t.Context()))

	next := elect(t, &l, "", Options{})
	wantFile(t, next.dir, layout.Keys, "001 a any aa\n")
	if e := mustAdd(t, next.Store, newcomer("c", "any")); e.ID != "051" {
		t.Errorf("the next agent got id %s", e.ID)
	}
	write(t, m.dir, layout.Keys, "001 a any aa\n060 late any ll\n")
	for range 2 {
		if err := m.Refresh(t.Context()); !errors.Is(err, ledger.ErrDeposed) {
			t.Errorf("an edit at the former master: %v", err)
		}
	}
}

func TestLedger_AnAccidentDoesNotWipeTheKeys(t *testing.T) {
	all := keysOfAgents(30)
	const missing = "no file"
	for _, tt := range []struct {
		name, text      string
		refresh         error
		restored, saved bool
	}{
		{"emptied", "", ErrRejected, true, false},
		{"only a comment", "# oops\n", ErrRejected, true, true},
		{"cut off", all[:50], ErrRejected, true, true},
		{"deleted", missing, nil, true, false},
		{"unreadable", "not a key\n", agent.ErrKeysUnreadable, false, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var l ledgertest.Ledger
				m := elect(t, &l, all, Options{CheckInterval: time.Second})
				defer m.stop()
				write(t, m.dir, layout.Keys, tt.text)
				if tt.text == missing {
					check.Must(t, os.Remove(filepath.Join(m.dir, layout.Keys)))
				}
				if err := m.Refresh(t.Context()); !errors.Is(err, tt.refresh) || m.Len() != 30 || m.Emptied() {
					t.Errorf("Refresh: %v; %d agents", err, m.Len())
				}
				time.Sleep(2 * time.Second) // simulated time
				synctest.Wait()
				if restored := m.text(t) == all; restored != tt.restored {
					t.Errorf("restored = %v", restored)
				}
				if saved := m.undone(t); slices.Equal(saved, []string{tt.text}) != tt.saved {
					t.Errorf("saved copies: %q", saved)
				}
				next := elect(t, &l, "", Options{})
				defer next.stop()
				wantFile(t, next.dir, layout.Keys, all)
			})
		})
	}
}

func TestLedger_AnEnrolmentRestoresAnEmptiedFile(t *testing.T) {
	var l ledgertest.Ledger
	m := elect(t, &l, "001 a any aa\n", Options{})
	write(t, m.dir, layout.Keys, "")
	mustAdd(t, m.Store, newcomer("b", "any"))
	wantFile(t, m.dir, layout.Keys, "001 a any aa\n002 b any key-of-b\n")
	check.Must(t, m.Refresh(t.Context()))
}

// busyLease calls the function "during" once, in the middle of a commit.
type busyLease struct {
	ledger.Lease
	during func()
}

func (b *busyLease) Commit(ctx context.Context, changes ...ledger.Change) error {
	if during := b.during; during != nil {
		b.during = nil
		during()
	}
	return b.Lease.Commit(ctx, changes...)
}

func TestLedger_AnEditDuringACommit(t *testing.T) {
	const a, b, c, edited = "001 a any aa\n", "002 b any bb\n", "003 c any key-of-c\n", "001 a any zz\n"
	for _, tt := range []struct {
		name       string
		removal    bool // the commit removes b; otherwise it adds c
		edit, want string
		saved      bool
	}{
		{"a changed key", false, edited + b, edited + b + c, false},
		{"a deleted key", false, b, b + c, false},
		{"a new key", false, a + b + "050 x any xx", a + b + "050 x any xx\n" + c, false},
		{"the id of the new agent", false, a + b + "003 x any xx\n", a + b + c, true},
		{"the name of the new agent", false, a + b + "050 c any xx\n", a + b + c, true},
		{"emptied", false, "", a + b + c, false},
		{"unreadable", false, "not a key\n", a + b + c, true},
		{"a changed key and a removal", true, edited + b, edited + "002 !b any bb\n", false},
		{"a change of the removed key", true, a + "002 b any zz\n", a + "002 !b any bb\n", true},
		{"cut off during a removal", true, a + "002", a + "002 !b any bb\n", true},
	} {
		for how, path := range map[string]string{"in place": layout.Keys, "by a rename": "etc/new"} {
			t.Run(tt.name+", "+how, func(t *testing.T) {
				var l ledgertest.Ledger
				root, dir := homeInMemory(t)
				write(t, dir, layout.Keys, a+b)
				check.Must(t, root.Chtimes(layout.Keys, time.Unix(1, 0), time.Unix(1, 0))) // backdate the file, so that the edit changes its modification time
				lease := &busyLease{Lease: l.Elect()}
				s, _ := start(t, root, Options{Ledger: lease, Committed: Observe(l.Feed())})
				lease.during = func() {
					if err := errors.Join(root.WriteFile(path, []byte(tt.edit), 0o640), root.Rename(path, layout.Keys)); err != nil {
						t.Error(err)
					}
				}
				if tt.removal {
					_, err := s.Remove(t.Context(), "002", false)
					check.Must(t, err)
				} else {
					mustAdd(t, s, newcomer("c", "any"))
				}
				check.Must(t, s.Refresh(t.Context()))
				wantFile(t, dir, layout.Keys, tt.want)
				if saved := (elected{dir: dir}).undone(t); slices.Equal(saved, []string{tt.edit}) != tt.saved {
					t.Errorf("saved copies: %q", saved)
				}
				wantFile(t, elect(t, &l, tt.want, Options{}).dir, layout.Keys, tt.want)
			})
		}
	}
}

func TestLedger_BoundsTheSavedCopies(t *testing.T) {
	var l ledgertest.Ledger
	now := time.Unix(1e9, 0)
	m := elect(t, &l, "", Options{Now: func() time.Time { now = now.Add(time.Second); return now }})
	for i := range maxUndone + 2 {
		_, err := m.o.saveUndone(m.root, fmt.Append(nil, i))
		check.Must(t, err)
	}
	if saved := m.undone(t); len(saved) != maxUndone || saved[0] != "2" {
		t.Errorf("saved copies: %q", saved)
	}
}

func TestKeepEdits(t *testing.T) {
	const masters = "001 a any aa\n003 c any cc\n"
	for name, tt := range map[string]struct {
		own   string
		saved bool
	}{
		"lagging":           {"# old\n001 a any aa\n002 purged any bb\n", false},
		"a new id":          {masters + "090 hand any hh\n", true},
		"an id given since": {"001 a any aa\n003 hand any hh\n", true},
	} {
		synctest.Test(t, func(t *testing.T) {
			root, dir := homeInMemory(t)
			write(t, dir, layout.Keys, tt.own)
			task := KeepEdits(root, Options{Table: keytable.Open(keytable.File{Home: root})}, func() bool { return false })
			write(t, dir, "etc/new", masters)
			check.Must(t, root.Rename("etc/new", layout.Keys))
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute) // simulated time
			defer cancel()
			check.Must(t, task(ctx))
			if saved := (elected{dir: dir}).undone(t); slices.Equal(saved, []string{tt.own}) != tt.saved {
				t.Errorf("%s: saved copies: %q", name, saved)
			}
		})
	}
}
