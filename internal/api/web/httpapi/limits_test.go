package httpapi

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/platform/descriptors"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

const upload = "PUT /manager/configuration"

// unsized hides the length of a body, so that a client sends it in chunks.
func unsized(size int) io.Reader { return io.MultiReader(strings.NewReader(strings.Repeat("x", size))) }

func TestBodySize(t *testing.T) {
	f := start(t, "max_upload_size: 200000", nil)
	for proto, change := range protocols {
		t.Run(proto, func(t *testing.T) {
			c := f.client(change)
			for _, size := range []int{1, smallBody, smallBody + 1, 200000} {
				want := "with " + strconv.Itoa(size) + " bytes"
				c.do(upload, strings.NewReader(strings.Repeat("x", size)), asAnn).want(t, 200, want)
				c.do(upload, unsized(size), asAnn).want(t, 200, want)
			}
			c.do(upload, unsized(200001), asAnn).want(t, 413, "Request Entity Too Large")
			c.do("PUT /nothing", strings.NewReader(strings.Repeat("x", 200001))).want(t, 413, "")
		})
	}
}

func TestBodySize_HasACeiling(t *testing.T) {
	for _, setting := range []string{"0", "1000000000"} {
		f := start(t, plainHTTP+"max_upload_size: "+setting, func(c *Config) { c.Limits.StopTime = moment })
		if got := statusOn(t, f.dial(head(upload, asAnn, "Content-Length: "+strconv.Itoa(256<<20+1)))); got != http.StatusRequestEntityTooLarge {
			t.Errorf("max_upload_size %s: status %d", setting, got)
		}
		f.client(nil).do(upload, strings.NewReader("small"), asAnn).want(t, 200, "with 5 bytes")
	}
}

func TestFormSize(t *testing.T) {
	count := func(w http.ResponseWriter, r *http.Request) {
		n, err := io.Copy(io.Discard, r.Body)
		fmt.Fprint(w, n, " ", err)
	}
	f := start(t, plainHTTP, func(c *Config) { c.Page = http.HandlerFunc(count) })
	f.client(nil).do("POST /page/signin", unsized(largestForm+1)).want(t, 200, "65536 http: request body too large")
}

// The server must read and discard a refused body, because many clients send the whole body
// before they read the answer.
func TestRefusedBodyIsDiscarded(t *testing.T) {
	f := start(t, plainHTTP, nil)
	conn := f.dial(head(upload, asAnn, "Content-Length: 12000000") + strings.Repeat("x", 12000000))
	if got := statusOn(t, conn); got != http.StatusRequestEntityTooLarge {
		t.Errorf("status %d", got)
	}
}

func TestBodiesInMemory(t *testing.T) {
	f := start(t, plainHTTP+"max_upload_size: 1000", func(c *Config) { c.Limits.BodyBytes = 2000 })
	begin := func(header string) net.Conn { return f.dial(head(upload, header, "Content-Length: 1000")) }
	reserved := func(size int64) {
		f.wait("the memory is reserved", func() bool { return f.Status().BodyBytes == size })
	}
	if got := statusOn(t, begin("Authorization: Bearer forged")); got != 401 || f.Status().BodyBytes != 0 {
		t.Errorf("a stranger got %d before sending the body; %+v", got, f.Status())
	}
	first := begin(asAnn)
	reserved(1000)
	if got := statusOn(t, begin(asAnn)); got != 429 {
		t.Errorf("beyond a user's half: %d", got)
	}
	begin(asBob)
	reserved(2000)
	if got := statusOn(t, begin("Authorization: Bearer good-eve")); got != 429 {
		t.Errorf("beyond the total: %d", got)
	}
	check.Must(t, first.Close())
	reserved(1000)
}

const moment = 50 * time.Millisecond

func TestSlowBody(t *testing.T) {
	f := start(t, "", func(c *Config) { c.Limits.StallTime = moment })
	for proto, change := range protocols {
		t.Run(proto, func(t *testing.T) {
			body, never := io.Pipe()
			var sending sync.WaitGroup
			defer sending.Wait()
			defer never.Close()
			sending.Go(func() { // send one byte at a time: too slow for MinRate, but never stalling for StallTime
				for tick := time.Tick(moment / 10); ; <-tick {
					if _, err := never.Write([]byte("x")); err != nil {
						return
					}
				}
			})
			begin := time.Now()
			// Accept a connection error as well as status 408: on a busy machine, the
			// answer may miss its own deadline.
			if r := f.client(change).do(upload, body, asAnn); r.err == nil && r.status != http.StatusRequestTimeout || time.Since(begin) >= patience {
				t.Errorf("got %+v", r)
			}
			f.wait("the memory is free", func() bool { return f.Status().BodyBytes == 0 })
		})
	}
}

func TestDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limits := Limits{StallTime: 15 * time.Second, MinRate: 1000}
		start := time.Now().Add(-10 * time.Second)
		for done, want := range map[int64]time.Duration{0: 5 * time.Second, 4000: 9 * time.Second, 1 << 30: 15 * time.Second} {
			if got := time.Until(limits.deadline(start, done)); got != want {
				t.Errorf("after %d bytes in 10 s: %s are left, want %s", done, got, want)
			}
		}
	})
}

func TestSlowReader(t *testing.T) {
	f := start(t, "", func(c *Config) { c.Limits.StallTime = moment })
	for proto, change := range protocols {
		t.Run(proto, func(t *testing.T) {
			response, err := f.client(change).open("GET /agents?large", nil, asAnn)
			if err != nil {
				return // on a busy machine even the headers may miss the deadline
			}
			defer response.Body.Close()
			f.wait("the answer is given up", func() bool { return f.Status().Requests == 0 })
			if n, err := io.Copy(io.Discard, response.Body); err == nil || n >= largeAnswer {
				t.Errorf("read %d bytes, and then %v", n, err)
			}
		})
	}
}

// deadlineRecorder is a ResponseWriter that keeps its write deadline.
type deadlineRecorder struct {
	httptest.ResponseRecorder
	deadline time.Time
}

func (r *deadlineRecorder) SetWriteDeadline(t time.Time) error {
	r.deadline = t
	return nil
}

func TestPauseOfAHandlerIsNotTheClientsFault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var client deadlineRecorder
		w := newWriter(&client, &Limits{StallTime: 15 * time.Second, MinRate: 1000})
		w.WriteHeader(http.StatusOK)
		time.Sleep(5 * time.Second)
		if err := http.NewResponseController(w).Flush(); err != nil || !client.deadline.IsZero() {
			t.Errorf("after a flush the deadline is %v: %v", client.deadline, err)
		}
		time.Sleep(time.Hour)
		if _, err := io.WriteString(w, "more"); err != nil || time.Until(client.deadline) != 10*time.Second {
			t.Errorf("after the pause %v are left: %v", time.Until(client.deadline), err)
		}
	})
}

func TestHeaderLimits(t *testing.T) {
	f := start(t, plainHTTP, nil)
	if got := statusOn(t, f.dial(head("GET /agents", "X-Long: "+strings.Repeat("x", 40<<10)))); got != http.StatusRequestHeaderFieldsTooLarge {
		t.Errorf("long headers: %d", got)
	}
	for _, settings := range []string{plainHTTP, ""} { // slow headers, and a slow handshake
		f = start(t, settings, func(c *Config) { c.Limits.HeaderTime = moment })
		if _, err := io.ReadAll(f.dial("\x16\x03")); errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("%q: the connection stays open", settings)
		}
	}
}

func TestIdleConnectionIsClosed(t *testing.T) {
	f := start(t, "", func(c *Config) { c.Limits.IdleTime = moment })
	for proto, change := range protocols {
		c := f.client(change)
		// Retry, because on a busy machine the server may close a new HTTP/2 connection as
		// idle before its first request.
		f.wait("a request over "+proto+" succeeds", func() bool { return c.do("GET /agents", nil, asAnn).status == http.StatusOK })
		f.wait("the connection is closed", func() bool { return f.Status().Connections == 0 })
	}
}

func TestManyClients(t *testing.T) {
	const clients = 1100
	f := start(t, plainHTTP+"access: {max_request_per_minute: 0}", nil)
	need.ManyFiles.Require(t)
	conns := make([]net.Conn, clients)
	for i := range conns {
		conns[i] = f.dial(head("GET /agents", asAnn))
	}
	for _, conn := range conns {
		if got := statusOn(t, conn); got != http.StatusOK {
			t.Fatalf("status %d", got)
		}
	}
	if got := f.Status().Connections; got != clients {
		t.Errorf("%d connections are open", got)
	}
}

func TestConnectionLimit(t *testing.T) {
	f := start(t, plainHTTP, func(c *Config) { c.Limits.Connections = 3 })
	operator := f.dial(head("GET /agents", asAnn))
	statusOn(t, operator)
	silent := []net.Conn{f.dial(""), f.dial("GET /age"), f.dial(""), f.dial("")}
	if statusOn(t, silent[0]) != 0 || statusOn(t, silent[1]) != 0 {
		t.Error("the oldest strangers weren't evicted")
	}
	hold := head("GET /agents?hold", asAnn)
	_, err := io.WriteString(operator, hold)
	check.Must(t, err)
	<-f.held
	for range 2 {
		f.dial(hold)
		<-f.held
	}
	if got := statusOn(t, f.dial("")); got != 0 {
		t.Errorf("all connections are busy, but a new one got %d", got)
	}
	close(f.release)
	if got := statusOn(t, operator); got != http.StatusOK {
		t.Errorf("the operator got %d", got)
	}
}

func TestUnfinishedBodyHoldsNoPlace(t *testing.T) {
	f := start(t, plainHTTP, func(c *Config) { c.Limits.Connections = 1 })
	f.dial(head(upload, asBob, "Content-Length: 10"))
	f.wait("the body is awaited", func() bool { return f.Status().BodyBytes > 0 })
	f.client(nil).do("GET /agents", nil, asAnn).want(t, 200, "")
}

// fakeConn is a connection from an address.
type fakeConn struct {
	net.Conn
	from   string
	closed bool
}

func (c *fakeConn) RemoteAddr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(c.from))
}

func (c *fakeConn) Close() error {
	c.closed = true
	return nil
}

func TestFloodEvictsItsOwnConnections(t *testing.T) {
	for _, hasCredentials := range []bool{false, true} {
		table := newConnections(descriptors.New(1<<16, nil, nil).Claim("API", descriptors.Medium, 2*fairShare), nil)
		newcomer := &fakeConn{from: "192.0.2.1:1"}
		table.add(newcomer)
		for i := range 10 * fairShare {
			table.add(&fakeConn{from: "[2001:db8::" + strconv.Itoa(i) + "]:1"}).trusted.Store(hasCredentials)
		}
		if newcomer.closed || table.table.Len() != 2*fairShare {
			t.Errorf("the newcomer was evicted: %t; %d connections", newcomer.closed, table.table.Len())
		}
	}
}

func TestStreamLimit(t *testing.T) {
	f := start(t, "", func(c *Config) { c.Limits.Streams = 2 })
	c := f.client(nil)
	c.do("GET /agents", nil, asAnn).want(t, 200, "")
	var calls sync.WaitGroup
	for range 3 {
		calls.Go(func() { c.do("GET /agents?hold", nil, asAnn).want(t, 200, "") })
		<-f.held
	}
	if got := f.Status().Connections; got != 2 {
		t.Errorf("three streams took %d connections", got)
	}
	close(f.release)
	calls.Wait()
}

// An unauthenticated client opens HTTP/2 streams without reading the answers. The server
// closes the connection once Limits.Requests is exceeded.
func TestRequestLimit(t *testing.T) {
	f := start(t, "", func(c *Config) { c.Limits.Requests = 2 })
	c := f.client(func(t *http.Transport) { t.HTTP2 = &http.HTTP2Config{MaxReceiveBufferPerStream: 1} })
	for i := range 3 {
		response, err := c.open("GET /agents", nil)
		if (err != nil) != (i == 2) {
			t.Fatalf("request %d: %v", i+1, err)
		}
		if err == nil {
			t.Cleanup(func() { _ = response.Body.Close() })
		}
	}
	f.wait("the requests have ended", func() bool { return f.Status().Requests == 0 })
}

func TestCounter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCounter[int](2, 10)
		take := func(after time.Duration, wantExcess int, wantWait time.Duration) {
			t.Helper()
			time.Sleep(after)
			if excess, wait := c.take(0); excess != wantExcess || wait != wantWait {
				t.Errorf("got %d and %s, want %d and %s", excess, wait, wantExcess, wantWait)
			}
		}
		take(0, 0, time.Minute)
		take(0, 0, time.Minute)
		take(59*time.Second, 1, time.Second)
		take(time.Second, 0, time.Minute)
		for client := range 100 {
			if excess, _ := c.take(client + 1); excess != 0 || len(c.windows) > 10 {
				t.Fatalf("client %d: excess %d, %d windows", client, excess, len(c.windows))
			}
		}
		time.Sleep(time.Minute)
		c.take(-1)
		if len(c.windows) != 1 {
			t.Errorf("%d windows are left after a minute", len(c.windows))
		}
	})
}
