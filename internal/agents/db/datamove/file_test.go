package datamove

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/installation/agent"
	"testudo/internal/testkit/check"
)

func TestSave_AppendsOnlyChanges(t *testing.T) {
	inWorld(t, func(w *world) {
		path := filepath.Join(w.a.home, file.Name)
		read := func() []byte {
			w.pass(10 * time.Second)
			text, err := os.ReadFile(path)
			check.Must(w.t, err)
			return text
		}
		for id := range agent.ID(100) {
			w.a.Arrive(id+2, 1, true, Line{})
		}
		before := read()
		w.moveTo(w.a)
		w.a.Forget(2)
		w.pass(10 * time.Second)
		w.locked(func() { w.a.line.Connected = false })
		after := read()
		if added, ok := bytes.CutPrefix(after, before); !ok || len(added) > 300 {
			t.Errorf("three changes have written %s", added)
		}
		w.pass(rewritePause)
		if lines := bytes.Count(read(), []byte("\n")); lines != 1 {
			t.Errorf("the file still has %d lines", lines)
		}

		w.a.stop()
		check.Must(w.t, os.WriteFile(path, append(after, `{"vers`...), 0o600)) // as after a crash
		w.a.start()
		w.a.expectStale(agenttable.AllParts, false)
		if _, _, found := w.a.current(2); found {
			t.Error("a removed agent is back")
		}
	})
}

func FuzzLoad(f *testing.F) {
	f.Add([]byte(`{"version":1,"agents":{"1":{"last":5}}}` + "\n" + `{"version":1,"agents":{"1":null}}` + "\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		k := &Keeper{records: map[agent.ID]*record{}}
		if k.load(text) != nil {
			return
		}
		for id, r := range k.records {
			if r == nil {
				t.Errorf("agent %d has no record", id)
			}
		}
	})
}
