package sigmarefresh

import (
	"archive/zip"
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/sigma"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
)

const (
	dir = layout.SigmaDir + "/from-url"
	day = 24 * time.Hour
)

// tree maps paths to contents.
type tree map[string]string

func rule(id string) string {
	return fmt.Sprintf("title: Rule %[1]s\nid: %[1]s\nlevel: high\nstatus: test\nlogsource: {product: windows, category: process_creation}\n"+
		"detection: {selection: {Image: %[1]s}, condition: selection}\n", id)
}

// release returns a file for each letter, whose rule has that letter as its id.
func release(ids string) tree {
	files := tree{}
	for _, id := range strings.Split(ids, "") {
		files["rules/"+id+".yml"] = rule(id)
	}
	return files
}

func (files tree) with(others tree) tree {
	all := maps.Clone(files)
	maps.Copy(all, others)
	return all
}

func (files tree) replacing(old, replacement string) tree {
	all := tree{}
	for name, text := range files {
		all[name] = strings.ReplaceAll(text, old, replacement)
	}
	return all
}

func (files tree) zip() []byte {
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for _, name := range sorted.Keys(files) {
		member, _ := archive.Create(name)
		member.Write([]byte(files[name]))
	}
	archive.Close()
	return out.Bytes()
}

// fixture is a master's home and a publisher's server.
type fixture struct {
	*Refresher
	t       *testing.T
	home    confine.Dir
	log     *check.Log
	now     time.Time
	entries []string // the notes of the history

	shared              sync.Mutex // guards the fields below against the server and the watcher of the settings
	settings            Settings
	answer              []byte
	hang                func() // if set, the server calls it and never answers
	requests, downloads int
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{t: t, log: check.NewLog(), now: time.Unix(1e9, 0)}
	server := httptest.NewServer(http.HandlerFunc(f.serve))
	t.Cleanup(server.Close)
	var err error
	f.home, err = confine.Open(t.TempDir())
	check.Must(t, err)
	t.Cleanup(func() { f.home.Close() })
	check.Must(t, f.home.MkdirAll(layout.DatabaseDir, 0o750))
	f.settings.SigmaSource = config.Default("").Sigma
	f.settings.URL.Secret = config.Secret(server.URL + "/latest/s3cret")
	f.settings.Ruleset.RuleDirs = []ruleset.Dir{{Path: layout.ShippedRulesDir}, {Path: layout.RulesDir}}
	f.restart()
	return f
}

// serve redirects as GitHub does, and answers conditional requests.
func (f *fixture) serve(w http.ResponseWriter, r *http.Request) {
	if strings.HasPrefix(r.URL.Path, "/latest/") {
		http.Redirect(w, r, "/asset?signature=s3cret", http.StatusFound)
		return
	}
	f.shared.Lock()
	if hang := f.hang; hang != nil {
		f.shared.Unlock()
		hang()
		<-r.Context().Done()
		return
	}
	defer f.shared.Unlock()
	f.requests++
	tag := fmt.Sprintf(`"%x"`, sha256.Sum256(f.answer))
	w.Header().Set("ETag", tag)
	if r.Header.Get("If-None-Match") == tag {
		w.WriteHeader(http.StatusNotModified)
		return
	}
	f.downloads++
	w.Write(f.answer)
}

func (f *fixture) set(edit func()) {
	f.shared.Lock()
	defer f.shared.Unlock()
	edit()
}

// restart begins a new term in the same home.
func (f *fixture) restart() {
	health := status.NewBoard()
	store := ledger.NewTables(ledger.Config{Home: f.home, IsMaster: true, Health: health}).Store(Table)
	_, err := store.Load(f.t.Context())
	check.Must(f.t, err)
	f.Refresher = New(Config{
		Home: f.home, Store: store, Health: health, Log: f.log.Logger(),
		Settings: func() (s Settings) {
			f.set(func() { s = f.settings })
			return s
		},
		Announce: func(_ context.Context, note string) func(context.Context, []string) {
			return func(context.Context, []string) { f.entries = append(f.entries, note) }
		},
	})
}

// after moves the clock and runs a round.
func (f *fixture) after(d time.Duration) {
	f.t.Helper()
	f.now = f.now.Add(d)
	f.round(f.t.Context(), f.now)
	table, _ := f.home.ReadFile(Table.Path())
	if all := fmt.Sprint(f.Status(), f.cfg.Health.All(), f.log, f.entries, string(table)); strings.Contains(all, "s3cret") {
		f.t.Errorf("the URL's secret is in %s", all)
	}
}

// publish lets the master check a release, a day later.
func (f *fixture) publish(files tree) {
	f.t.Helper()
	f.set(func() { f.answer = files.zip() })
	f.after(day)
}

func (f *fixture) write(below string, files tree) {
	f.t.Helper()
	for name, text := range files {
		name = path.Join(below, name)
		check.Must(f.t, f.home.MkdirAll(path.Dir(name), 0o750))
		check.Must(f.t, f.home.WriteFile(name, []byte(text), 0o640))
	}
}

// rollBack replaces the directory as "testudo config rollback" does.
func (f *fixture) rollBack(files tree) {
	f.t.Helper()
	done, err := f.BeginRollback(f.t.Context(), []string{dir + "/rules/a.yml"})
	check.Must(f.t, err)
	defer done()
	check.Must(f.t, f.home.RemoveAll(dir+"/rules"))
	f.write(dir, files)
}

func (f *fixture) wantFiles(below string, want tree) {
	f.t.Helper()
	got := tree{}
	fs.WalkDir(f.home.FS(), below, func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			text, _ := f.home.ReadFile(name)
			got[name[len(below)+1:]] = string(text)
		}
		return nil
	})
	if !maps.Equal(got, want) {
		f.t.Errorf("%s has %q, want %q; status: %+v", below, got, want, f.Status())
	}
}

func (f *fixture) wantNote(parts ...string) {
	f.t.Helper()
	f.wantParts(f.Status().Explain().Text, parts)
}

// wantCondition wants no condition if there are no parts.
func (f *fixture) wantCondition(parts ...string) {
	f.t.Helper()
	all := f.cfg.Health.All()
	if len(all) != min(len(parts), 1) {
		f.t.Errorf("got the conditions %v, want %q", all, parts)
	} else if len(all) > 0 {
		f.wantParts(all[0].Detail+" "+all[0].Remedy, parts)
	}
}

func (f *fixture) wantParts(text string, parts []string) {
	f.t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			f.t.Errorf("%q lacks %q", text, part)
		}
	}
}

func (f *fixture) wantCounts(requests, downloads, entries int) {
	f.t.Helper()
	f.shared.Lock()
	defer f.shared.Unlock()
	if f.requests != requests || f.downloads != downloads || len(f.entries) != entries {
		f.t.Errorf("got %d requests, %d downloads and %d entries, want %d, %d and %d",
			f.requests, f.downloads, len(f.entries), requests, downloads, entries)
	}
}

// loaded returns the rules as a node loads them.
func (f *fixture) loaded() *sigma.Set {
	f.t.Helper()
	source, err := ruleset.Read(f.home.Name(), f.settings.Ruleset)
	check.Must(f.t, err)
	return source.CompileSigma()
}
