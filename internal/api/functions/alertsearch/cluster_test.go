package alertsearch

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/sorted"
	"testudo/internal/testkit/check"
)

func TestMergesNodesByTime(t *testing.T) {
	w := newWorld(t, "master", "worker")
	w.nodes[0].raise(daysAgo(0), testAlert{name: "a", age: 4 * time.Hour}, testAlert{name: "c", age: 2 * time.Hour})
	w.nodes[1].raise(daysAgo(0), testAlert{name: "b", age: 3 * time.Hour}, testAlert{name: "d", age: time.Hour})
	r := w.find(admin, "", 3, "")
	wantNames(t, r, "d c b")
	if r.Counts.Total() != 4 || r.Rows[0].Node != "worker" || r.Rows[1].Node != "master" {
		t.Errorf("got %+v", r)
	}
	w.nodes[1].raise(daysAgo(0), testAlert{name: "e"})
	wantNames(t, w.find(admin, "", 3, r.Older), "a")
}

func TestPagesShowEveryAlertOnce(t *testing.T) {
	w := newWorld(t, "a", "b", "c")
	var want []string
	for i, n := range w.nodes {
		for day := range 2 {
			alerts := numbered(fmt.Sprint(n.Name, day, "-"), 5+10*i, time.Duration(day)*time.Hour)
			alerts[1], alerts[3] = alerts[3], alerts[1] // out of order, as when several goroutines write to one file
			n.raise(daysAgo(day), alerts...)
			for _, a := range alerts {
				want = append(want, a.name)
			}
		}
		n.compress(daysAgo(1))
	}
	sort.Strings(want)
	for _, rows := range []int{1, 7, 100} {
		if got := sorted.Strings(slices.Values(w.allPages(admin, Query{Rows: rows}))); !slices.Equal(got, want) {
			t.Errorf("pages of %d rows show\n%v, want\n%v", rows, got, want)
		}
	}
}

func TestMissingNodesAreNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "master", "away", "busy", "old", "slow", "stale")
		w.nodes[0].raise(daysAgo(0), numbered("a", 3, 0)...)
		w.nodes[1].Connected = false
		w.nodes[2].failure = errcode.New(errcode.Unspecified, "no room")
		w.nodes[3].Testudo = false
		w.nodes[4].silent = true
		w.nodes[5].failure = errcode.New(errcode.Unspecified, "the function testudo.alerts.find is not there on this node")
		r := w.find(admin, "", 2, "")
		wantNames(t, r, "a2 a1")
		for _, page := range []*Result{r, w.find(admin, "", 2, r.Older)} {
			for i, want := range []string{"away: It isn’t connected", "busy: It answers", "old: It runs Wazuh", "slow: It doesn’t answer in time", "stale: It runs a Testudo release before 0.5"} {
				if len(page.Gaps) != 5 || !strings.HasPrefix(page.Gaps[i].Node+": "+page.Gaps[i].Reason, want) {
					t.Fatalf("the gaps %+v lack %q", page.Gaps, want)
				}
			}
		}
		if _, err := w.Alert(t.Context(), admin, "away", at(daysAgo(0), 0)); err == nil || errors.Is(err, ErrNoAlert) {
			t.Errorf("an alert of an absent node gives %v", err)
		}
	})
}

func TestNodeThatHasJustDisconnected(t *testing.T) {
	w := newWorld(t, "master", "worker")
	w.nodes[1].failure = errcode.New(errcode.UnknownNode, "worker") // during the call
	wantGaps(t, w.find(admin, "", 1, ""), "worker: It isn’t connected")

	registry, err := dapi.NewRegistry()
	check.Must(t, err)
	cfg := dapi.Config{Node: "master", Log: check.NewLog().Logger()}
	master := dapi.NewMaster(cfg, registry, nil, func() []string { return []string{"master"} })
	t.Cleanup(master.Close)
	w.cfg.Calls = master
	_, err = w.findOn(t.Context(), admin, w.nodes[1].Node, request{})
	if !errors.Is(err, errDisconnected) {
		t.Errorf("a worker that has left before the call gives %v", err)
	}
}

func TestWorkerOfWazuhShowsItsOwnAlerts(t *testing.T) {
	w := newWorld(t, "worker", "other")
	w.cfg.WazuhMaster = func() bool { return true }
	w.nodes[0].raise(daysAgo(0), testAlert{name: "own"})
	r := w.find(admin, "", 10, "")
	wantNames(t, r, "own")
	if len(r.Gaps) != 1 || r.Gaps[0].Node != "" || w.searches != 1 {
		t.Errorf("got the gaps %+v after %d searches", r.Gaps, w.searches)
	}
}

func TestOpenPagesShareOneSearch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "master")
		ask := func(who User, want int) {
			t.Helper()
			var pages sync.WaitGroup
			for range 200 {
				pages.Go(func() {
					if _, err := w.Search(t.Context(), who, Query{Since: "1h", Rows: 1}); err != nil {
						t.Error(err)
					}
				})
			}
			pages.Wait()
			if w.searches != want {
				t.Errorf("the node has searched %d times, want %d", w.searches, want)
			}
		}
		ask(admin, 1)
		ask(user(t, `{"rbac_mode":"black","rules:read":{"rule:file:*":"deny"}}`), 1)
		ask(user(t, `{"rbac_mode":"black","agent:read":{"agent:id:001":"deny"}}`), 2)
		time.Sleep(shareFor)
		ask(admin, 3)
	})
}

func TestCallerWhoLeavesDoesNotFailOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := cache[int]{keep: time.Second, limit: 1}
		ctx, leave := context.WithTimeout(t.Context(), time.Second)
		defer leave()
		go func() {
			_, _ = c.get(ctx, "", func(ctx context.Context) (int, error) { <-ctx.Done(); return 1, nil })
		}()
		synctest.Wait()
		if got, err := c.get(t.Context(), "", func(context.Context) (int, error) { return 2, nil }); got != 2 || err != nil {
			t.Errorf("got %d, %v, want the second caller's own result", got, err)
		}
	})
}

func TestBadQueries(t *testing.T) {
	w := newWorld(t, "master")
	for want, q := range map[string]Query{
		"number of alerts":       {Rows: MaxRows + 1},
		"number of intervals":    {Bars: MaxBars + 1},
		"number of groups":       {Groups: -1},
		"at character 3":         {Text: "a (b"},
		"isn't a time":           {Since: "yesterday"},
		"ends before it begins":  {Since: "1h", Until: "2h"},
		"did you mean data.url?": {Top: []string{"url"}},
	} {
		if _, err := w.Search(t.Context(), admin, q); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v gives %v, want %q", q, err, want)
		}
	}
	for _, cursor := range []string{"x", "1~20260514-0-1", "1~20260514-0--1~master", "1~../../etc-0-0~master"} {
		if _, err := w.Search(t.Context(), admin, Query{Cursor: cursor}); !errors.Is(err, ErrCursor) {
			t.Errorf("the cursor %q gives %v", cursor, err)
		}
		if _, err := w.Follow(t.Context(), admin, Query{}, cursor); !errors.Is(err, ErrCursor) {
			t.Errorf("following from %q gives %v", cursor, err)
		}
	}
}

func TestNodesAndGroupsInAQuery(t *testing.T) {
	w := newWorld(t, "master", "away")
	w.nodes[0].raise(daysAgo(0), testAlert{name: "a"})
	w.nodes[1].Connected = false
	for query, want := range map[string]string{
		"node:master":      "1 0 []",
		"node:master or a": "1 1 []",
		"node:mastre":      "0 0 [The cluster has no node mastre.]",
		"group:sshd":       "0 1 [“group” means a group of agents. For a group of rules, write rule.groups:sshd.]",
	} {
		r := w.find(admin, query, 5, "")
		if got := fmt.Sprint(len(r.Rows), len(r.Gaps), r.Hints); got != want {
			t.Errorf("%s gives %s, want %s", query, got, want)
		}
	}
}
