package groups

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/openfile"
)

func TestBuilder_WritesOnlyWhatDiffers(t *testing.T) {
	w := newFixture(t)
	w.put("etc/shared/default/agent.conf", confText)
	w.put("etc/shared/web/agent.conf", confText)
	w.source.set("default,web")
	if r := w.scan(); r.Written != 3 {
		t.Errorf("first: %+v", r)
	}
	before, err := os.Stat(w.path("etc/shared/default/merged.mg"))
	if err != nil {
		t.Fatal(err)
	}
	if before.Mode().Perm() != fileMode {
		t.Errorf("mode %v", before.Mode())
	}
	if r := w.scan(); r.Written != 0 {
		t.Errorf("nothing changed: %+v", r)
	}
	w.put("etc/shared/default/agent.conf", confText) // same content, new timestamp
	if r := w.scan(); r.Written != 0 {
		t.Errorf("only times changed: %+v", r)
	}
	// A new Builder finds that the existing files are up to date.
	w.Builder = NewBuilder(w.cfg)
	if r := w.scan(); r.Written != 0 {
		t.Errorf("after a restart: %+v", r)
	}
	after, err := os.Stat(w.path("etc/shared/default/merged.mg"))
	if err != nil || !os.SameFile(before, after) {
		t.Errorf("the file was replaced: %v", err)
	}
	w.put("etc/shared/web/agent.conf", "<agent_config/>\n")
	if r := w.scan(); r.Written != 2 { // the merged.mg of group "web" and that of its multigroup
		t.Errorf("web changed: %+v", r)
	}
	w.put("etc/shared/ar.conf", arText)
	if r := w.scan(); r.Written != 3 {
		t.Errorf("ar.conf changed: %+v", r)
	}
}

func TestBuilder_RepairsItsFiles(t *testing.T) {
	w := newFixture(t)
	w.put("etc/shared/default/agent.conf", confText)
	w.scan()
	want := w.read("etc/shared/default/merged.mg")
	damage := map[string]func(name string) error{
		"removed":   os.Remove,
		"truncated": func(name string) error { return os.Truncate(name, 3) },
		"a link": func(name string) error {
			w.put("elsewhere", "keep")
			return errors.Join(os.Remove(name), os.Symlink(w.path("elsewhere"), name))
		},
	}
	for what, do := range damage {
		if err := do(w.path("etc/shared/default/merged.mg")); err != nil {
			t.Fatal(err)
		}
		if r := w.scan(); r.Written != 1 || w.read("etc/shared/default/merged.mg") != want {
			t.Errorf("%s: %+v, holds %q", what, r, w.read("etc/shared/default/merged.mg"))
		}
	}
	if w.read("elsewhere") != want {
		t.Error("not written through the link")
	}
}

// A file that has just changed is read again a little later, in case a second change
// left it with the same size and timestamp.
func TestBuilder_ChangesTooFastForTheClock(t *testing.T) {
	w := newFixture(t)
	const name = "etc/shared/default/agent.conf"
	w.put(name, "one")
	w.scan()
	tr := w.trees["default"]
	if len(tr.files) != 1 || tr.files[0].settled {
		t.Fatalf("a new file counts as settled: %+v", tr.files)
	}
	older := tr.files[0]
	older.settled = true
	if older.same(tr.files[0]) {
		t.Error("once it is old enough it is not read again")
	}
}

func TestBuilder_MultigroupLifecycle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		w.put("etc/shared/web/agent.conf", confText)
		w.source.set("default", "web", "default,web", "web,default", "default,../x", "default,", "nope")
		w.put("var/multigroups/0badcafe/merged.mg", "old")
		w.put("var/multigroups/notes/readme", "mine")
		w.put("var/multigroups/0BADCAFE/x", "mine")
		if r := w.scan(); r.Multigroups != 2 || r.Removed != 0 {
			t.Errorf("first: %+v", r)
		}
		entries := func() (names []string) {
			list, err := os.ReadDir(w.path("var/multigroups"))
			if err != nil {
				t.Fatal(err)
			}
			for _, e := range list {
				names = append(names, e.Name())
			}
			return names
		}
		if got, want := fmt.Sprint(entries()), "[0BADCAFE 0badcafe 4b323b42 5288d400 notes]"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		time.Sleep(keepUnneeded)
		if r := w.scan(); r.Removed != 1 {
			t.Errorf("a minute later: %+v", r)
		}
		w.source.set()
		w.scan()
		time.Sleep(keepUnneeded / 2)
		w.source.set("default,web")
		w.scan()
		time.Sleep(keepUnneeded / 2)
		w.scan()
		if got, want := fmt.Sprint(entries()), "[0BADCAFE 5288d400 notes]"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	})
}

func TestBuilder_MissingGroupOfAMultigroup(t *testing.T) {
	w := newFixture(t)
	w.put("etc/shared/web/agent.conf", confText)
	w.source.set("default,web")
	w.scan()
	want := w.read("var/multigroups/5288d400/merged.mg")
	if err := os.RemoveAll(w.path("etc/shared/web")); err != nil {
		t.Fatal(err)
	}
	if r := w.scan(); r.Written != 0 || w.read("var/multigroups/5288d400/merged.mg") != want {
		t.Errorf("the file of agents that will soon have other groups was touched: %+v", r)
	}
}

func TestBuilder_SourceFails(t *testing.T) {
	w := newFixture(t)
	w.put("var/multigroups/0badcafe/merged.mg", "old")
	w.source.err = errors.New("database is away")
	r, err := w.Scan(context.Background())
	if err == nil || !strings.Contains(err.Error(), "database is away") || r.Written != 1 {
		t.Errorf("got %+v, %v", r, err)
	}
	w.source.err = nil
	w.cfg.Source = stuckSource{}
	if _, err := w.Scan(context.Background()); !errors.Is(err, errPages) {
		t.Errorf("pages that do not advance: %v", err)
	}
	if w.read("var/multigroups/0badcafe/merged.mg") != "old" {
		t.Error("removed without knowing what is needed")
	}
}

type stuckSource struct{}

func (stuckSource) DistinctGroups(context.Context, string) ([]byte, bool, error) {
	return []byte(`[{"group":"a,b","group_hash":""}]`), true, nil
}

func TestBuilder_OneBadGroupAmongGood(t *testing.T) {
	w := newFixture(t)
	w.put("etc/shared/good/agent.conf", confText)
	if err := os.MkdirAll(w.path("etc/shared/bad/merged.mg"), 0o770); err != nil {
		t.Fatal(err)
	}
	w.round(context.Background())
	if c := w.health.All(); len(c) != 1 || c[0].Name != condition.Name || !strings.Contains(c[0].Detail, "merge group bad") {
		t.Errorf("conditions: %+v", c)
	}
	if got := w.read("etc/shared/good/merged.mg"); !strings.HasPrefix(got, "#good\n") {
		t.Errorf("the good one holds %q", got)
	}
	if err := os.Remove(w.path("etc/shared/bad/merged.mg")); err != nil {
		t.Fatal(err)
	}
	w.round(context.Background())
	if c := w.health.All(); len(c) != 0 {
		t.Errorf("conditions: %+v", c)
	}
}

func TestBuilder_ScansOnTimerAndNotification(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		hint := make(chan struct{})
		w.cfg.Reload = 10 * time.Second
		w.cfg.Watch = func(ctx context.Context, changed chan<- struct{}) error {
			for {
				select {
				case <-ctx.Done():
					return nil
				case <-hint:
					select {
					case changed <- struct{}{}:
					default:
					}
				}
			}
		}
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- w.Run(ctx) }()
		synctest.Wait()
		if start := w.source.count(); start != 1 {
			t.Errorf("scanned %d times at the start", start)
		}
		time.Sleep(10*time.Second + time.Millisecond)
		synctest.Wait()
		if w.source.count() != 2 {
			t.Errorf("scanned %d times after one period", w.source.count())
		}
		for range 5 {
			hint <- struct{}{}
		}
		time.Sleep(debounce + time.Millisecond)
		synctest.Wait()
		if w.source.count() != 3 {
			t.Errorf("scanned %d times after a burst of notifications", w.source.count())
		}
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}

func TestBuilder_NoSharedDirectory(t *testing.T) {
	w := newFixture(t)
	if err := os.RemoveAll(w.path("etc/shared")); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Scan(context.Background()); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %v", err)
	}
}

func FuzzCombination(f *testing.F) {
	f.Add("default,web")
	f.Add("a,,b")
	f.Add(strings.Repeat("a,", 200))
	f.Fuzz(func(t *testing.T, text string) {
		m, ok := parseCombination(text)
		if !ok {
			return
		}
		if !isHash(m.hash) || strings.Join(m.names, ",") != text || len(m.names) > 128 || strings.ContainsAny(text, "/\\\x00") {
			t.Errorf("%q gives %+v", text, m)
		}
	})
}

// BenchmarkScan_NothingChanged scans 1,000 unchanged groups and 1,000 multigroups.
func BenchmarkScan_NothingChanged(b *testing.B) {
	w := newFixture(b)
	var texts []string
	for i := range 1000 {
		group := fmt.Sprint("group-", i)
		w.put("etc/shared/"+group+"/agent.conf", confText)
		w.put("etc/shared/"+group+"/cis.yml", strings.Repeat("x", 5000))
		texts = append(texts, "default,"+group)
	}
	w.source.set(texts...)
	w.settled, w.source.page = 0, 2000
	w.scan()
	for b.Loop() {
		if r := w.scan(); r.Written != 0 {
			b.Fatalf("%+v", r)
		}
	}
}

// Files that change while they are read count as a failure only after maxUnstableScans
// consecutive scans.
func TestBuilder_FilesThatChangeMeanwhile(t *testing.T) {
	w := newFixture(t)
	scanOnce := func(errs ...error) scan {
		s := scan{Builder: w.Builder, unstable: map[string]int{}}
		for _, err := range errs {
			s.fail("group web", fmt.Errorf("read x: %w", err))
		}
		w.unstable = s.unstable
		return s
	}
	for _, errs := range [][]error{{errChanged}, {os.ErrNotExist}, {}, {openfile.ErrNotRegular}, {}} {
		for n := 1; n <= maxUnstableScans+1; n++ {
			s := scanOnce(errs...)
			failed := len(errs) > 0 && (n > maxUnstableScans || errors.Is(errs[0], openfile.ErrNotRegular))
			if waits := len(errs) > 0 && !failed; s.result.postponed != waits || len(s.errs) > 0 != failed {
				t.Errorf("%v, look %d: waiting %v, failures %v", errs, n, s.result.postponed, s.errs)
			}
			if len(errs) == 0 {
				break
			}
		}
		scanOnce() // a scan without changes resets the count
	}
	if len(w.unstable) > 0 {
		t.Errorf("still remembered: %v", w.unstable)
	}
}

// A scan reads only the groups and multigroups that the watcher names, or that have work left.
func TestBuilder_FollowsNamedChanges(t *testing.T) {
	w := newFixture(t)
	w.settled = 0
	var changed []string
	version := uint64(0)
	w.cfg.Changes = func() ([]string, bool) { return changed, slices.Contains(changed, "all") }
	w.cfg.SourceVersion = func() uint64 { return version }
	step := func(name string, want Result, paths ...string) {
		t.Helper()
		changed = paths
		if got := w.scan(); got != want {
			t.Errorf("%s: %+v, want %+v", name, got, want)
		}
	}
	w.put("etc/shared/web/a", "1")
	w.put("etc/shared/db/a", "1")
	step("first scan", Result{Groups: 3, Written: 3})
	w.put("etc/shared/db/b", "2")
	step("unseen change", Result{Groups: 3})
	w.source.set("default,web")
	version++
	step("new combination", Result{Groups: 3, Multigroups: 1, Written: 1})
	asked := w.source.count()
	w.put("etc/shared/web/b", "2")
	step("changed member", Result{Groups: 3, Multigroups: 1, Written: 2}, "etc/shared/web/b")
	multigroup := agent.MultigroupDir("default,web")
	w.put(multigroup+"/merged.mg", "damaged")
	step("damaged multigroup", Result{Groups: 3, Multigroups: 1, Written: 1}, multigroup+"/merged.mg")
	w.put("etc/shared/new/a", "1")
	step("new group", Result{Groups: 4, Multigroups: 1, Written: 1}, "etc/shared/new")
	if err := Remove(w.root, "new"); err != nil {
		t.Fatal(err)
	}
	step("removed group", Result{Groups: 3, Multigroups: 1}, "etc/shared/new")
	if w.source.count() != asked {
		t.Error("the unchanged combinations were read again")
	}
	step("full scan", Result{Groups: 3, Multigroups: 1, Written: 1}, "all")
	w.put("etc/shared/ar.conf", "command")
	step("changed ar.conf", Result{Groups: 3, Multigroups: 1, Written: 4})
	w.source.set()
	version++
	step("unused combination", Result{Groups: 3})
	w.unneeded[path.Base(multigroup)] = time.Now().Add(-keepUnneeded)
	step("a minute later", Result{Groups: 3, Removed: 1})
}
