package alertsearch

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/analysis/notify/bucketout"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/sorted"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/storetest"
)

// bucketWorld is a world with a bucket. Only its first node has keys that can read.
type bucketWorld struct {
	*world
	t         testing.TB
	ahead     atomic.Int64 // see now
	server    *storetest.MockServer
	uploaders map[*testNode]*bucketout.Uploader
}

func withBucket(t testing.TB, plain *world) *bucketWorld {
	w := &bucketWorld{world: plain, t: t, server: storetest.Mock(t), uploaders: map[*testNode]*bucketout.Uploader{}}
	for i, n := range w.nodes {
		set := bucketout.Settings{Store: w.server.Config("prod"), Dir: n.cfg.Home, Node: n.Name, Interval: time.Minute}
		if i > 0 {
			set.Store.CredentialsFile = w.server.AddOnly("prod/" + n.Name + "/")
		}
		n.cfg.Bucket = NewBucket()
		check.Must(t, n.cfg.Bucket.Use(set))
		t.Cleanup(func() { n.cfg.Bucket.Close() })
		w.start(n)
	}
	w.cfg.Bucket = w.nodes[0].cfg.Bucket
	w.cfg.Bucket.open().now = w.now
	w.saved = new(Saved)
	t.Cleanup(func() {
		if keys := w.server.Rewritten(); len(keys) > 0 {
			t.Errorf("rewritten: %q", keys)
		}
	})
	return w
}

func (w *bucketWorld) newUploader(n *testNode, archives bool) *bucketout.Uploader {
	home, err := confine.Open(n.cfg.Home)
	check.Must(w.t, err)
	began := time.Now().UnixMilli()
	check.Eventually(w.t, "a new millisecond", func() bool { return time.Now().UnixMilli() > began })
	u := bucketout.New(bucketout.Options{Settings: n.cfg.Bucket.open().settings, Home: home}, archives)
	u.Open(forward.Reporter{})
	w.t.Cleanup(func() {
		u.Close(w.t.Context(), forward.Interrupted)
		home.Close()
	})
	return u
}

// start begins another life of a node, as after a kill.
func (w *bucketWorld) start(n *testNode) { w.uploaders[n] = w.newUploader(n, false) }

// upload raises an alert for each name, and uploads all files. The alerts' times fit the file's day.
func (w *bucketWorld) upload(n *testNode, age int, names ...string) {
	w.t.Helper()
	for _, name := range names {
		n.raise(daysAgo(age), testAlert{name: name, age: time.Since(time.Now().AddDate(0, 0, -age)), agent: 1})
	}
	check.Must(w.t, w.uploaders[n].Flush(w.t.Context()))
}

func (w *bucketWorld) stop(n *testNode) {
	check.Must(w.t, w.uploaders[n].Close(w.t.Context(), forward.Finished))
	n.Connected = false
}

// prune deletes a day as a retention does.
func (w *bucketWorld) prune(n *testNode, age int) {
	id := daysAgo(age)
	mark, _ := json.Marshal(dayfile.Pruned{Version: 1, File: id, Until: midnightOf(id.Day).AddDate(0, 0, 1)})
	check.Must(w.t, os.WriteFile(filepath.Join(n.cfg.Home, dayfile.AlertsJSON.PrunedFile().Name), mark, 0o600))
	os.Remove(n.path(id))
	os.Remove(n.path(id) + ".gz")
}

func (w *bucketWorld) keys(suffix string) []string {
	all := sorted.Keys(w.server.Objects())
	return slices.DeleteFunc(all, func(key string) bool { return !strings.HasSuffix(key, suffix) })
}

// zcat returns the sorted descriptions in all objects.
func (w *bucketWorld) zcat() string {
	var all []string
	for _, data := range w.server.Objects() {
		in, err := gzip.NewReader(bytes.NewReader(data))
		check.Must(w.t, err)
		text, err := io.ReadAll(in)
		check.Must(w.t, err)
		for line := range bytes.Lines(text) {
			row, _ := new(lineReader).row(line, Position{}, false)
			all = append(all, row.Description)
		}
	}
	sort.Strings(all)
	return strings.Join(all, " ")
}

// want searches the last ten days.
func (w *bucketWorld) want(ids string, gaps ...string) *Result {
	w.t.Helper()
	r := w.ask(admin, Query{Since: "10d", Rows: 100, Count: true})
	got := strings.Join(sorted.Strings(slices.Values(names(r))), " ")
	if got != ids || len(gaps) == 0 && r.Counts.Total() != len(r.Rows) {
		w.t.Errorf("found %q and counted %d, want %q", got, r.Counts.Total(), ids)
	}
	wantGaps(w.t, r, gaps...)
	return r
}

// note tells the bucket the members, as the master does every few seconds.
func (w *bucketWorld) note() {
	nodes := map[string]int64{}
	for _, l := range w.losses {
		nodes[l.Node] = l.Until.UnixMilli()
	}
	for _, n := range w.nodes {
		nodes[n.Name] = IsMember
	}
	w.cfg.Bucket.NoteNodes(nodes)
}

func (w *bucketWorld) ask(who User, q Query) *Result {
	w.t.Helper()
	w.note()
	return w.world.ask(who, q)
}

func (w *bucketWorld) now() time.Time { return time.Now().Add(time.Duration(w.ahead.Load())) }

// pass lets time pass for the outlines and snapshots of the master.
func (w *bucketWorld) pass(d time.Duration) {
	for ; d > 0; d -= saveTime {
		w.ahead.Add(int64(min(d, saveTime)))
		w.note()
	}
}

// restart makes the master's Bucket forget all that it holds in memory.
func (w *bucketWorld) restart() {
	set := w.cfg.Bucket.open().settings
	check.Must(w.t, w.cfg.Bucket.Close(), w.cfg.Bucket.Use(set))
	w.cfg.Bucket.open().now = w.now
}

func (w *bucketWorld) save() {
	open := w.cfg.Bucket.open()
	home, err := confine.Open(open.settings.Dir)
	check.Must(w.t, err)
	defer home.Close()
	check.Must(w.t, open.saveOutlines(home))
}

// count returns the requests that do causes.
func (w *bucketWorld) count(do func()) requests {
	before := w.server.Counts()
	do()
	after := w.server.Counts()
	return requests{after.Lists - before.Lists, after.Reads - before.Reads}
}

type requests struct{ Lists, Reads int64 }

func (w *bucketWorld) survey() {
	w.cfg.Bucket.open().loadOutlines()
	w.note()
	_, err := w.cfg.Bucket.open().check(w.t.Context())
	check.Must(w.t, err)
}
