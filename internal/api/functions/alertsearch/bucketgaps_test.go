package alertsearch

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"testudo/internal/lab/mocks3"
	"testudo/internal/testkit/check"
)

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
				w.pass(time.Hour)
				w.want("a b c d e f")
				w.server.Delete(summary)
			}
			for _, i := range c.deleted {
				w.server.Archive(pieces[i])
			}
			w.pass(time.Hour)
			w.want(c.want, unreadable)
			for _, i := range c.deleted {
				w.server.Delete(pieces[i])
			}
			w.pass(time.Hour)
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

func TestBucket_AMissingFileHidesNoEarlierHole(t *testing.T) {
	t.Run("the end of the day before", func(t *testing.T) {
		w := withBucket(t, newWorld(t, "master"))
		n := w.nodes[0]
		morning := midnightOf(daysAgo(5).Day).Add(8 * time.Hour)
		n.raise(daysAgo(5), testAlert{name: "a", age: time.Since(morning)})
		w.upload(n, 4, "b")
		w.upload(n, 0, "c")
		w.prune(n, 5)
		w.prune(n, 4)
		q := Query{
			Since: morning.Add(time.Hour).Format(time.RFC3339),
			Until: morning.Add(2 * time.Hour).Format(time.RFC3339),
			Count: true,
		}
		wantGaps(t, w.ask(admin, q))
		w.server.Delete(w.keys(".json.gz")[1])
		w.pass(time.Hour)
		wantGaps(t, w.ask(admin, q), "The bucket lacks")
	})
	t.Run("the days before a first file", func(t *testing.T) {
		w := withBucket(t, newWorld(t, "master", "worker"))
		n := w.nodes[1]
		w.upload(n, 6, "a")
		w.upload(n, 0, "b")
		n.raise(fileID{Day: daysAgo(0).Day, Number: 1}, testAlert{name: "c"})
		w.stop(n)
		for _, key := range w.keys(".json.gz")[:2] {
			w.server.Delete(key)
		}
		wantGaps(t, w.ask(admin, Query{Since: "8d", Until: "3d", Count: true}), "The bucket lacks")
	})
}

func TestBucket_ACutOffLastsUntilTheNextDisk(t *testing.T) {
	w := withBucket(t, newWorld(t, "master"))
	n := w.nodes[0]
	w.upload(n, 8, "a")
	check.Must(t, os.RemoveAll(n.cfg.Home), os.Mkdir(n.cfg.Home, 0o700))
	w.start(n)
	w.upload(n, 0, "b")
	w.survey()
	q := Query{Since: "3d", Until: "2d", Count: true}
	wantGaps(t, w.ask(admin, q), "Its uploads end at")

	tails, err := w.cfg.Bucket.CutOffs(t.Context(), n.Name, true, nil)
	if err != nil || len(tails) != 1 {
		t.Fatalf("got %v, %v", tails, err)
	}
	tails[0].Node, tails[0].Accepted = n.Name, true
	w.losses, w.saved.Unsaved = tails, tails
	wantGaps(t, w.ask(admin, q))
}

func TestBucket_ACutOffLastsUntilTheNextCluster(t *testing.T) {
	w := withBucket(t, newWorld(t, "master", "earlier"))
	w.upload(w.nodes[1], 8, "a")
	w.nodes = w.nodes[:1]
	w.survey()
	wantGaps(t, w.ask(admin, Query{Since: "3d", Until: "2d", Count: true}), "earlier: Its uploads end at")
	wantGaps(t, w.ask(admin, Query{Since: "1h", Now: time.Now().Add(2 * time.Hour), Count: true}))
}

func TestBucket_AllBeginsAfterAnExpiringDay(t *testing.T) {
	w := withBucket(t, newWorld(t, "master", "worker"))
	n := w.nodes[1]
	w.upload(n, 5, "a")
	w.upload(n, 5, "b")
	w.upload(n, 0, "c")
	w.stop(n)
	wantNames(t, w.ask(admin, Query{Rows: 5}), "c b a")
	w.server.Delete(w.keys(".json.gz")[0])
	w.pass(time.Hour)
	r := w.ask(admin, Query{Rows: 5, Count: true})
	wantNames(t, r, "c")
	wantGaps(t, r)
	wantNote(t, r, "only the end of")
}

func TestBucket_LeavesLongGoneNodesUnread(t *testing.T) {
	w := withBucket(t, newWorld(t, "master", "former"))
	w.upload(w.nodes[1], 30, "a")
	w.stop(w.nodes[1])
	w.nodes = w.nodes[:1]
	w.server.Put(w.keys(".json.gz")[0], []byte("damaged"))
	w.want("")
	wantGaps(t, w.ask(admin, Query{Since: "40d", Count: true}), "can’t be read")
}

func TestBucket_SharesAPeriodWithTheIndexer(t *testing.T) {
	w := withBucket(t, newWorld(t, "master", "dead"))
	n := w.nodes[1]
	n.raise(daysAgo(5), testAlert{})
	w.prune(n, 5)
	w.upload(n, 1, "a")
	n.Connected = false
	q := Query{Since: "10d", Rows: 5}
	wantGaps(t, w.ask(admin, q), "after its last upload", "The bucket lacks")
	url, _ := fakeIndexer(t, answerWithOneAlert(healthy))
	w.useIndexer(url)
	wantGaps(t, w.ask(admin, q), undeliveredGap)

	n.raise(daysAgo(0), testAlert{name: "unsettled", age: -time.Minute})
	w.upload(n, 0)
	w.pass(time.Minute)
	wantGaps(t, w.ask(admin, q), "still uploading")
}

func TestBucket_FollowingThePastSaysThatItIsLeftOut(t *testing.T) {
	w := withBucket(t, newWorld(t, "master"))
	w.upload(w.nodes[0], 0, "a")
	for since, notes := range map[string]int{"": 0, "10d": 1} {
		feed, err := w.Follow(t.Context(), admin, Query{Since: since}, "")
		if err != nil || len(feed.Notes) != notes {
			t.Errorf("since %q: got %+v, %v", since, feed, err)
		}
	}
}

func TestBucket_AnOutageIsNoLoss(t *testing.T) {
	w := withBucket(t, newWorld(t, "master", "forgotten"))
	w.upload(w.nodes[1], 1, "a")
	w.stop(w.nodes[1])
	w.nodes = w.nodes[:1]
	w.losses = []Loss{{Node: "forgotten", From: time.Now().Add(-2 * day), Until: time.Now(), Cause: Left}}
	w.survey()
	w.server.Set(mocks3.Faults{ClockSkew: time.Hour})
	w.want("", "forgotten: The bucket may have more")

	w.saved.Unsaved = w.losses
	r := w.want("", "forgotten: The bucket may have more", "It has left")
	if strings.Contains(r.Gaps[1].Reason, "gaps accept") {
		t.Errorf("during an outage: %s", r.Gaps[1].Reason)
	}
}

func TestBucket_HidesItsErrorsFromLimitedUsers(t *testing.T) {
	w := withBucket(t, newWorld(t, "master", "worker"))
	w.upload(w.nodes[1], 0, "a")
	w.stop(w.nodes[1])
	stored := w.want("a").Rows[0].Position
	limited := user(t, onlyAgent1)
	wantHiddenCause := func(failure string) {
		t.Helper()
		for _, who := range []User{admin, limited} {
			gaps := w.ask(who, Query{Since: "1h", Rows: 1}).Gaps
			_, err := w.Alert(t.Context(), who, "worker", stored)
			for _, text := range []string{fmt.Sprint(gaps), fmt.Sprint(err)} {
				namesStore := strings.Contains(text, "s3://")
				if !strings.Contains(text, "can’t be read") || namesStore == who.isLimited() {
					t.Errorf("%s, for %s: %s", failure, who.Permissions.JSON(), text)
				}
			}
		}
	}

	w.server.Archive(w.keys(".json.gz")[0])
	w.pass(time.Hour)
	wantHiddenCause("an archived object")
	w.server.Set(mocks3.Faults{ClockSkew: time.Hour})
	wantHiddenCause("an outage")
	w.cfg.Bucket.open().check(t.Context())
	wantHiddenCause("a bucket that was never read")
}
