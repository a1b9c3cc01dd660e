package alertwriter

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/analysis/spool"
)

// No byte reaches a file before it is committed, not even at a rotation.
func TestCommit_PrecedesWrites(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		var failing atomic.Bool
		committed := map[string]string{}
		w := open(t, Options{Dir: dir, Use: AlertsLog, Commit: func(_ []spool.Ticket, changes []byte, outputs []spool.Output) error {
			if failing.Load() {
				return os.ErrPermission
			}
			committed["changes"] += string(changes)
			for _, o := range outputs {
				if text, err := os.ReadFile(o.Path); err != nil || int64(len(text)) != o.Offset {
					t.Errorf("%s has %q before the commit at %d: %v", o.Path, text, o.Offset, err)
				}
				committed[filepath.Base(o.Path)] += string(o.Data)
			}
			return nil
		}}, evening)
		failing.Store(true)
		b := Batch{Changes: []byte("1")}
		addAlert(&b, "one")
		w.Append(&b)
		synctest.Wait()
		w.Rotate(evening.Add(time.Minute))
		checkFiles(t, dir, map[string]string{"alerts/alerts.log": ""})
		w.Interrupt()
		if w.Commit() || w.Failure() == nil {
			t.Error("the failure isn't reported")
		}
		failing.Store(false)
		b.Changes = []byte("2")
		addAlert(&b, "two")
		w.Append(&b)
		w.Rotate(evening.Add(time.Minute))
		addAlert(&b, "three")
		w.Append(&b)
		closeWriter(t, w)
		want := map[string]string{"changes": "12", "ossec-alerts-18.log": "<0>one\n\n<8>two\n\n", "ossec-alerts-19.log": "<0>three\n\n"}
		if !maps.Equal(committed, want) {
			t.Errorf("committed %q", committed)
		}
	})
}

// In a flood, Secure waits for the disk only now and then. It writes no record before its commit.
func TestSecure_PreparesBetweenCommits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls []string
		note := func(kind string) func([]spool.Ticket, []byte, []spool.Output) error {
			return func(_ []spool.Ticket, changes []byte, outputs []spool.Output) error {
				info, err := os.Stat(outputs[0].Path)
				calls = append(calls, fmt.Sprintf("%s %q and %q at %d of %d", kind, changes, outputs[0].Data, outputs[0].Offset, info.Size()))
				return err
			}
		}
		w, err := Open(Options{Dir: t.TempDir(), Use: AlertsLog, Commit: note("commit"), Prepare: note("prepare")}, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		for _, text := range []string{"a", "b", "c"} {
			b := &Batch{Text: []byte(text), Changes: []byte(text)}
			b.End(AlertsLog, -1)
			w.Append(b)
			w.Secure()
		}
		want := []string{
			`commit "a" and "a" at 0 of 0`,
			`prepare "b" and "b" at 1 of 1`,
			`prepare "c" and "c" at 2 of 1`,
			`commit "" and "bc" at 1 of 1`,
		}
		if err := w.Close(); err != nil || !slices.Equal(calls, want) {
			t.Errorf("got %q, %v", calls, err)
		}
	})
}
