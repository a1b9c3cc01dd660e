package export

import (
	"context"
	"encoding/json"
	"io"
	"math"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/memnet"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// serverOf returns a server whose /status has one member, "workers".
func serverOf(snapshot func() any) *Server {
	r := status.NewRegistry("x")
	status.Publish(r, "workers", snapshot)
	return &Server{Registry: r}
}

// get calls the server's handler directly with a GET request.
func get(s *Server, path string, change ...func(*http.Request)) *httptest.ResponseRecorder {
	r := httptest.NewRequest(http.MethodGet, path, nil)
	for _, c := range change {
		c(r)
	}
	w := httptest.NewRecorder()
	s.handler().ServeHTTP(w, r)
	return w
}

func report(t *testing.T, w *httptest.ResponseRecorder) (r healthReport) {
	t.Helper()
	if err := json.Unmarshal(w.Body.Bytes(), &r); err != nil {
		t.Fatalf("%v: %s", err, w.Body)
	}
	return r
}

func TestServer_ListenNeedsAPort(t *testing.T) {
	if _, err := new(Server).Listen(t.Context(), "127.0.0.1"); err == nil {
		t.Error("an address without a port was accepted")
	}
}

func TestServer_HealthAndReadiness(t *testing.T) {
	board := status.NewBoard()
	ready := false
	s := &Server{Health: board, Ready: func() bool { return ready }}
	expect := func(path string, code int, status string, conditions int) {
		t.Helper()
		w := get(s, path)
		r := report(t, w)
		if w.Code != code || r.Status != status || len(r.Conditions) != conditions || r.Ready != ready {
			t.Errorf("%s: %d %+v", path, w.Code, r)
		}
	}
	expect("/healthz", 200, "ok", 0)
	expect("/readyz", 503, "ok", 0)
	ready = true
	board.Raise(status.Declaration{Name: "watch", Severity: status.Warning}, "The watch is off.", "Raise the limit.")
	expect("/healthz", 200, "warning", 1)
	expect("/readyz", 200, "warning", 1)
	board.Raise(status.Declaration{Name: "held-back", Severity: status.Critical}, "Half of the files are gone.", "Bring them back.")
	expect("/healthz", 503, "critical", 2)
	expect("/readyz", 200, "critical", 2)
	board.Clear(status.Declaration{Name: "held-back"})
	expect("/healthz", 200, "warning", 1)
	if body := get(s, "/healthz").Body.String(); !strings.Contains(body, `"remedy": "Raise the limit."`) {
		t.Errorf("no remedy in %s", body)
	}
}

func TestServer_ZeroValue(t *testing.T) {
	s := new(Server)
	for path, code := range map[string]int{"/": 200, "/healthz": 200, "/readyz": 200, "/status": 404, "/metrics": 404, "/x": 404} {
		if w := get(s, path); w.Code != code {
			t.Errorf("%s: %d, want %d", path, w.Code, code)
		}
	}
	if w := get(s, "/healthz"); !strings.Contains(w.Body.String(), `"conditions": []`) {
		t.Errorf("got %s", w.Body)
	}
}

func TestServer_MetricsAndStatus(t *testing.T) {
	page := any(3)
	s := serverOf(func() any { return page })
	for _, name := range []string{"go_goroutines", "go_memstats_heap_alloc_bytes", "go_gc_heap_live_bytes"} {
		if w := get(s, "/metrics"); w.Code != 200 || !strings.Contains(w.Body.String(), "\n"+name+" ") {
			t.Errorf("metrics: status %d, want 200 and %s", w.Code, name)
		}
	}
	w := get(s, "/status")
	if want := "{\n  \"workers\": 3\n}\n"; w.Code != 200 || w.Body.String() != want {
		t.Errorf("status: %d %q", w.Code, w.Body)
	}
	if got := w.Header().Get("Content-Type") + " " + w.Header().Get("Cache-Control"); got != "application/json no-store" {
		t.Errorf("headers: %s", got)
	}
	page = math.NaN()
	if w := get(s, "/status"); w.Code != 500 {
		t.Errorf("status that is no JSON: %d", w.Code)
	}
}

func TestServer_Refusals(t *testing.T) {
	s := serverOf(func() any { return 1 })
	for _, method := range []string{http.MethodPost, http.MethodPut, http.MethodDelete} {
		if w := get(s, "/status", func(r *http.Request) { r.Method = method }); w.Code != http.StatusMethodNotAllowed {
			t.Errorf("%s: %d", method, w.Code)
		}
	}
}

func TestServer_RunOverASocket(t *testing.T) {
	s := new(Server)
	l, err := s.Listen(t.Context(), "127.0.0.1:0")
	check.Must(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- s.Serve(ctx, l) }()
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Get("http://" + l.Addr().String() + "/healthz")
	if err != nil {
		t.Fatal(err)
	}
	response.Body.Close()
	if response.StatusCode != http.StatusOK {
		t.Errorf("status %d", response.StatusCode)
	}
	if _, err := s.Listen(t.Context(), l.Addr().String()); err == nil {
		t.Error("an address that is taken is no error")
	}
	cancel()
	if err := <-ended; err != nil {
		t.Errorf("end: %v", err)
	}
}

// serve runs s on an in-memory network, for use with synctest. stop ends the server and
// returns how long that took.
func serve(t *testing.T, s *Server) (dial func() net.Conn, stop func() time.Duration) {
	t.Helper()
	network := memnet.New()
	l, err := network.Listen("127.0.0.1:9616")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- s.Serve(ctx, l) }()
	dial = func() net.Conn {
		conn, err := network.Dial(t.Context(), "127.0.0.1:9616")
		if err != nil {
			t.Fatal(err)
		}
		return conn
	}
	return dial, func() time.Duration {
		start := time.Now()
		cancel()
		if err := <-ended; err != nil {
			t.Errorf("end: %v", err)
		}
		return time.Since(start)
	}
}

func TestServer_SlowClientsAreClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dial, stop := serve(t, new(Server))
		conn := dial()
		defer conn.Close()
		start := time.Now()
		_, _ = io.WriteString(conn, "GET /healthz HTTP/1.1\r\nHost: local")
		_, _ = io.ReadAll(conn)
		if took := time.Since(start); took > 10*time.Second {
			t.Errorf("a client that says half a request stays for %v", took)
		}
		stop()
	})
}

func TestServer_ConnectionsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dial, stop := serve(t, new(Server))
		var conns []net.Conn
		for range MaxConns + 1 {
			conns = append(conns, dial())
		}
		last := conns[MaxConns]
		_, _ = io.WriteString(last, "GET / HTTP/1.0\r\nHost: localhost\r\n\r\n")
		_ = last.SetReadDeadline(time.Now().Add(time.Second))
		if n, _ := last.Read(make([]byte, 1)); n > 0 {
			t.Error("one connection too many was served")
		}
		conns[0].Close()
		_ = last.SetReadDeadline(time.Time{})
		if answer, err := io.ReadAll(last); err != nil || !strings.Contains(string(answer), "200 OK") {
			t.Errorf("a place that became free was not given: %q, %v", answer, err)
		}
		for _, c := range conns[1:] {
			c.Close()
		}
		stop()
	})
}

func TestServer_StopIsGracefulButShort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		dial, stop := serve(t, serverOf(func() any { <-release; return "late" }))
		conn := dial()
		defer conn.Close()
		_, _ = io.WriteString(conn, "GET /status HTTP/1.0\r\nHost: localhost\r\n\r\n")
		synctest.Wait()
		time.AfterFunc(time.Second, func() { close(release) })
		if took := stop(); took > shutdownGrace {
			t.Errorf("stop took %v", took)
		}
		if answer, _ := io.ReadAll(conn); !strings.Contains(string(answer), `"late"`) {
			t.Errorf("the answer under way was cut off: %q", answer)
		}
	})
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		dial, stop := serve(t, serverOf(func() any { <-release; return 0 }))
		conn := dial()
		defer conn.Close()
		_, _ = io.WriteString(conn, "GET /status HTTP/1.0\r\nHost: localhost\r\n\r\n")
		synctest.Wait()
		if took := stop(); took < shutdownGrace || took > shutdownGrace+time.Second {
			t.Errorf("stop took %v, want %v", took, shutdownGrace)
		}
		close(release)
	})
}
