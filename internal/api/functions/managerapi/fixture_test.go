package managerapi

import (
	"context"
	"encoding/json"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/unixsock"
	"testudo/internal/testkit/shortdir"
)

// fixture is a temporary installation directory with fake daemons.
type fixture struct {
	t   *testing.T
	dir string
	api *API

	mu      sync.Mutex
	answers map[string]func(request string) string // handlers by socket path
	asked   map[string][]string
}

// newFixture creates an installation directory for the node w3. Its path is short
// because it contains Unix sockets.
func newFixture(t *testing.T) *fixture {
	t.Helper()
	dir := shortdir.New(t)
	h := &fixture{t: t, dir: dir, answers: map[string]func(string) string{}, asked: map[string][]string{}}
	for name, text := range map[string]string{
		"etc/ossec.conf":         conf("w3"),
		"bin/" + executorDaemon:  "",
		"queue/sockets/.keep":    "",
		"queue/alerts/.keep":     "",
		"queue/db/.keep":         "",
		"var/run/.keep":          "",
		installFile:              `{"install_type": "server", "wazuh_version": "v4.7.5", "installation_date": "Thu May 30 00:00:00 UTC 2024"}`,
		"stats/hourly-average/3": "7", "stats/hourly-average/24": "2\n", "stats/weekly-average/0/5": "4",
	} {
		h.write(name, text)
	}
	for _, daemon := range []string{"wazuh-analysisd", "wazuh-execd", "wazuh-remoted", "wazuh-modulesd"} {
		h.write("var/run/"+daemon+"-"+strconv.Itoa(os.Getpid())+".pid", "")
	}
	h.build(Config{})
	return h
}

// build replaces h.api with a new API that uses cfg.
func (h *fixture) build(cfg Config) {
	h.t.Helper()
	if cfg.Now == nil {
		cfg.Now = func() time.Time { return time.Now().UTC() } // the recorded nodes ran in UTC
	}
	root, err := os.OpenRoot(h.dir)
	if err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(func() { root.Close() })
	cfg.Dir, cfg.Home = h.dir, root
	cfg.Embedded = append(cfg.Embedded, "wazuh-clusterd", "wazuh-db")
	h.api = New(cfg)
}

func conf(node string) string {
	return "<ossec_config>\n  <global>\n    <jsonout_output>yes</jsonout_output>\n    <agents_disconnection_time>10m</agents_disconnection_time>\n" +
		"  </global>\n  <cluster>\n    <name>wazuh</name>\n    <node_name>" + node + "</node_name>\n    <node_type>worker</node_type>\n" +
		"    <key>c98b62a9b6169ac5f67dae55ae4a9088</key>\n    <port>1616</port>\n    <bind_addr>127.0.0.1</bind_addr>\n    <nodes>\n" +
		"      <node>127.0.0.1</node>\n    </nodes>\n    <hidden>no</hidden>\n    <disabled>no</disabled>\n  </cluster>\n</ossec_config>\n"
}

func (h *fixture) write(name, text string) {
	h.t.Helper()
	path := filepath.Join(h.dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		h.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		h.t.Fatal(err)
	}
}

func (h *fixture) read(name string) string {
	h.t.Helper()
	data, err := os.ReadFile(filepath.Join(h.dir, name))
	if err != nil {
		h.t.Fatal(err)
	}
	return string(data)
}

// serve sets the handler of a socket and starts listening if necessary. If the handler
// returns "", the connection is closed without a reply.
func (h *fixture) serve(socket string, answer func(request string) string) {
	h.t.Helper()
	h.mu.Lock()
	_, there := h.answers[socket]
	h.answers[socket] = answer
	h.mu.Unlock()
	if there {
		return
	}
	listener, err := unixsock.Listen(filepath.Join(h.dir, socket), 0o600)
	if err != nil {
		h.t.Fatal(err)
	}
	limits := unixsock.DefaultLimits()
	limits.Reply = maxReplyBytes
	server := unixsock.NewServer(unixsock.LengthPrefix(), limits, nil)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() {
		done <- server.Serve(ctx, listener, func(_ context.Context, conn *unixsock.Conn, request []byte) []byte {
			reply := h.answer(socket, string(request))
			if reply == "" {
				conn.Hangup()
				return nil
			}
			return []byte(reply)
		})
	}()
	h.t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			h.t.Error(err)
		}
	})
}

func (h *fixture) answer(socket, request string) string {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.asked[socket] = append(h.asked[socket], request)
	return h.answers[socket](request)
}

// requests returns the requests that a socket has received.
func (h *fixture) requests(socket string) []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.asked[socket])
}

// queue creates the datagram socket of wazuh-execd.
func (h *fixture) queue() *net.UnixConn {
	h.t.Helper()
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: filepath.Join(h.dir, layout.ExecSocket), Net: "unixgram"})
	if err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(func() { conn.Close() })
	return conn
}

// always returns a handler that replies to every request with text.
func always(text string) func(string) string { return func(string) string { return text } }

// call runs the named API function on node w3 with all permissions.
func (h *fixture) call(name, kwargs string) result.Outcome {
	h.t.Helper()
	return h.callAs(&dapi.Call{Node: "w3", Permissions: rbac.All()}, name, kwargs)
}

func (h *fixture) callAs(c *dapi.Call, name, kwargs string) result.Outcome {
	h.t.Helper()
	return h.run(context.Background(), c, name, kwargs)
}

func (h *fixture) run(ctx context.Context, c *dapi.Call, name, kwargs string) result.Outcome {
	h.t.Helper()
	list := h.api.Functions()
	i := slices.IndexFunc(list, func(f dapi.Function) bool { return f.Key() == name })
	if i < 0 {
		h.t.Fatalf("no function %s", name)
	}
	r, err := list[i].Run(ctx, c, json.RawMessage(kwargs))
	if err != nil {
		return result.Outcome{Err: result.Origin{Node: c.Node, Readable: true}.Blame(err)}
	}
	return result.Outcome{Result: r}
}

// items returns the affected items of a result as JSON. It fails the test on an error
// or a failed item.
func (h *fixture) items(o result.Outcome) string {
	h.t.Helper()
	r, ok := o.Result.(*result.Affected)
	if !ok || len(r.Failed) > 0 {
		h.t.Fatalf("answer %s, want only items", o.JSON())
	}
	data, err := json.Marshal(append([]json.RawMessage{}, r.Items...))
	if err != nil {
		h.t.Fatal(err)
	}
	return string(data)
}

// failure returns the outcome's error, or the error of its only failed item.
func (h *fixture) failure(o result.Outcome) *errcode.Error {
	h.t.Helper()
	if o.Err != nil {
		return o.Err
	}
	if r, ok := o.Result.(*result.Affected); ok && len(r.Failed) == 1 {
		return r.Failed[0].Err
	}
	h.t.Fatalf("answer %s, want an error", o.JSON())
	return nil
}
