package alertapi

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/analysis/notify/bucketout"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/agent"
	"testudo/internal/lab/mocks3"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/objectstore"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/storetest"
)

// bucketWorld is a world with a bucket. Only its first node has keys that can read.
type bucketWorld struct {
	*world
	t         *testing.T
	server    *storetest.MockServer
	uploaders map[*testNode]*bucketout.Uploader
}

func withBucket(t *testing.T, plain *world) *bucketWorld {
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
	return slices.DeleteFunc(slices.Sorted(maps.Keys(w.server.Objects())), func(key string) bool { return !strings.HasSuffix(key, suffix) })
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
	slices.Sort(all)
	return strings.Join(all, " ")
}

// want searches the last ten days.
func (w *bucketWorld) want(sorted string, gaps ...string) *Result {
	w.t.Helper()
	r := w.ask(admin, Query{Since: "10d", Rows: 100, Count: true})
	if got := strings.Join(slices.Sorted(slices.Values(names(r))), " "); got != sorted || len(gaps) == 0 && r.Counts.Total() != len(r.Rows) {
		w.t.Errorf("found %q and counted %d, want %q", got, r.Counts.Total(), sorted)
	}
	wantGaps(w.t, r, gaps...)
	return r
}

func (w *bucketWorld) survey() {
	_, err := w.cfg.Bucket.open().check(w.t.Context())
	check.Must(w.t, err)
}

func TestBucket_AnswersAsTheFilesDo(t *testing.T) {
	w, twin := withBucket(t, newWorld(t, "b", "a")), newWorld(t, "b", "a")
	raiseSamples(w.world, 30)
	for i, n := range w.nodes {
		check.Must(t, os.CopyFS(twin.nodes[i].cfg.Home, os.DirFS(n.cfg.Home)))
		n.cfg.IsFormer = func(id agent.ID, _ agent.NameHash) bool { return id == 2 }
		twin.nodes[i].cfg.IsFormer = n.cfg.IsFormer
		w.upload(n, 0)
	}
	w.stop(w.nodes[1])
	w.prune(w.nodes[0], 2)
	users := []User{admin, user(t, `{"rbac_mode":"black","agent:read":{"agent:id:001":"deny"}}`)}
	texts := rapid.Custom(func(t *rapid.T) string { return drawQuery(t, 2).text })
	for i := range long.Pick(20, 200) {
		who := users[i%2]
		q := Query{
			Text: texts.Example(i), Since: []string{"12h", "100h"}[i/2%2], Now: time.Now(),
			Rows: 20, Bars: 10, Top: []string{"node", "rule", "data.srcip"}, Values: 3,
		}
		if i%3 == 0 {
			q.Groups = 500
		}
		got, want := w.ask(who, q), twin.ask(who, q)
		if describe(got) != describe(want) || got.Older != want.Older {
			t.Fatalf("%s finds\n%s, want\n%s", q.Text, describe(got), describe(want))
		}
	}
	if got, want := w.allPages(users[1], Query{Rows: 17}), twin.allPages(users[1], Query{Rows: 17}); !slices.Equal(got, want) {
		t.Errorf("the pages show %q, want %q", got, want)
	}
}

func TestBucket_HasAFixedNoteOnFormerHolders(t *testing.T) {
	w := withBucket(t, newWorld(t, "master", "worker"))
	w.upload(w.nodes[1], 0, "hidden")
	w.stop(w.nodes[1])
	w.nodes[0].cfg.IsFormer = func(agent.ID, agent.NameHash) bool { return true }
	for _, text := range []string{"hidden", "absentword"} {
		r := w.ask(user(t, onlyAgent1), Query{Text: text, Rows: 1})
		wantNames(t, r, "")
		wantNote(t, r, bucketFormersNote)
		wantFormersNote(t, r, false)
	}
}

func TestBucket_StandsInForAbsentNodes(t *testing.T) {
	w := withBucket(t, newWorld(t, "master", "worker"))
	n := w.nodes[1]
	w.upload(n, 1, "a")
	w.upload(n, 0, "b")
	n.raise(daysAgo(0), testAlert{name: "c"})
	local := w.want("a b c").Rows[2]
	n.Connected = false
	stored := w.want("a b", "worker: It isn’t connected to the master. Its alerts after its last upload").Rows[1]
	wantGaps(t, w.ask(admin, Query{Until: "1h", Count: true}))
	for _, row := range []Row{local, stored} {
		at, err := ParsePosition(row.Position.String())
		check.Must(t, err)
		if a, err := w.Alert(t.Context(), admin, "worker", at); err != nil || a.Description != "a" {
			t.Errorf("%s gives %v, %v", at, a, err)
		}
		if a, _ := w.Alert(t.Context(), user(t, `{"rbac_mode":"white"}`), "worker", at); a != nil {
			t.Errorf("%s is shown without permission", at)
		}
	}

	w.stop(n)
	wantNote(t, w.want("a b c"), "come from the bucket")
	w.saved.Started = map[string]int64{"worker": time.Now().UnixMilli() + 1} // without reaching the bucket
	w.want("a b c", "after its last upload")
	w.cfg.Alone = true
	w.want("a b c", "The distributed API is turned off")
	w.cfg.Alone = false
	w.survey()
	w.server.Set(mocks3.Faults{ClockSkew: time.Hour})
	w.want("", "It isn’t connected", "The bucket can’t be read")
}

func TestBucket_IsNotAskedWhileNodesHaveAll(t *testing.T) {
	w := withBucket(t, newWorld(t, "master", "worker", "idle"))
	w.upload(w.nodes[0], 0, "a")
	w.upload(w.nodes[1], 20, "old")
	w.upload(w.nodes[1], 12, "older than the period")
	w.upload(w.nodes[1], 0, "b")
	w.prune(w.nodes[1], 20)
	w.survey()
	before := w.server.Counts().Requests
	w.want("a b")
	if n := w.server.Counts().Requests - before; n > 0 {
		t.Errorf("%d requests", n)
	}
}

func TestBucket_ServesANewCluster(t *testing.T) {
	w := withBucket(t, newWorld(t, "master", "stopped"))
	master := w.nodes[0]
	w.upload(master, 0, "a")
	w.upload(w.nodes[1], 3, "b")
	w.stop(w.nodes[1])
	w.nodes = w.nodes[:1]
	check.Must(t, os.RemoveAll(master.cfg.Home), os.Mkdir(master.cfg.Home, 0o700))
	w.start(master)
	w.upload(master, 0, "c")
	w.survey()
	w.want("a b c", "master: Its uploads end at")
	if r := w.ask(admin, Query{Bars: 10}); time.Since(r.FirstBar) < 2*day {
		t.Errorf("the chart begins at %s", r.FirstBar)
	}
}

func TestBucket_SaysWhatItLacks(t *testing.T) {
	const lacks, unreadable = "The bucket lacks", "can’t be read"
	for name, c := range map[string]struct {
		deleted    []int // of the pieces a to e
		hasSummary bool
		want, gap  string
	}{
		"the oldest day":       {deleted: []int{0}, want: "b c d e f", gap: lacks},
		"a file's start":       {deleted: []int{1}, want: "a c d e f", gap: lacks},
		"a file's middle":      {deleted: []int{2}, want: "a b d e f", gap: lacks},
		"a file's end":         {deleted: []int{3}, want: "a b c e f", gap: lacks},
		"a day between others": {deleted: []int{1, 2, 3}, want: "a e f", gap: lacks},
		"the newest day":       {deleted: []int{4}, want: "a b c d f", gap: lacks},
		"a piece of a summary": {deleted: []int{2}, hasSummary: true, want: "a b d e f", gap: unreadable},
	} {
		t.Run(name, func(t *testing.T) {
			w := withBucket(t, newWorld(t, "master"))
			n := w.nodes[0]
			for i, age := range []int{7, 5, 5, 5, 3, 0} {
				w.upload(n, age, string(rune('a'+i)))
			}
			for _, age := range []int{7, 5, 3} {
				w.prune(n, age)
			}
			w.want("a b c d e f")
			pieces, summary := w.keys(".json.gz"), w.keys(".index.gz")[0]
			if !c.hasSummary {
				w.server.Put(summary, []byte("damaged"))
				w.want("a b c d e f")
				w.server.Delete(summary)
			}
			for _, i := range c.deleted {
				w.server.Archive(pieces[i])
			}
			w.want(c.want, unreadable)
			for _, i := range c.deleted {
				w.server.Delete(pieces[i])
			}
			w.want(c.want, c.gap)
			wantGaps(t, w.ask(admin, Query{Since: "30h", Count: true}))
		})
	}
}

func TestBucket_NamesDaysThatWereDeletedBeforeIt(t *testing.T) {
	w := withBucket(t, newWorld(t, "master"))
	w.nodes[0].raise(daysAgo(5), testAlert{})
	w.prune(w.nodes[0], 5)
	w.upload(w.nodes[0], 0, "a")
	w.want("a", "The bucket lacks")
}

func TestBucket_NewAlertsDontRestartASearchOfDeletedDays(t *testing.T) {
	w := withBucket(t, newWorld(t, "master"))
	n := w.nodes[0]
	w.upload(n, 5, "a")
	w.upload(n, 0, "b")
	w.prune(n, 5)
	r := request{Query: Query{Since: "10d", Until: "3d", Now: time.Now()}, Handover: true, WantsHeld: true}
	poll := func() string {
		n.raise(daysAgo(0), testAlert{})
		found, err := n.find(t.Context(), admin.Name, admin.Permissions, r)
		check.Must(t, err)
		text, err := json.Marshal(found.Held.Files[0])
		check.Must(t, err)
		return string(text)
	}
	if first, second := poll(), poll(); first != second {
		t.Errorf("the node holds %s, and then %s", first, second)
	}
}

// story is a world whose worker has uploaded the alert a.
type story struct {
	*bucketWorld
	n *testNode
}

func (s story) backUp() (restore func()) {
	backup := s.t.TempDir()
	check.Must(s.t, os.CopyFS(backup, os.DirFS(s.n.cfg.Home)))
	return func() {
		check.Must(s.t, os.RemoveAll(s.n.cfg.Home), os.CopyFS(s.n.cfg.Home, os.DirFS(backup)))
		s.start(s.n)
	}
}

// cut keeps only the first record of today's file, and returns the others.
func (s story) cut() (rest string) {
	text, err := os.ReadFile(s.n.path(daysAgo(0)))
	first, rest, _ := strings.Cut(string(text), "\n")
	check.Must(s.t, err, os.Truncate(s.n.path(daysAgo(0)), int64(len(first)+1)))
	return rest
}

// storyCase adds the alerts b and c, of which the node may then lack some.
type storyCase struct {
	play func(story)
	zcat string // if the objects have doubles
}

func TestBucket_FindsEachAlertOnce(t *testing.T) {
	wantEachOnce(t, map[string]storyCase{
		"a kill after lost answers": {play: func(s story) {
			s.server.Set(mocks3.Faults{DropAnswers: 1})
			s.n.raise(daysAgo(0), testAlert{name: "b"})
			ctx, kill := context.WithCancel(s.t.Context())
			var running sync.WaitGroup
			running.Go(func() { s.uploaders[s.n].Flush(ctx) })
			check.Eventually(s.t, "the object", func() bool { return len(s.keys(".json.gz")) == 2 })
			kill()
			running.Wait()
			s.server.Set(mocks3.Faults{})
			s.start(s.n)
			s.upload(s.n, 0, "c")
		}},
		"a shortened file": {play: func(s story) {
			s.upload(s.n, 0, "b", "c")
			s.cut()
			s.start(s.n)
		}},
		"a file that is cut in use": {play: func(s story) {
			s.upload(s.n, 0, "b")
			s.cut()
			s.want("a", "has just been cut")
			s.upload(s.n, 0, "c")
		}},
		"a restore": {play: func(s story) {
			restore := s.backUp()
			s.upload(s.n, 0, "b", "c")
			restore()
		}},
		"a copy of a running node": {zcat: "a b b c d", play: func(s story) {
			s.n.raise(daysAgo(0), testAlert{name: "b"})
			restore := s.backUp()
			s.upload(s.n, 0, "c")
			restore()
		}},
		"a renumbered file": {play: func(s story) {
			s.upload(s.n, 0, "b", "c")
			check.Must(s.t, os.Rename(s.n.path(daysAgo(0)), s.n.path(fileID{Day: daysAgo(0).Day, Number: 1})))
			s.start(s.n)
		}},
		"compression before the upload": {play: func(s story) {
			s.upload(s.n, 1, "b")
			s.n.raise(daysAgo(1), testAlert{name: "c", age: day})
			s.n.compress(daysAgo(1))
		}},
	})
}

func TestBucket_FindsRestoredAlertsOnce(t *testing.T) {
	split := fileID{Day: daysAgo(0).Day, Number: 1}
	wantEachOnce(t, map[string]storyCase{
		"a merged day": {zcat: "a b b c c d", play: func(s story) {
			s.upload(s.n, 0, "b", "c")
			s.n.write(split, s.cut())
			s.start(s.n)
			s.want("a b c")
		}},
		"a merged day from two uploads, compressed": {zcat: "a b b c c d", play: func(s story) {
			s.upload(s.n, 0, "b")
			s.start(s.n)
			s.upload(s.n, 0, "c")
			s.n.write(split, s.cut())
			s.n.compress(split)
			s.start(s.n)
		}},
		"a merged day of which the bucket has more": {zcat: "a b b c d", play: func(s story) {
			s.upload(s.n, 0, "b", "c")
			s.n.write(split, strings.SplitAfter(s.cut(), "\n")[0])
			s.start(s.n)
		}},
		"a merged day that the node continues": {zcat: "a b b c d", play: func(s story) {
			s.upload(s.n, 0, "b")
			s.n.write(split, s.cut())
			s.start(s.n)
			s.n.raise(split, testAlert{name: "c"})
		}},
		"a merged day of which the bucket has less": {zcat: "a b b c d", play: func(s story) {
			s.upload(s.n, 0, "b")
			s.n.raise(daysAgo(0), testAlert{name: "c"})
			s.n.write(split, s.cut())
			s.start(s.n)
			s.want("a b b c", "may count twice")
			s.upload(s.n, 0)
		}},
		"a merged day of which the bucket has the end": {zcat: "a b c c d", play: func(s story) {
			s.n.raise(daysAgo(0), testAlert{name: "b"})
			lost := s.cut()
			s.upload(s.n, 0, "c")
			s.n.write(split, lost+s.cut())
			s.start(s.n)
			s.want("a b c c", "may count twice")
			s.upload(s.n, 0)
		}},
		"a completed file": {zcat: "a b b c c d", play: func(s story) {
			s.upload(s.n, 0, "b", "c")
			rest := s.cut()
			s.start(s.n)
			s.n.write(daysAgo(0), rest)
			s.want("a b c")
			s.start(s.n)
		}},
	})
}

func wantEachOnce(t *testing.T, cases map[string]storyCase) {
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			w := withBucket(t, newWorld(t, "master", "worker"))
			n := w.nodes[1]
			w.upload(n, 0, "a")
			c.play(story{w, n})
			n.raise(daysAgo(0), testAlert{name: "d"})
			w.want("a b c d")
			w.upload(n, 0)
			w.want("a b c d")
			w.stop(n)
			w.want("a b c d")
			if got, want := w.zcat(), cmp.Or(c.zcat, "a b c d"); got != want {
				t.Errorf("zcat prints %q, want %q", got, want)
			}
		})
	}
}

func TestBucket_Archives(t *testing.T) {
	w := withBucket(t, newWorld(t, "master", "worker"))
	n := w.nodes[1]
	path := filepath.Join(n.cfg.Home, n.dir(true).Name(daysAgo(0)))
	check.Must(t, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(strings.Repeat(testAlert{name: "event"}.line(), 2)), 0o600))
	w.stop(n)
	q := Query{Archives: true, Rows: 5}
	wantGaps(t, w.ask(admin, q), "It isn’t connected")
	check.Must(t, w.newUploader(n, true).Close(t.Context(), forward.Finished))
	w.nodes = w.nodes[:1]
	w.losses = []Loss{{Node: "worker", Until: time.Now(), Cause: Left}}
	r := w.ask(admin, q)
	wantNames(t, r, "event event")
	wantGaps(t, r)
}

func TestOpenSearch_AddsWhatTheBucketLacks(t *testing.T) {
	indexed := newIndexedWorld(t, "master", "dead")
	w := withBucket(t, indexed.world)
	master, dead := w.nodes[0], w.nodes[1]
	w.upload(master, 5, "a")
	w.upload(master, 0, "b")
	w.upload(dead, 1, "c")
	dead.raise(daysAgo(0), testAlert{name: "d"})
	indexed.sendFiles()
	w.prune(master, 5)
	dead.Connected = false
	r := w.want("a b c d")
	if r.Rows[0].Position.Document == "" || r.Rows[3].Position.Run == 0 {
		t.Errorf("got %+v", r.Rows)
	}
}

func TestBucket_AReferenceNeverShowsAnotherAlert(t *testing.T) {
	w := withBucket(t, newWorld(t, "master"))
	n := w.nodes[0]
	places := map[string]string{}
	for i, name := range []string{"uploaded", "lost", "present"} {
		check.Must(t, os.RemoveAll(n.cfg.Home), os.Mkdir(n.cfg.Home, 0o700))
		w.start(n)
		n.raise(daysAgo(0), testAlert{name: name, rule: 100 + i, agent: 7})
		a, err := w.Alert(t.Context(), admin, n.Name, at(daysAgo(0), 0))
		check.Must(t, err)
		places[name] = a.Reference().String()
		notified, _ := forward.JSON.Parse(a.JSON)
		notified.File = daysAgo(0).Date().Format("2006/Jan/ossec-alerts-02.json")
		if notified.Place() != places[name] {
			t.Errorf("a notification links to %s, want %s", notified.Place(), places[name])
		}
		if name != "lost" {
			w.upload(n, 0)
		}
	}
	for name, place := range places {
		reference, err := ParsePosition(place)
		check.Must(t, err)
		a, err := w.Alert(t.Context(), admin, n.Name, reference)
		isRight := err == nil && a.Description == name
		if name == "lost" {
			isRight = errors.Is(err, ErrNoAlert)
		}
		if !isRight {
			t.Errorf("the reference of %q gives %v, %v", name, a, err)
		}
	}
}

func TestBucket_FindsEachAlertOnceAfterAMove(t *testing.T) {
	w := withBucket(t, newWorld(t, "master", "worker"))
	n := w.nodes[1]
	w.upload(n, 3, "a")
	w.upload(n, 0, "b")
	w.upload(n, 0, "c")
	w.prune(n, 3)
	share := t.TempDir()
	for key, content := range w.server.Objects() {
		path := filepath.Join(share, key)
		check.Must(t, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, content, 0o600))
	}
	for _, node := range w.nodes {
		set := node.cfg.Bucket.open().settings
		set.Store = objectstore.Config{URL: "file://" + share + "/prod"}
		check.Must(t, node.cfg.Bucket.Use(set))
		w.start(node)
	}
	w.upload(n, 0, "d")
	w.want("a b c d")
	w.stop(n)
	w.want("a b c d")
}
