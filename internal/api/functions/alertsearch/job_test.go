package alertsearch

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/testkit/check"
)

// slowWorld has 12 blocks with one alert each.
func slowWorld(t *testing.T) *world {
	w := newWorld(t, "a")
	n := w.nodes[0]
	for _, a := range numbered("a", 12, 0) {
		n.write(daysAgo(0), strings.Repeat(" ", 1<<20)+a.line())
	}
	n.index()
	return w
}

// slowly makes a job take almost a second for each block.
func slowly(j *job) {
	turn := make(chan struct{}, 1)
	j.scan.wait = func(ctx context.Context) {
		turn <- struct{}{}
		j.waitWhilePaused(ctx)
		time.Sleep(900 * time.Millisecond)
		<-turn
	}
}

func TestJob_ReportsProgressAndPausesWhenNobodyAsks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := slowWorld(t)
		n, q := w.nodes[0], Query{Text: "*sshd*", Rows: 1, Count: true, Now: time.Now().UTC()}
		n.onJob = slowly
		r, err := w.Search(t.Context(), admin, q)
		check.Must(t, err)
		wantNames(t, r, "a11")
		if r.Done || r.Complete() || r.Older != "" || r.Progress <= 0 || r.Progress > 0.2 {
			t.Errorf("after a second, got %+v", r)
		}
		time.Sleep(keepTime / 2)
		r, err = w.Search(t.Context(), admin, q)
		check.Must(t, err)
		if r.Progress > 0.5 {
			t.Errorf("the search has gone on to %v without a request", r.Progress)
		}
		polls := 0
		r, err = w.Finish(t.Context(), admin, q, func(*Result) { polls++ })
		check.Must(t, err)
		if !r.Complete() || r.Counts.Total() != 12 || polls == 0 || r.Took > keepTime/2 {
			t.Errorf("after %d further requests, got %+v", polls, r)
		}
	})
}

func TestJob_OneUserCannotTakeAllPlaces(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := slowWorld(t)
		n := w.nodes[0]
		n.onJob = slowly
		ctx, cancel := context.WithCancel(t.Context())
		for i := range 2 * maxRunning {
			go func() { _, _ = w.Finish(ctx, admin, Query{Text: fmt.Sprint("not rule:", i+1), Count: true}, nil) }()
		}
		synctest.Wait()
		if len(n.jobs.byKey) != maxRunningOfUser {
			t.Errorf("%d searches run", len(n.jobs.byKey))
		}
		r, err := w.Search(ctx, User{"other", admin.Permissions}, Query{Rows: 1, Count: true})
		check.Must(t, err)
		wantNames(t, r, "a11")
		cancel()
		time.Sleep(2 * keepTime)
		synctest.Wait()
		if len(n.jobs.byKey) != 0 {
			t.Errorf("%d cancelled searches are kept", len(n.jobs.byKey))
		}
	})
}
