package export

import (
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/platform/status"
)

var (
	testMetrics = new(status.MetricSet)
	bytesTotal  = testMetrics.Counter("bytes_total", "Bytes.")
	frames      = testMetrics.Counter("frames_total", "Frames.", status.By("direction", "in", "out"))
	refusals    = testMetrics.Counter("refusals_total", "Refusals.", status.By("reason"))
	sessions    = testMetrics.Gauge("sessions", "Sessions.")
	jobs        = testMetrics.Gauge("jobs", "Jobs.", status.By("peer").Max(2), status.By("state"))
	latency     = testMetrics.Histogram("latency_seconds", "Latency.")
)

func scrape(t *testing.T, r *status.Registry) string {
	t.Helper()
	w := httptest.NewRecorder()
	Metrics(r).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	if w.Code != http.StatusOK {
		t.Fatalf("status %d: %s", w.Code, w.Body)
	}
	return w.Body.String()
}

// poolSnapshot is a snapshot with JSON and metrics.
type poolSnapshot struct {
	Idle int `json:"idle"`
}

func (p poolSnapshot) Measure(m status.Samples) {
	m.Gauge("idle", "Idle connections.", float64(p.Idle), "pool", "a\xff")
	m.Counters("closed_total", "Closed connections.", "reason", map[string]uint64{"idle": 1, "slow": 2})
}

var recordings = []struct {
	name   string
	record func(*status.Registry)
	want   []string
	absent string
}{
	{"counter", func(r *status.Registry) {
		r.Add(bytesTotal, 10)
		r.Add(bytesTotal, -1)
		r.Inc(bytesTotal)
	}, []string{"x_bytes_total 11"}, "x_sessions"},
	{"gauge", func(r *status.Registry) {
		r.Set(sessions, 5)
		r.Adjust(sessions, -2)
	}, []string{"# TYPE x_sessions gauge", "x_sessions 3"}, "x_jobs"},
	{"histogram", func(r *status.Registry) {
		r.Observe(latency, 2*time.Second)
	}, []string{`x_latency_seconds_bucket{le="1"} 0`, "x_latency_seconds_sum 2"}, "x_jobs"},
	{"bounds of buckets", func(r *status.Registry) {
		r.Observe(latency, time.Second)
		r.Observe(latency, time.Hour)
	}, []string{
		`x_latency_seconds_bucket{le="0.5"} 0`,
		`x_latency_seconds_bucket{le="1"} 1`,
		`x_latency_seconds_bucket{le="120"} 1`,
		`x_latency_seconds_bucket{le="+Inf"} 2`,
	}, "x_jobs"},
	{"reset", func(r *status.Registry) {
		r.Set(sessions, 5)
		r.Observe(latency, time.Second)
		r.ResetGauges(testMetrics)
	}, []string{"x_sessions 0", "x_latency_seconds_sum 1"}, "x_jobs"},
	{"invalid UTF-8", func(r *status.Registry) {
		r.Inc(refusals, "a\xff")
		r.Inc(refusals, "a\xff")
	}, []string{"x_refusals_total{reason=\"a\uFFFD\"} 2"}, "\xff"},
	{"too many values", func(r *status.Registry) {
		for i, peer := range []string{"a", "b", "c", "d", "a"} {
			r.Set(jobs, float64(i), peer, "ok")
		}
	}, []string{`x_jobs{peer="a",state="ok"} 4`, `x_jobs{peer="other",state="ok"} 3`}, `peer="c"`},
	{"deletion makes room", func(r *status.Registry) {
		r.Set(jobs, 1, "a", "ok")
		r.Set(jobs, 1, "a", "failed")
		r.Set(jobs, 1, "b", "ok")
		r.Delete(jobs, "a")
		r.Delete(jobs, "a")
		r.Delete(jobs, "b")
		r.Set(jobs, 2, "b", "ok")
		r.Set(jobs, 3, "c", "ok")
	}, []string{`x_jobs{peer="b",state="ok"} 2`, `x_jobs{peer="c",state="ok"} 3`}, `peer="a"`},
}

func wantLines(t *testing.T, page string, lines ...string) {
	t.Helper()
	for _, line := range lines {
		if !strings.Contains(page, "\n"+line+"\n") {
			t.Errorf("no line %s", line)
		}
	}
}

func TestRegistry_Records(t *testing.T) {
	for _, c := range recordings {
		t.Run(c.name, func(t *testing.T) {
			c.record(nil) // recording in a nil registry must not panic
			r := status.NewRegistry("x")
			c.record(r)
			page := scrape(t, r)
			wantLines(t, page, c.want...)
			if strings.Contains(page, c.absent) {
				t.Errorf("the page contains %q", c.absent)
			}
		})
	}
}

func TestRegistry_DeclaredMetricsStartAtZero(t *testing.T) {
	r := status.NewRegistry("x")
	r.Declare(testMetrics, testMetrics)
	wantLines(t, scrape(t, r), "x_bytes_total 0", "x_sessions 0", "x_latency_seconds_count 0",
		`x_frames_total{direction="in"} 0`, `x_frames_total{direction="out"} 0`)
}

func TestRegistry_LabelsAreBoundedByDefault(t *testing.T) {
	const defaultMaxValues = 64
	r := status.NewRegistry("x")
	for i := range 2 * defaultMaxValues {
		r.Inc(refusals, fmt.Sprint(i))
	}
	if n := strings.Count(scrape(t, r), "x_refusals_total{"); n != defaultMaxValues+1 {
		t.Errorf("%d series, want %d", n, defaultMaxValues+1)
	}
}

func TestRegistry_ConcurrentUse(t *testing.T) {
	r := status.NewRegistry("x")
	var wg sync.WaitGroup
	for range 8 {
		wg.Go(func() {
			for range 100 {
				for _, c := range recordings {
					c.record(r)
				}
			}
		})
	}
	wg.Wait()
	wantLines(t, scrape(t, r), "x_bytes_total 8800")
}

func TestPublish_JSON(t *testing.T) {
	r := status.NewRegistry("x")
	status.Publish(r, "", func() struct{} { return struct{}{} })
	status.Publish(r, "", func() poolSnapshot { return poolSnapshot{1} })
	status.Publish(r, "missing", func() *int { return nil })
	status.Publish(r, "pool", func() poolSnapshot { return poolSnapshot{2} })
	status.Publish(r, "conditions", status.NewBoard().All)
	if got, err := json.Marshal(r); err != nil || string(got) != `{"idle":1,"pool":{"idle":2},"conditions":[]}` {
		t.Errorf("got %s, %v", got, err)
	}
	status.Publish(r, "bad", math.NaN)
	if _, err := json.Marshal(r); err == nil {
		t.Error("a snapshot that JSON can't encode caused no error")
	}
}

func TestPublish_Metrics(t *testing.T) {
	r := status.NewRegistry("x")
	board := status.NewBoard()
	status.Publish(r, "pool", func() poolSnapshot { return poolSnapshot{3} })
	status.Publish(r, "conditions", board.All)
	status.Publish(r, "slow", func() int {
		t.Error("a scrape read a snapshot without metrics")
		return 0
	})
	board.Raise(status.Declaration{Name: "disk-full", Severity: status.Critical}, "", "")
	board.Raise(status.Declaration{Name: "watch", Severity: status.Warning}, "", "")
	wantLines(t, scrape(t, r), "x_idle{pool=\"a\uFFFD\"} 3", "# TYPE x_closed_total counter", `x_closed_total{reason="slow"} 2`,
		`x_condition{name="disk-full",severity="critical"} 1`, `x_condition{name="watch",severity="warning"} 1`)
}

func BenchmarkRegistry_Inc(b *testing.B) {
	r := status.NewRegistry("x")
	for b.Loop() {
		r.Inc(frames, "in")
	}
}
