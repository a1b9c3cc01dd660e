package alertsearch

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/testkit/check"
)

// useIndexer gives the world's first node an indexer, and returns its settings.
func (w *world) useIndexer(url string) *config.Indexer {
	settings := &config.Indexer{Alerts: true, Period: "day", Client: config.IndexerClient{Hosts: []string{url}}}
	w.cfg.Indexer = NewIndexer(IndexerConfig{Settings: func() *config.Indexer { return settings }, Store: w.nodes[0].Store, Cluster: "prod", Host: "m"})
	x := w.cfg.Indexer
	w.t.Cleanup(func() { check.Must(w.t, x.Close()) })
	return settings
}

// fakeIndexer serves each request with answer, and counts them.
func fakeIndexer(t *testing.T, answer func(w http.ResponseWriter, r *http.Request, body string)) (url string, requests *atomic.Int32) {
	requests = new(atomic.Int32)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		requests.Add(1)
		answer(w, r, string(body))
	}))
	t.Cleanup(server.Close)
	return server.URL, requests
}

// answerWithOneAlert answers every search as an indexer that has one alert of agent 001 on the node "dead".
func answerWithOneAlert(shards string) func(http.ResponseWriter, *http.Request, string) {
	return func(w http.ResponseWriter, _ *http.Request, _ string) {
		ms := time.Now().Add(-2 * time.Hour).UnixMilli()
		fmt.Fprintf(w, `{%s,"hits":{"hits":[{"_id":"1","sort":[%d],"fields":{"cluster.node":["dead"]},"_source":%s}]},`+
			`"aggregations":{"nodes":{"buckets":[{"key":"dead","doc_count":1,"first":{"value":1},"last":{"value":%[2]d}}]}}}`,
			shards, ms, testAlert{name: "indexed", age: 2 * time.Hour, agent: 1}.line())
	}
}

const healthy = `"_shards":{"total":1,"successful":1}`

// worldWithDeadNode has a master whose files cover the last day.
func worldWithDeadNode(t *testing.T) *world {
	w := newWorld(t, "master", "dead")
	w.nodes[0].raise(daysAgo(2), testAlert{name: "old", age: 2 * day})
	w.nodes[0].raise(daysAgo(0), testAlert{name: "own"})
	w.nodes[1].Connected = false
	return w
}

func wantGaps(t testing.TB, r *Result, want ...string) {
	t.Helper()
	for i := range max(len(want), len(r.Gaps)) {
		if len(want) != len(r.Gaps) || !strings.Contains(r.Gaps[i].Node+": "+r.Gaps[i].Reason, want[i]) {
			t.Fatalf("got the gaps %+v, want %q", r.Gaps, want)
		}
	}
}

func wantNote(t *testing.T, r *Result, want string) {
	t.Helper()
	if !strings.Contains(strings.Join(r.Notes, "\n"), want) {
		t.Errorf("the notes %q lack %q", r.Notes, want)
	}
}

func TestIndexerIsAskedOnlyIfNeeded(t *testing.T) {
	url, requests := fakeIndexer(t, answerWithOneAlert(healthy))
	w := worldWithDeadNode(t)
	settings := w.useIndexer(url)
	w.nodes[1].Connected = true
	w.nodes[1].raise(daysAgo(2), testAlert{name: "old", age: 2 * day})
	wantGaps(t, w.ask(admin, Query{Since: "24h", Rows: 10, Bars: 24}))

	w.nodes[1].Connected = false
	wantGaps(t, w.ask(admin, Query{Since: "24h", Rows: 10, Archives: true}), "dead: It isn’t connected", "master: It has kept no archives")
	settings.Alerts = false
	wantGaps(t, w.ask(admin, Query{Since: "24h", Rows: 10}), "dead: It isn’t connected")
	if n := requests.Load(); n != 0 {
		t.Errorf("the indexer got %d requests", n)
	}

	settings.Alerts = true
	r := w.ask(admin, Query{Since: "24h", Rows: 10})
	wantNames(t, r, "own indexed")
	wantNote(t, r, "The alerts of dead come from the indexer. It isn’t connected")
}

const undeliveredGap = "the indexer may lack its alerts from"

func TestIndexer_UndeliveredAlertsAreAGap(t *testing.T) {
	url, _ := fakeIndexer(t, answerWithOneAlert(healthy))
	w := worldWithDeadNode(t)
	w.useIndexer(url)
	newest := hoursAgo(2)
	for _, until := range []string{"", "1h", newest.Add(-time.Second).Format(time.RFC3339)} {
		wantGaps(t, w.ask(admin, Query{Since: "24h", Until: until, Rows: 10}), undeliveredGap)
	}
	wantGaps(t, w.ask(admin, Query{Since: "24h", Until: "3h", Rows: 10}))
	wantGaps(t, w.ask(admin, Query{Since: "24h", Text: "node:master", Rows: 10}))

	w.cfg.Alone = true // so that the other nodes are unknown
	r := w.ask(admin, Query{Since: "24h", Rows: 10})
	wantNames(t, r, "own indexed")
	wantGaps(t, r, "dead: The indexer lacks any that these or further nodes")
}

func TestIndexerFailuresAreGaps(t *testing.T) {
	status := func(code int, text string) func(http.ResponseWriter, *http.Request, string) {
		return func(w http.ResponseWriter, _ *http.Request, _ string) { http.Error(w, text, code) }
	}
	w := worldWithDeadNode(t)
	settings := w.useIndexer("")
	for _, c := range []struct {
		answer     func(http.ResponseWriter, *http.Request, string)
		names, gap string
	}{
		{status(403, `{"error":{"type":"security_exception","reason":"no permissions for [indices:data/read/search]"}}`), "own", "Give the node's user the permission"},
		{status(401, "Unauthorized"), "own", "refuses the login"},
		{status(200, "{}"), "own", "isn't that of OpenSearch"},
		{status(200, "{"+healthy+"}"), "own", "The indexer has none of its alerts"},
		{answerWithOneAlert(`"_shards":{"total":2,"successful":1}`), "own indexed", "shards are unavailable"},
		{answerWithOneAlert(`"_shards":{"total":2,"successful":1,"failures":[{"reason":{"type":"circuit_breaking_exception"}}]}`), "own indexed", "circuit_breaking"},
		{answerWithOneAlert(healthy + `,"timed_out":true`), "own indexed", "has stopped early"},
	} {
		url, _ := fakeIndexer(t, c.answer)
		settings.Client = config.IndexerClient{Hosts: []string{url}} // as after a reload
		r := w.ask(admin, Query{Since: "24h", Rows: 10})
		wantNames(t, r, c.names)
		wantGaps(t, r, c.gap)
		if r.Gaps[0].Node != "dead" || r.Gaps[0].Partial != (c.names != "own") {
			t.Errorf("got the gap %+v", r.Gaps[0])
		}
	}
	url, _ := fakeIndexer(t, status(503, "down"))
	settings.Client = config.IndexerClient{Hosts: []string{url}}
	wantGaps(t, w.ask(admin, Query{Since: "30d", Rows: 10}), "dead: It isn’t connected to the master. The indexer can’t be searched", "master: It has no files before")
}

func TestIndexersAlertsAreCheckedAgain(t *testing.T) {
	url, _ := fakeIndexer(t, answerWithOneAlert(healthy))
	w := worldWithDeadNode(t)
	w.useIndexer(url)
	restricted := user(t, `{"rbac_mode":"black","agent:read":{"agent:id:001":"deny"}}`)
	wantNames(t, w.ask(restricted, Query{Since: "24h", Rows: 10}), "own")
	at := w.ask(admin, Query{Since: "24h", Rows: 10}).Rows[1].Position
	if _, err := w.Alert(t.Context(), restricted, "dead", at); !errors.Is(err, ErrNoAlert) {
		t.Errorf("opening a hidden alert gives %v", err)
	}
}

func TestSlowIndexerIsAskedOnceAndCancelled(t *testing.T) {
	cancelled := make(chan struct{})
	url, requests := fakeIndexer(t, func(_ http.ResponseWriter, r *http.Request, _ string) {
		<-r.Context().Done()
		close(cancelled)
	})
	w := worldWithDeadNode(t)
	w.useIndexer(url)
	q := Query{Since: "24h", Rows: 10}
	r, err := w.Search(t.Context(), admin, q)
	check.Must(t, err)
	wantNames(t, r, "own")
	if r.Done {
		t.Error("the search is done before the indexer has answered")
	}
	q.Now = r.Now
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err = w.Search(ctx, admin, q); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("the repeat gives %v", err)
	}
	<-cancelled
	if requests.Load() != 1 {
		t.Errorf("the indexer got %d requests", requests.Load())
	}
}

func TestSearchesInTheIndexerAreBounded(t *testing.T) {
	all := flights{byKey: map[string]*flight{}}
	var started atomic.Int32
	ended := make(chan *Result)
	ctx, leave := context.WithCancel(t.Context())
	defer leave()
	for i := range maxFlights + 1 {
		go func() {
			ended <- all.start(ctx, fmt.Sprint(i), &Result{}, func(ctx context.Context) *Result {
				started.Add(1)
				<-ctx.Done()
				return &Result{Done: true}
			})
		}()
	}
	for range maxFlights + 1 {
		if r := <-ended; r.Done {
			t.Error("a search that hasn't ended is done")
		}
		leave()
	}
	all.close()
	if started.Load() != maxFlights {
		t.Errorf("%d searches have started", started.Load())
	}
}

func TestPositionOfADocument(t *testing.T) {
	for _, id := range []string{"AZ-_09", "../*,~%?#é", strings.Repeat("x", 512)} {
		want := Position{Day: 20260514, Document: id, Archive: len(id) == 6}
		got, err := ParsePosition(want.String())
		if err != nil || got != want || strings.ContainsAny(want.String(), "./*,~%?#") {
			t.Errorf("%q gives %+v, %v", want, got, err)
		}
	}
	for _, text := range []string{"20260514-x", "20260514-xQ", "20260514-xQR", "20260514-x" + strings.Repeat("A", 700)} {
		if got, err := ParsePosition(text); err == nil {
			t.Errorf("%q gives %+v", text, got)
		}
	}
}

func TestIndexer_WithoutCancelParameter(t *testing.T) {
	var refusals atomic.Int32
	url, _ := fakeIndexer(t, func(w http.ResponseWriter, r *http.Request, body string) {
		if r.URL.Query().Has(cancelParameter) {
			refusals.Add(1)
			http.Error(w, `{"error":{"type":"illegal_argument_exception","reason":"unrecognised parameter: [`+cancelParameter+`]"}}`, http.StatusBadRequest)
			return
		}
		answerWithOneAlert(healthy)(w, r, body)
	})
	w := worldWithDeadNode(t)
	w.useIndexer(url)
	wantNames(t, w.ask(admin, Query{Since: "24h", Rows: 5}), "own indexed")
	if refusals.Load() != 1 {
		t.Errorf("the parameter was sent %d times", refusals.Load())
	}
}
