package httpapi

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"testudo/internal/api/access/audit"
	"testudo/internal/api/access/auth"
	"testudo/internal/api/contract"
	"testudo/internal/api/web/operation"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
)

func TestMain(m *testing.M) {
	long.AvoidMidnight()
	goleak.VerifyTestMain(m)
}

// patience bounds every wait. It is long because the machine may be busy.
const patience = time.Minute

// fakeAuth accepts the token "good-USER" and the password "sésame".
type fakeAuth struct{ blocked atomic.Bool }

func (a *fakeAuth) CheckRunAs(ctx context.Context, user, password string, from netip.Addr) (auth.Identity, error) {
	return a.CheckPassword(ctx, user, password, from)
}

func (*fakeAuth) CheckPassword(_ context.Context, user, password string, from netip.Addr) (auth.Identity, error) {
	if password != "sésame" {
		return auth.Identity{}, auth.ErrCredentials
	}
	return auth.Identity{User: user, Address: from}, nil
}

func (*fakeAuth) CheckToken(_ context.Context, token string, from netip.Addr) (auth.Identity, error) {
	if user, ok := strings.CutPrefix(token, "good-"); ok {
		return auth.Identity{User: user, Address: from}, nil
	}
	if token == "no-master" {
		return auth.Identity{}, errcode.New(errcode.NotConnected, nil)
	}
	return auth.Identity{}, auth.ErrToken
}

func (a *fakeAuth) Blocked(netip.Addr) bool { return a.blocked.Load() }

// fixture is a running Server on a loopback port. Its fake operations echo the request. The
// query "panic" makes them panic, "large" send a large answer, and "hold" block.
type fixture struct {
	*Server
	t       testing.TB
	auth    fakeAuth
	held    chan struct{} // signalled when a "hold" operation starts to block
	release chan struct{} // closing it unblocks the "hold" operations
	stop    func()
}

const largeAnswer = 16 << 20

// Run implements Operations.
func (f *fixture) Run(ctx context.Context, who auth.Identity, op *contract.Operation, in operation.Input) *operation.Answer {
	switch in.RawQuery {
	case "panic":
		panic("a bug")
	case "large":
		return operation.Refusal(http.StatusOK, strings.Repeat("x", largeAnswer))
	case "hold":
		f.held <- struct{}{}
		select {
		case <-f.release:
		case <-ctx.Done():
			return operation.Problem(ctx.Err())
		}
	}
	return operation.Refusal(http.StatusOK, fmt.Sprintf("%s ran %s %v with %d bytes", who.User, op, in.Path, len(in.Body)))
}

// start starts a server with the given api.yaml. change may be nil.
func start(t testing.TB, settings string, change func(*Config)) *fixture {
	t.Helper()
	f := &fixture{t: t, held: make(chan struct{}, 100), release: make(chan struct{})}
	dir, log := t.TempDir(), slog.New(slog.DiscardHandler)
	check.Must(t, os.MkdirAll(filepath.Join(dir, config.APITLSDir), 0o750))
	check.Must(t, os.Mkdir(filepath.Join(dir, "logs"), 0o750))
	check.Must(t, os.WriteFile(filepath.Join(dir, config.APIConfPath), []byte(settings), 0o600))
	conf, err := config.ReadAPIConf(dir)
	check.Must(t, err)
	conf.Host, conf.Port = "127.0.0.1", 0
	root, err := confine.Open(dir)
	check.Must(t, err)
	trail, err := audit.Open(audit.Config{Home: dir, Log: log})
	check.Must(t, err)
	cfg := Config{
		Dir: dir, Home: root, Node: "node01", Settings: conf, Limits: DefaultLimits(),
		Auth: &f.auth, Operations: f, Audit: trail, Health: status.NewBoard(), Log: log,
		Page: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "the page") }),
	}
	limits := &cfg.Limits
	limits.HeaderTime, limits.StallTime, limits.StopTime, limits.CheckTime = patience, 2*patience, patience, 10*time.Millisecond
	if change != nil {
		change(&cfg)
	}
	f.Server, err = New(t.Context(), cfg)
	check.Must(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- f.Server.Run(ctx) }()
	f.stop = sync.OnceFunc(func() {
		cancel()
		if err := errors.Join(<-ended, f.Close(), trail.Close(), root.Close()); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(f.stop)
	return f
}

const plainHTTP = "https: {enabled: no}\n"

func (f *fixture) wait(what string, done func() bool) {
	f.t.Helper()
	if !check.Poll(patience, 2*time.Millisecond, done) {
		f.t.Fatalf("timed out waiting until %s; %+v", what, f.Status())
	}
}

func (f *fixture) raised(name string) bool {
	return slices.ContainsFunc(f.cfg.Health.All(), func(c status.Condition) bool { return c.Name == name })
}

func (f *fixture) read(name string) string {
	f.t.Helper()
	text, err := os.ReadFile(filepath.Join(f.cfg.Dir, name))
	check.Must(f.t, err)
	return string(text)
}

// trust returns a client configuration that trusts the certificate that is on disk now.
func (f *fixture) trust() *tls.Config {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(f.read(config.APITLSDir + "/server.crt")))
	return &tls.Config{RootCAs: roots, ServerName: "localhost", MinVersion: tls.VersionTLS12}
}

// client makes requests over connections of its own.
type client struct {
	t    testing.TB
	url  string
	http *http.Client
}

// client returns a client that prefers HTTP/2. change may be nil.
func (f *fixture) client(change func(*http.Transport)) *client {
	transport, url := &http.Transport{ForceAttemptHTTP2: true}, "http://"
	if f.tls != nil {
		transport.TLSClientConfig, url = f.trust(), "https://"
	}
	if change != nil {
		change(transport)
	}
	f.t.Cleanup(transport.CloseIdleConnections)
	stay := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return &client{f.t, url + f.Status().Address, &http.Client{Transport: transport, CheckRedirect: stay, Timeout: patience}}
}

func onlyHTTP1(t *http.Transport) { t.ForceAttemptHTTP2 = false }

// protocols maps each HTTP version to a function that configures a transport for it; nil
// keeps the default.
var protocols = map[string]func(*http.Transport){"HTTP/1.1": onlyHTTP1, "HTTP/2.0": nil}

// reply holds a complete response, or an error if the request failed.
type reply struct {
	status      int
	proto, body string
	header      http.Header
	err         error
}

// open sends a request such as "GET /agents". Each header is "Name: value".
func (c *client) open(request string, body io.Reader, headers ...string) (*http.Response, error) {
	method, target, _ := strings.Cut(request, " ")
	r, err := http.NewRequestWithContext(c.t.Context(), method, c.url+target, body)
	if err != nil {
		return nil, err
	}
	for _, header := range headers {
		if name, value, ok := strings.Cut(header, ": "); ok {
			r.Header.Set(name, value)
		}
	}
	return c.http.Do(r)
}

// do is like open, but reads the whole response.
func (c *client) do(request string, body io.Reader, headers ...string) reply {
	response, err := c.open(request, body, headers...)
	if err != nil {
		return reply{err: err}
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	return reply{response.StatusCode, response.Proto, string(text), response.Header, err}
}

// want fails the test unless r has the given status and its body contains text.
func (r reply) want(t testing.TB, status int, text string) reply {
	t.Helper()
	if r.err != nil || r.status != status || !strings.Contains(r.body, text) {
		t.Errorf("got %d %.300s (%v), want %d with %q", r.status, r.body, r.err, status, text)
	}
	return r
}

const (
	asAnn = "Authorization: Bearer good-ann"
	asBob = "Authorization: Bearer good-bob"
)

// dial opens a TCP connection and sends text.
func (f *fixture) dial(text string) net.Conn {
	f.t.Helper()
	conn, err := net.Dial("tcp", f.Status().Address)
	check.Must(f.t, err)
	f.t.Cleanup(func() { _ = conn.Close() })
	check.Must(f.t, conn.SetDeadline(time.Now().Add(patience)))
	_, err = io.WriteString(conn, text)
	check.Must(f.t, err)
	return conn
}

// head returns the start of an HTTP/1.1 request.
func head(request string, headers ...string) string {
	return request + " HTTP/1.1\r\n" + strings.Join(append(headers, "Host: localhost"), "\r\n") + "\r\n\r\n"
}

// statusOn reads one response from conn and returns its status, or 0 if the server has
// closed the connection.
func statusOn(t testing.TB, conn net.Conn) int {
	t.Helper()
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatal("the server neither answers nor closes the connection")
	} else if err != nil {
		return 0
	}
	defer response.Body.Close()
	return response.StatusCode
}
