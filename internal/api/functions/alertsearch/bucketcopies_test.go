package alertsearch

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"testudo/internal/lab/mocks3"
	"testudo/internal/platform/objectstore"
	"testudo/internal/testkit/check"
)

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
