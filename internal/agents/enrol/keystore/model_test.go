package keystore

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"strings"
	"sync"
	"testing"

	"go.uber.org/goleak"
	"pgregory.net/rapid"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/sorted"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/testlog"
)

func TestMain(m *testing.M) {
	long.SampleProperties(20)
	goleak.VerifyTestMain(testlog.Compacting(m))
}

// liveLines reads client.keys without the store and returns the lines of agents that
// aren't removed.
func liveLines(t rapid.TB, dir string) []string {
	t.Helper()
	f, err := os.Open(filepath.Join(dir, layout.Keys))
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	var list []string
	bad, err := agent.ReadKeys(f, agent.KeyLimits{}, func(k agent.Key) {
		if !k.Removed {
			list = append(list, fmt.Sprint(k.Text, " ", k.Name, " ", k.Address, " ", k.Secret.Reveal()))
		}
	})
	if err != nil || len(bad) > 0 {
		t.Fatal(err, bad)
	}
	return list
}

// model pairs a store with the entries that it should contain.
type model struct {
	*testing.T
	root    *os.Root
	dir     string
	o       Options
	s       *Store
	stop    func()
	entries map[string]Entry // expected entries, indexed by agent id
	given   map[string]bool  // agent ids assigned so far
}

func (w *model) start() { w.s, w.stop = start(w.T, w.root, w.o) }

func (w *model) conflicts(a Addition) bool {
	for _, e := range w.entries {
		if slices.ContainsFunc(a.Replace, e.Same) {
			continue
		}
		if e.ID == a.ID || e.Name == a.Name || a.Address != "any" && keytable.BareAddress(e.Address) == a.Address {
			return true
		}
	}
	return false
}

// randomEntry returns a random entry, or a non-existent one if there are none.
func (w *model) randomEntry(rt *rapid.T) Entry {
	if len(w.entries) == 0 {
		return Entry{ID: "none"}
	}
	return w.entries[rapid.SampledFrom(sorted.Keys(w.entries)).Draw(rt, "which")]
}

func (w *model) add(rt *rapid.T) {
	name := rapid.SampledFrom([]string{"a", "b", "c", "d"}).Draw(rt, "name")
	a := newcomer(name, rapid.SampledFrom([]string{"any", "10.0.0.1", "10.0.0.2", "10.0.0.0/24"}).Draw(rt, "address"))
	if rapid.Bool().Draw(rt, "replace") {
		a.Replace = []Entry{w.randomEntry(rt)}
	}
	e, err := w.s.Add(w.Context(), a)
	if conflict := w.conflicts(a); conflict != (err != nil) {
		rt.Fatalf("add %v: %v, conflict %v", a, err, conflict)
	}
	if err != nil {
		return
	}
	if w.given[e.ID] {
		rt.Fatalf("id %s is given twice", e.ID)
	}
	w.given[e.ID] = true
	for _, old := range a.Replace {
		delete(w.entries, old.ID)
	}
	w.entries[e.ID] = e
}

func (w *model) remove(rt *rapid.T) {
	e := w.randomEntry(rt)
	_, err := w.s.Remove(w.Context(), e.ID, rapid.Bool().Draw(rt, "purge"))
	if _, exists := w.entries[e.ID]; exists != (err == nil) {
		rt.Fatal(err)
	}
	delete(w.entries, e.ID)
}

func (w *model) reopen(*rapid.T) {
	w.stop()
	w.start()
}

// crash simulates a crash: it restarts the store with the state file as it was before
// the clean shutdown.
func (w *model) crash(rt *rapid.T) {
	before, err := readMark(w.root)
	if err != nil {
		rt.Fatal(err)
	}
	w.stop()
	if err := w.s.o.writeMark(w.root, before); err != nil {
		rt.Fatal(err)
	}
	w.start()
}

// edit appends a comment to the file, as an editor would.
func (w *model) edit(rt *rapid.T) {
	f, err := os.OpenFile(filepath.Join(w.dir, layout.Keys), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o640)
	if err != nil {
		rt.Fatal(err)
	}
	defer f.Close()
	if _, err := f.WriteString("# a comment\n"); err != nil {
		rt.Fatal(err)
	}
}

func (w *model) check(rt *rapid.T) {
	if w.s.Len() != len(w.entries) {
		rt.Fatalf("%d entries, want %d", w.s.Len(), len(w.entries))
	}
	var want []string
	for id, e := range w.entries {
		want = append(want, strings.TrimSuffix(lineText(e), "\n"))
		if got, ok := w.s.ByID(id); !ok || !got.Same(e) || !got.Added.Equal(e.Added) {
			rt.Fatalf("%s is %v, want %v", id, got, e)
		}
		if got, ok := w.s.ByName(e.Name); !ok || got.ID != id {
			rt.Fatalf("%s is not found by name", id)
		}
	}
	got := liveLines(rt, w.dir)
	sort.Strings(got)
	sort.Strings(want)
	if !slices.Equal(got, want) {
		rt.Fatalf("the file has %q, want %q", got, want)
	}
}

// After any sequence of additions, removals, restarts, crashes and edits, the store and
// the file contain exactly the acknowledged entries, and no id is reused.
func TestStore_MatchesModel(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		w := &model{T: t, entries: map[string]Entry{}, given: map[string]bool{}}
		w.root, w.dir = homeInMemory(t)
		w.o = Options{Purge: rapid.Bool().Draw(rt, "purge configured"), NoSync: true}
		w.start()
		defer func() { w.stop() }()
		rt.Repeat(map[string]func(*rapid.T){
			"add": w.add, "remove": w.remove, "close": w.reopen, "die": w.crash, "edit": w.edit, "": w.check,
		})
	})
}

// With concurrent callers, every acknowledged entry is in the file, and ids and names
// are unique.
func TestStore_ManyAtOnce(t *testing.T) {
	root, dir := newHome(t)
	s, stop := start(t, root, Options{})
	var mu sync.Mutex
	want, names := map[string]string{}, map[string]int{}
	var wg sync.WaitGroup
	for worker := range 32 {
		wg.Go(func() {
			for n := range 20 {
				a := newcomer(fmt.Sprintf("agent-%d-%d", worker/2, n), "any") // two goroutines compete for each name
				a.Secret = agent.NewSecret(fmt.Sprint("key-", worker))
				e, err := s.Add(t.Context(), a)
				if errors.Is(err, ErrDuplicateName) {
					continue
				}
				mu.Lock()
				if _, twice := want[e.ID]; err != nil || twice {
					t.Error(e, err, twice)
				}
				want[e.ID] = strings.TrimSuffix(lineText(e), "\n")
				names[e.Name]++
				mu.Unlock()
				if n%10 != 0 {
					continue
				}
				if _, err := s.Remove(t.Context(), e.ID, n%20 == 0); err != nil {
					t.Error(err)
				}
				mu.Lock()
				want[e.ID] = "" // keep the removed agent's id in the map, to detect its reuse
				names[e.Name]--
				mu.Unlock()
			}
		})
		wg.Go(func() {
			for range 50 {
				s.Each(func(e Entry) bool {
					_, _ = s.ByName(e.Name)
					return true
				})
			}
		})
	}
	wg.Wait()
	stop()
	for name, count := range names {
		if count > 1 {
			t.Errorf("%d have the name %s", count, name)
		}
	}
	got := map[string]bool{}
	for _, l := range liveLines(t, dir) {
		got[l] = true
	}
	for id, l := range want {
		if l != "" && !got[l] {
			t.Errorf("%s was answered and is not in the file", id)
		}
		delete(got, l)
	}
	for l := range got {
		t.Errorf("the file has %q", l)
	}
}
