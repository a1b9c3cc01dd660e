package wdbhttp

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"go.uber.org/goleak"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/unixsock"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/shortdir"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// world is a running Server with its database.
type world struct {
	*Server
	t      *testing.T
	log    *check.Log
	client *http.Client
}

// start runs a Server. Its database has the agents 1 to 3, and the groups a and b.
func start(t *testing.T, o Options) *world {
	t.Helper()
	dir := shortdir.New(t)
	store, err := agentdb.Open(t.Context(), agentdb.Options{Path: filepath.Join(dir, "global.db"), Release: wazuhversion.NewCurrent(wazuhversion.Newest)})
	check.Must(t, err)
	w := &world{t: t, log: check.NewLog()}
	if o.Path == "" {
		o.Path = filepath.Join(dir, "s")
	}
	o.Log = w.log.Logger()
	w.Server = NewServer(store, o)
	w.client = &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", o.Path)
	}}}
	var running sync.WaitGroup
	for _, run := range []func(context.Context) error{store.Run, w.Run} {
		running.Go(func() {
			if err := run(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
	t.Cleanup(func() {
		running.Wait()
		w.client.CloseIdleConnections()
		check.Must(t, store.Close())
	})
	for id := range agent.ID(3) {
		check.Must(t, store.InsertAgent(t.Context(), agentdb.NewAgent{ID: id + 1, Name: fmt.Sprint("n", int(id+1)), DateAdd: 1}))
	}
	check.Must(t, errors.Join(store.InsertGroup(t.Context(), "a"), store.InsertGroup(t.Context(), "b")))
	check.Must(t, store.SetSyncGroups(t.Context(), []byte(`[{"id":1,"groups":["b","a"]},{"id":2,"groups":["b"]}]`)))
	return w
}

// serving is like start, and waits for the socket.
func serving(t *testing.T, o Options) *world {
	t.Helper()
	o.Release = wazuhversion.NewCurrent(wazuhversion.Newest)
	w := start(t, o)
	w.awaitSocket()
	return w
}

func (w *world) awaitSocket() {
	w.t.Helper()
	check.Eventually(w.t, "the socket", func() bool { return len(w.Sockets()) > 0 })
}

// want sends "METHOD PATH" with a body, and checks the answer, given as "STATUS BODY".
func (w *world) want(request, body, want string) {
	w.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	r, err := http.NewRequestWithContext(w.t.Context(), method, "http://localhost/v1/agents/"+path, strings.NewReader(body))
	check.Must(w.t, err)
	answer, err := w.client.Do(r)
	check.Must(w.t, err)
	text, err := io.ReadAll(answer.Body)
	check.Must(w.t, errors.Join(err, answer.Body.Close()))
	if got := strings.TrimSpace(fmt.Sprintf("%d %s", answer.StatusCode, text)); got != want {
		w.t.Errorf("%s %s:\n got %s\nwant %s", request, body, got, want)
	}
}

const report = `{"syncreq": [{"id": 9, "name": "unknown", "labels": [{"key": "k"}]},
	{"id": 1, "name": "n1", "os_platform": "debian", "version": "v1", "node_name": "w1", "last_keepalive": 5, "connection_status": "pending",
		"group_config_status": "synced", "labels": [{"key": "k"}, {"key": "l", "value": "v"}]}],
	"syncreq_keepalive": [{"id": 2, "version": "v2"}],
	"syncreq_status": [{"id": 3, "connection_status": "disconnected", "disconnection_time": 7, "status_code": 4}]}`

func TestEndpoints(t *testing.T) {
	w := serving(t, Options{})
	for _, c := range [][3]string{
		{"POST sync", report, "200"},
		{"POST sync", `{"syncreq": [{}]}`, "500"},
		{"GET ids", "", "200 [1,2,3]"},
		{"GET ids/groups", "", `200 {"data":{"1":["a","b"],"2":["b"]}}`},
		{"GET ids/groups/b", "", "200 [1,2]"},
		{"GET ids/groups/none", "", "200 []"},
		{"GET 001/groups", "", `200 ["b","a"]`},
		{"GET 9/groups", "", "200 []"},
		{"GET x/groups", "", "500"},
		{"POST summary", "", `200 {"agents_by_status":{"active":1,"disconnected":1,"pending":1},"agents_by_groups":{"a":1,"b":2},"agents_by_os":{"debian":1}}`},
		{"POST summary", "[0, 2, 9]", `200 {"agents_by_status":{"active":1},"agents_by_groups":{"b":1}}`},
		{"POST summary", "[]", "200 {}"},
		{"POST restartinfo", "", `200 {"items":[{"id":0,"version":""},{"id":2,"version":"v2"}]}`},
		{"POST restartinfo", `{"ids": [1, 2]}`, `200 {"items":[{"id":2,"version":"v2"}]}`},
		{"POST restartinfo", `{"ids": [0, 2], "negate": true}`, `200 {"items":[]}`},
		{"POST restartinfo", `{"ids": ["a"]}`, "500"},
		{"GET summary", "", "404"},
		{"DELETE ids", "", "404"},
	} {
		w.want(c[0], c[1], c[2])
	}
}

func TestSummary_KeepsTheFiveMostFrequent(t *testing.T) {
	w := serving(t, Options{})
	for _, name := range strings.Fields("c d e f") {
		check.Must(t, w.store.InsertGroup(t.Context(), name))
	}
	check.Must(t, w.store.SetSyncGroups(t.Context(), []byte(`[{"id":2,"groups":["f"]},{"id":3,"groups":["c","d","e","f"]}]`)))
	w.want("POST summary", "", `200 {"agents_by_status":{"never_connected":3},"agents_by_groups":{"a":1,"b":1,"c":1,"d":1,"f":2}}`)
}

func TestSync_ReturnsEachMarkOnce(t *testing.T) {
	w, ctx := serving(t, Options{}), t.Context()
	w.want("POST sync", report, "200")
	w.want("GET sync", "", "200 {}")
	check.Must(t, w.store.ReportAgain(ctx, []agent.ID{1}))
	check.Must(t, w.store.UpdateKeepalive(ctx, 2, "active", "syncreq_keepalive"))
	check.Must(t, w.store.UpdateStatusCode(ctx, 3, 1, "syncreq_status", nil))
	w.want("HEAD sync", "", "200")
	w.want("GET sync", "", `200 {"syncreq":[{"id":1,"name":"n1","os_platform":"debian","version":"v1","node_name":"w1","last_keepalive":5,`+
		`"connection_status":"pending","disconnection_time":0,"group_config_status":"synced","status_code":0,"labels":[{"key":"k"},{"key":"l","value":"v"}]}],`+
		`"syncreq_keepalive":[{"id":2,"version":"v2"}],"syncreq_status":[{"id":3,"connection_status":"disconnected","disconnection_time":7,"status_code":1}]}`)
	w.want("GET sync", "", "200 {}") // no race: on one connection, this runs after the agents were marked as synced
}

func TestLimits(t *testing.T) {
	w := serving(t, Options{BodyBytes: 8, Connections: 1})
	idle, err := new(net.Dialer).DialContext(t.Context(), "unix", w.o.Path)
	check.Must(t, err)
	defer idle.Close()
	w.want("POST summary", "[1, 2, 3]", "413")
	if _, err := idle.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("the idle connection wasn't closed: %v", err)
	}
}

func TestSocket_FollowsTheRelease(t *testing.T) {
	current := wazuhversion.NewCurrent(wazuhversion.Baseline)
	w := start(t, Options{Release: current})
	if _, err := os.Stat(w.o.Path); err == nil {
		t.Error("4.7.5 has the socket")
	}
	current.Set(wazuhversion.Newest)
	w.awaitSocket()
	if info, err := os.Stat(w.o.Path); err != nil || info.Mode().Perm() != 0o660 {
		t.Errorf("socket: %v, %v", info, err)
	}
	w.want("GET ids", "", "200 [1,2,3]")
}

func TestSocket_CanBeRestored(t *testing.T) {
	w := serving(t, Options{})
	w.want("GET ids", "", "200 [1,2,3]")
	w.client.CloseIdleConnections()
	check.Must(t, os.Remove(w.o.Path))
	for _, socket := range w.Sockets() {
		check.Must(t, socket.Renew())
	}
	w.want("GET ids", "", "200 [1,2,3]")
}

func TestSocket_OfAnotherProcessIsLeftAlone(t *testing.T) {
	other, err := unixsock.Listen(filepath.Join(shortdir.New(t), "s"), 0o600)
	check.Must(t, err)
	defer other.Close()
	w := start(t, Options{Path: other.Path(), Release: wazuhversion.NewCurrent(wazuhversion.Newest)})
	check.Eventually(t, "the warning", func() bool { return w.log.Count("Can't create the agent database's HTTP socket") == 1 })
	check.Must(t, other.Check())
}
