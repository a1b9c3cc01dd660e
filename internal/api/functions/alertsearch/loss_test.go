package alertsearch

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/testkit/check"
)

func hoursAgo(n time.Duration) time.Time {
	return time.Now().Add(-n * time.Hour).Truncate(time.Millisecond)
}

// worldWithLoss has forgotten the node "dead", whose alerts are two to five hours old.
func worldWithLoss(t *testing.T) *world {
	w := worldWithDeadNode(t)
	w.nodes = w.nodes[:1]
	w.losses = []Loss{{Node: "dead", From: hoursAgo(5), Newest: hoursAgo(2), Until: hoursAgo(2), Cause: Left}}
	return w
}

func TestSearch_Losses(t *testing.T) {
	w := worldWithLoss(t)
	for _, q := range []Query{{Since: "1h"}, {Until: "6h"}, {Text: "node:master"}} {
		wantGaps(t, w.ask(admin, q))
	}
	q := Query{Since: "3h", Count: true}
	wantGaps(t, w.ask(admin, q), "dead: It has left the cluster")
	w.losses[0].Accepted = true
	found, err := w.Finish(t.Context(), admin, q, nil) // with the caches
	check.Must(t, err)
	wantGaps(t, found)
	wantNote(t, found, "The alerts of dead from")
}

func TestSearch_SaysThatLossesMayBeUnreported(t *testing.T) {
	const text = "The record was damaged."
	for _, c := range []struct {
		until time.Time
		since string
		want  bool
	}{
		{until: hoursAgo(2), since: "3h", want: true},
		{until: hoursAgo(2), since: "1h"},
		{since: "1h", want: true},
	} {
		w := newWorld(t, "master")
		w.caveat = Caveat{Text: text, Until: c.until}
		found := w.ask(admin, Query{Since: c.since})
		feed, err := w.Follow(t.Context(), admin, Query{Since: c.since}, "")
		check.Must(t, err)
		if slices.Contains(found.Notes, text) != c.want || slices.Contains(feed.Notes, text) != c.want {
			t.Errorf("%+v: the search notes %q, and the feed %q", c, found.Notes, feed.Notes)
		}
	}
}

func TestFollow_ReportsEachLossOnce(t *testing.T) {
	w := worldWithDeadNode(t)
	w.losses = []Loss{{Node: "master", Until: hoursAgo(1), Cause: Vanished}}
	cursor := ""
	expect := func(want ...string) {
		t.Helper()
		feed, err := w.Follow(t.Context(), admin, Query{Since: "3h"}, cursor)
		check.Must(t, err)
		wantGaps(t, &Result{Gaps: feed.Gaps}, want...)
		cursor = feed.Cursor
	}
	expect("dead: It isn’t connected", "master: Its alerts before")
	w.nodes = w.nodes[:1]
	w.losses = append(w.losses, Loss{Node: "dead", Until: time.Now(), Cause: Left})
	expect("dead: It has left")
	expect()
}

func TestFollow_ReportsANodeThatHasLeftBetweenTwoCalls(t *testing.T) {
	w := newWorld(t, "master")
	feed, err := w.Follow(t.Context(), admin, Query{}, "")
	check.Must(t, err)
	w.losses = []Loss{{Node: "earlier", Until: hoursAgo(1), Cause: Left}, {Node: "w", Until: time.Now(), Cause: Left}}
	w.Cluster = NewCluster(w.cfg) // without the cached roster
	feed, err = w.Follow(t.Context(), admin, Query{}, feed.Cursor)
	check.Must(t, err)
	wantGaps(t, &Result{Gaps: feed.Gaps}, "w: It has left")
}

func TestFollowCursor_IsBounded(t *testing.T) {
	c := followCursor{Nodes: map[string]followPlace{"master": {}}}
	for i := range 5 * 2190 {
		c.Nodes[fmt.Sprint(i)] = followPlace{}
		c.dropFormer([]Node{{Name: "master"}})
	}
	if _, ok := c.Nodes["master"]; !ok || len(c.Nodes) > 1+maxFormerPlaces {
		t.Errorf("it has %d places; the master's: %v", len(c.Nodes), ok)
	}
}

func TestSearch_IndexerFillsALoss(t *testing.T) {
	for _, c := range []struct {
		undelivered time.Duration // before the last alert that the master has seen
		unseen      time.Duration // after it
		want        []string
	}{
		{},
		{undelivered: time.Hour, want: []string{"dead: It has left"}},
		{unseen: time.Hour, want: []string{"dead: It has left"}},
	} {
		w := worldWithLoss(t)
		l := &w.losses[0]
		l.Until = l.Newest.Add(c.unseen)
		url, _ := fakeIndexer(t, func(out http.ResponseWriter, r *http.Request, body string) {
			if !strings.Contains(body, "lost0") {
				answerWithOneAlert(healthy)(out, r, body)
				return
			}
			fmt.Fprintf(out, `{%s,"aggregations":{"lost0":{"doc_count":2,"first":{"value":%d},"last":{"value":%d}}}}`,
				healthy, l.From.UnixMilli(), l.Newest.Add(-c.undelivered).UnixMilli())
		})
		w.useIndexer(url)
		found := w.ask(admin, Query{Since: "24h", Rows: 5})
		wantNames(t, found, "own indexed")
		wantGaps(t, found, c.want...)
		wantGaps(t, w.ask(admin, Query{Since: "24h", Until: "4h", Rows: 5}))
	}
}

func TestSearch_BacklogOfVisibleAgents(t *testing.T) {
	w := newWorld(t, "master", "slow")
	w.nodes[1].cfg.Pending = func(_, _ time.Time, visible func(agent.ID) bool) (bool, bool) {
		return visible == nil || visible(2), false
	}
	wantGaps(t, w.find(admin, "", 1, ""), "slow: Its analysis is behind")
	wantGaps(t, w.find(admin, "node:master", 1, ""))
	wantGaps(t, w.find(user(t, onlyAgent1), "", 1, ""))
}

func TestOpenSearch_FillsLosses(t *testing.T) {
	w := newIndexedWorld(t, "a")
	now := hoursAgo(0)
	ago := func(hours time.Duration) time.Time { return now.Add(-hours * time.Hour) }
	line := func(name string, hours time.Duration) string { return lineAt(ago(hours), testAlert{name: name}) }
	w.nodes[0].write(daysAgo(0), line("restored", 9)+line("new", 1))
	w.send("prod", "a", line("restored", 9)+line("lost", 8)+line("new", 1))
	w.send("prod", "former", line("delivered", 5))
	w.losses = []Loss{
		{Node: "a", From: ago(9).Add(time.Millisecond), Newest: ago(8), Until: ago(8), Cause: Vanished},
		{Node: "former", From: ago(5), Newest: ago(4), Until: ago(3), Cause: Left},
	}
	found := w.ask(admin, Query{Since: "24h", Rows: 10})
	wantNames(t, found, "new delivered lost restored")
	wantGaps(t, found, "former: It has left")
	wantNames(t, w.ask(user(t, onlyAgent1), Query{Rows: 10}), "")
}

func TestSearch_NamesTheLossOfANodeThatHasJustStartedAgain(t *testing.T) {
	w := newWorld(t, "master", "worker")
	w.Cluster.nodes.keep = time.Hour
	wantGaps(t, w.ask(admin, Query{Since: "1h"}))

	emptied := NewStore(StoreConfig{Home: t.TempDir(), Node: "worker", Agents: oddAndEven{}})
	t.Cleanup(func() { check.Must(t, emptied.Close()) })
	w.nodes[1].Store = emptied
	w.losses = []Loss{{Node: "worker", From: hoursAgo(5), Newest: hoursAgo(2), Until: hoursAgo(2), Cause: Left}}
	found, err := w.Finish(t.Context(), admin, Query{Since: "3h"}, nil) // with the cached roster
	check.Must(t, err)
	wantGaps(t, found, "worker: It has left the cluster")
}
