package alertsearch

import (
	"os"
	"strings"
	"testing"
	"time"

	"testudo/internal/testkit/check"
)

// tail follows a query as a client does.
type tail struct {
	w      *world
	q      Query
	cursor string
}

func (f *tail) expect(want string) (gaps []Gap) {
	t := f.w.t
	t.Helper()
	var got []string
	for more := true; more; {
		feed, err := f.w.Follow(t.Context(), admin, f.q, f.cursor)
		check.Must(t, err)
		got, gaps = append(got, names(&Result{Rows: feed.Rows})...), feed.Gaps
		f.cursor, more = feed.Cursor, feed.More
	}
	if strings.Join(got, " ") != want {
		t.Errorf("got %q, want %q", got, want)
	}
	return gaps
}

func TestFollow_ShowsEachNewAlertOnce(t *testing.T) {
	w := newWorld(t, "a")
	n, f := w.nodes[0], tail{w: w, q: Query{Text: "not skipped", Rows: 2}}
	n.raise(daysAgo(1), testAlert{name: "before"})
	f.expect("")
	line := testAlert{name: "torn"}.line()
	n.raise(daysAgo(1), testAlert{name: "late", age: 5 * time.Hour}, testAlert{name: "skipped"})
	n.write(daysAgo(1), line[:50])
	f.expect("late")
	n.write(daysAgo(1), line[50:])
	n.raise(daysAgo(1), testAlert{name: "x"}, testAlert{name: "y"})
	n.raise(daysAgo(0), testAlert{name: "z"})
	n.compress(daysAgo(1))
	n.index()
	f.expect("torn x y z")
	if gaps := f.expect(""); gaps != nil {
		t.Errorf("got the gaps %v", gaps)
	}
}

func TestFollow_NodeThatReturnsCatchesUp(t *testing.T) {
	w := newWorld(t, "a", "b")
	b, f := w.nodes[1], tail{w: w}
	b.raise(daysAgo(0), testAlert{name: "before", age: time.Hour})
	b.Connected = false
	if gaps := f.expect(""); len(gaps) != 1 {
		t.Errorf("got the gaps %v", gaps)
	}
	b.raise(daysAgo(0), testAlert{name: "meanwhile"})
	b.Connected, w.Cluster.nodes.results = true, nil
	f.expect("meanwhile")
	(&tail{w: w, q: Query{Since: "2h"}}).expect("before meanwhile")
}

func TestFollow_NamesDeletedFiles(t *testing.T) {
	w := newWorld(t, "a")
	n, f := w.nodes[0], tail{w: w}
	old, today := daysAgo(5), daysAgo(0)
	n.raise(old, testAlert{name: "before"})
	f.expect("")
	n.raise(old, testAlert{name: "lost"})
	n.raise(today, testAlert{name: "kept"})
	check.Must(t, os.Remove(n.path(old)))
	if gaps := f.expect("kept"); len(gaps) != 1 {
		t.Errorf("after the cursor's file was deleted, got the gaps %v", gaps)
	}
	if gaps := f.expect(""); gaps != nil {
		t.Errorf("the gaps %v are repeated", gaps)
	}
	check.Must(t, os.WriteFile(n.path(today)+".sum", []byte("Chained checksum:\nMD5  (y) = 0123\n"), 0o600))
	if gaps := (&tail{w: w, q: Query{Since: "7d"}}).expect("kept"); len(gaps) != 1 {
		t.Errorf("from before the oldest file, got the gaps %v", gaps)
	}
}

// A clock that was ahead leaves a file that sorts after the one in use.
func TestFollow_FileOfAFutureDay(t *testing.T) {
	w := newWorld(t, "a")
	n, f, today := w.nodes[0], tail{w: w}, daysAgo(0)
	future := daysAgo(-30)
	n.raise(future, testAlert{name: "future", age: -30 * day})
	check.Must(t, os.Chtimes(n.path(future), time.Time{}, future.Date()))
	n.raise(today, testAlert{name: "before"})
	f.expect("")
	n.raise(today, testAlert{name: "new"})
	f.expect("new")
}

func TestFollow_ReportsALeavingNodeWithOldAlertsOnce(t *testing.T) {
	w := newWorld(t, "master", "w")
	f := tail{w: w}
	poll := func(want ...string) {
		t.Helper()
		w.Cluster = NewCluster(w.cfg) // without the cached roster
		wantGaps(t, &Result{Gaps: f.expect("")}, want...)
	}
	poll()
	w.nodes = w.nodes[:1]
	poll() // the master records the loss a moment later
	w.losses = []Loss{{Node: "w", Until: hoursAgo(1), Cause: Left}}
	poll("w: It has left the cluster, so its last alerts may be missing")
	poll()
}
