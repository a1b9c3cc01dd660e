package integration

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/testkit/check"
)

func newCollector(t *testing.T, handler http.HandlerFunc) (*server, *integration) {
	s := newServer(t, handler)
	i := &integration{Integration: &config.Integration{
		Type:    config.TypeSplunk,
		HookURL: config.Secret(s.URL),
		Timeout: time.Minute,
	}}
	t.Cleanup(i.close)
	return s, i
}

func copiesOf(record string, n int) []*forward.Alert {
	a, _ := forward.JSON.Parse(record)
	return slices.Repeat([]*forward.Alert{a}, n)
}

func TestSplunk_FillsARequest(t *testing.T) {
	s, i := newCollector(t, nil)
	accepted, err := i.sendBatch(t.Context(), copiesOf(recordWith(strings.Repeat("x", 10_000)), 30))
	body := (<-s.requests).body
	if err != nil || accepted != 16 || len(body) > maxSplunkBytes || strings.Count(body, "}\n{") != accepted-1 {
		t.Errorf("%d alerts in %d bytes: %v", accepted, len(body), err)
	}
}

func TestSplunk_PartialFailures(t *testing.T) {
	for answer, want := range map[string]int{
		`{"code":6,"invalid-event-number":3}`:  3,
		`{"code":6,"invalid-event-number":5}`:  0,
		`{"code":6,"invalid-event-number":-1}`: 0,
		`{"code":7,"invalid-event-number":1}`:  0,
		"<html>":                               0,
	} {
		_, i := newCollector(t, func(w http.ResponseWriter, _ *http.Request) { http.Error(w, answer, http.StatusBadRequest) })
		if got, err := i.sendBatch(t.Context(), copiesOf(record, 5)); got != want || kind(err) != "ambiguous rejected" {
			t.Errorf("%s: %d accepted, %v", answer, got, err)
		}
	}
}

func TestSplunk_Acknowledgements(t *testing.T) {
	ids := make(chan int, 5)
	for _, id := range []int{0, 0, 1, 2, 3} { // the collector restarts after the first request
		ids <- id
	}
	_, i := newCollector(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Header.Get("X-Splunk-Request-Channel") == "":
			w.WriteHeader(http.StatusBadRequest)
		case r.URL.Path == "/services/collector/ack":
			fmt.Fprint(w, `{"acks":{"0":true,"1":false,"2":true}}`)
		default:
			fmt.Fprintf(w, `{"code":0,"ackId":%d}`, <-ids)
		}
	})
	for _, n := range []int{1, 2, 4} {
		_, err := i.sendBatch(t.Context(), copiesOf(record, n))
		check.Must(t, err)
	}
	for _, want := range []forward.Acks{{Pending: 5}, {Pending: 5}, {GivenUp: 4}} {
		if got, err := i.pollAcks(t.Context()); got != want || err != nil {
			t.Fatalf("got %+v, want %+v: %v", got, want, err)
		}
		for _, u := range i.unacked {
			u.sentAt = u.sentAt.Add(-ackTime)
		}
	}

	for requests, size := range map[int]int{maxUnackedRequests: 1, 64: maxUnackedBytes / 64} {
		i.unacked = slices.Repeat([]*unackedRequest{{body: make([]byte, size)}}, requests)
		if _, err := i.sendBatch(t.Context(), copiesOf(record, 1)); kind(err) != "remedy unavailable" {
			t.Errorf("with %d requests, the error is %s: %v", requests, kind(err), err)
		}
	}
}

// BenchmarkSplunk parses and sends alerts of 900 bytes to a collector that answers after 50 ms.
func BenchmarkSplunk(b *testing.B) {
	collector := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body)
		lifecycle.Sleep(r.Context(), 50*time.Millisecond)
	}))
	defer collector.Close()
	i := &integration{Integration: &config.Integration{
		Type:    config.TypeSplunk,
		HookURL: config.Secret(collector.URL),
		Timeout: time.Minute,
	}}
	i.o.PageURL = "https://page"
	defer i.close()
	text := recordWith(strings.Repeat("x", 140))
	alerts := make([]*forward.Alert, 1000)
	total := 0
	for b.Loop() {
		for n := range alerts {
			alerts[n], _ = forward.JSON.Parse(text)
		}
		accepted, err := i.sendBatch(b.Context(), alerts)
		check.Must(b, err)
		total += accepted
	}
	b.ReportMetric(float64(total)/b.Elapsed().Seconds(), "alerts/s")
}
