package localcmd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/agents/link/listener"
	"testudo/internal/agents/link/request"
	"testudo/internal/agents/link/traffic"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/unixsock"
	"testudo/internal/testkit/recording"
	"testudo/internal/testkit/shortdir"
)

// fakeSender knows two agents: 001 is connected and 002 isn't.
type fakeSender struct {
	stats listener.Statistics
	sent  chan string
	full  atomic.Int32 // number of upcoming sends that fail with ErrQueueFull
}

func (l *fakeSender) Peer(id string) (listener.Peer, error) {
	switch id {
	case "001":
		return listener.Peer{ID: id}, nil
	case "002":
		return listener.Peer{}, listener.ErrNotConnected
	}
	return listener.Peer{}, listener.ErrUnknownAgent
}

func (l *fakeSender) Send(id string, message []byte) error {
	if _, err := l.Peer(id); err != nil {
		return err
	}
	if l.full.Add(-1) >= 0 {
		return listener.ErrQueueFull
	}
	l.sent <- id + " " + string(message)
	return nil
}

func (l *fakeSender) Connected(yield func(listener.Peer) bool) { yield(listener.Peer{ID: "001"}) }
func (l *fakeSender) Statistics() listener.Statistics          { return l.stats }
func (l *fakeSender) Agent(string) (listener.AgentStatistics, bool) {
	return listener.AgentStatistics{Events: 1}, true
}

// fakeAgents answers every request to a connected agent with "answer to" and the
// request.
type fakeAgents struct{ sender *fakeSender }

func (a fakeAgents) Ask(_ context.Context, id string, text []byte) ([]byte, error) {
	switch _, err := a.sender.Peer(id); {
	case errors.Is(err, listener.ErrUnknownAgent):
		return nil, err
	case err != nil:
		return nil, request.ErrCannotSend
	}
	return []byte("answer to " + string(text)), nil
}

type fakeGroups struct{}

func (fakeGroups) Assign(context.Context, agent.ID, string) (string, error) { return "default", nil }

// fixture is a Server in a temporary installation directory.
type fixture struct {
	t      *testing.T
	home   string
	sender *fakeSender
	c      Config
	stop   func()
}

func newFixture(t *testing.T) *fixture {
	w := &fixture{t: t, home: shortdir.New(t), sender: &fakeSender{sent: make(chan string, 16)}}
	for _, dir := range []string{"queue/sockets", "queue/alerts", "var/run"} {
		if err := os.MkdirAll(filepath.Join(w.home, dir), 0o770); err != nil {
			t.Fatal(err)
		}
	}
	w.c = Config{
		Home: w.home, Sender: w.sender, Agents: fakeAgents{w.sender}, Groups: fakeGroups{}, Counts: new(traffic.Counts),
		Silence: config.Agents{DisconnectionTime: 10 * time.Minute}, Settings: config.Default("").Remote, Shared: config.Default("").Shared,
	}
	w.c.Settings.Secure = &config.RemotePort{Port: 1514, TCP: true, UDP: true, QueueSize: 131072, Overtake: time.Minute}
	return w
}

func (w *fixture) start() {
	w.t.Helper()
	s, err := Listen(w.c)
	if err != nil {
		w.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(w.t.Context()))
	ended := make(chan error, 1)
	go func() { ended <- s.Run(ctx) }()
	w.stop = sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			w.t.Error(err)
		}
	})
	w.t.Cleanup(w.stop)
}

// ask sends one request to layout.ListenerSocket. ok is false if the connection closes
// without a reply.
func (w *fixture) ask(text string) (answer string, ok bool) {
	w.t.Helper()
	client, err := unixsock.Dial(w.t.Context(), filepath.Join(w.home, layout.ListenerSocket), unixsock.LengthPrefix(), unixsock.DefaultLimits())
	if err != nil {
		w.t.Fatal(err)
	}
	defer client.Close()
	reply, err := client.Call(w.t.Context(), []byte(text))
	return string(reply), err == nil
}

var times = regexp.MustCompile(`"(uptime|timestamp)":\d+`)

// TestCommands_Recorded replays recorded requests, with the counters set as in the
// recording, and compares the replies with Wazuh's.
func TestCommands_Recorded(t *testing.T) {
	w := newFixture(t)
	w.sender.stats = listener.Statistics{ReceivedBytes: 2294, SentBytes: 1744, Events: 1, Control: 12, Connections: 1, QueueSize: 131072}
	for kind, count := range map[traffic.Kind]int{traffic.Startup: 1, traffic.Keepalive: 1, traffic.Answer: 10, traffic.Ack: 2, traffic.Request: 11, traffic.File: 3} {
		for range count {
			w.c.Counts.Add(1, kind)
		}
	}
	w.start()
	asked := 0
	for _, line := range recording.Lines[struct {
		Socket, Request string
		Reply           *string
	}](t, "golden/agent/requests-tcp.manager.jsonl") {
		if line.Socket != layout.ListenerSocket || strings.HasPrefix(line.Request, "001") {
			continue
		}
		asked++
		request := strings.Replace(line.Request, "002", "003", 1) // the recording's agent 002 was unknown, but ours exists, so use 003
		answer, ok := w.ask(request)
		want := ""
		if line.Reply != nil {
			want = *line.Reply
		}
		if diff := cmp.Diff(times.ReplaceAllString(want, "$1"), times.ReplaceAllString(answer, "$1")); diff != "" || ok != (line.Reply != nil) {
			t.Errorf("%s (-want +got):\n%s", line.Request, diff)
		}
	}
	if asked != 6 {
		t.Errorf("%d questions were recorded, want 6", asked)
	}
}

func TestCommands(t *testing.T) {
	w := newFixture(t)
	w.c.Counts.Add(1, traffic.Startup)
	w.c.Counts.Add(2, traffic.Startup)
	w.start()
	many := "[" + strings.Repeat("1,", 149) + "1]"
	for request, want := range map[string]string{
		"001 agent getstate":       "answer to agent getstate",
		"001 com write 3 F a\x00b": "answer to com write 3 F a\x00b",
		"002 agent getstate":       "err Cannot send request",
		`{"command"`:               `{"error":2,"message":"Invalid JSON input","data":{}}`,
		`{}`:                       `{"error":3,"message":"Empty command","data":{}}`,
		`{"command":"x"}`:          `{"error":4,"message":"Unrecognized command","data":{}}`, //nolint:misspell // Wazuh's spelling
		`{"command":"getconfig"}`:  `{"error":5,"message":"Empty parameters","data":{}}`,
		`{"command":"getconfig","parameters":{}}`:                           `{"error":6,"message":"Empty section","data":{}}`,
		`{"command":"getconfig","parameters":{"section":"x"}}`:              `{"error":7,"message":"Unrecognized or not configured section","data":{}}`, //nolint:misspell // Wazuh's spelling
		`{"command":"getagentsstats","parameters":{"agents":"some"}}`:       `{"error":8,"message":"Invalid agents parameter","data":{}}`,
		`{"command":"getagentsstats","parameters":{"agents":"all"}}`:        `{"error":10,"message":"Empty last id","data":{}}`,
		`{"command":"getagentsstats","parameters":{"agents":` + many + `}}`: `{"error":11,"message":"Too many agents","data":{}}`,
		`{"command":"getagentsstats","parameters":{"agents":[7]}}`:          `{"error":0,"message":"ok","data":{"timestamp","name":"wazuh-remoted","agents":[]}}`,
		`{"command":"assigngroup","parameters":{"agent":1,"md5":"x"}}`:      `{"error":12,"message":"Invalid agent or md5 parameter","data":{}}`,
		`{"command":"getconfig","parameters":{"section":"global"}}`:         `{"error":0,"message":"ok","data":{"global":{"remoted":{"agents_disconnection_alert_time":0,"agents_disconnection_time":600}}}}`,
		`{"command":"getconfig","parameters":{"section":"remote"}}`:         `{"error":0,"message":"ok","data":{"remote":[{"connection":"secure","ipv6":"no","protocol":["TCP","UDP"],"port":"1514","queue_size":"131072","agents":{"allow_higher_versions":"no"},"connection_overtake_time":60}]}}`,
	} {
		if answer, ok := w.ask(request); !ok || strings.ReplaceAll(times.ReplaceAllString(answer, "$1"), "{timestamp", `{"timestamp"`) != want {
			t.Errorf("%.100s: got %s, want %s", request, answer, want)
		}
	}
	if answer, _ := w.ask(`{"command":"getconfig","parameters":{"section":"internal"}}`); !strings.Contains(answer, `"request_timeout":10,`) {
		t.Errorf("internal options: %s", answer)
	}
}

func TestParseResponse(t *testing.T) {
	for datagram, want := range map[string]string{
		"(msg_to_agent) [] NNS 007 restart-wazuh0":                                    "007 #!-execd restart-wazuh0",
		"(msg_to_agent) [] N!S 007 force_reconnect\x00":                               "007 #!-force_reconnect",
		"(msg_to_agent) [] A!N (null) syscheck restart":                               "all #!-syscheck restart",
		`(local_source) [] NRN 007 {"command":"x (y) [z]"}`:                           `007 #!-execd {"command":"x (y) [z]"}`,
		"((web-01) any->/var/log/x) [192.0.2.1] NRN 007 x":                            "007 #!-execd x",
		"(x) [192.0.2.1] ANN (null) {\"a\": 1} - null (from_the_server) (no_rule_id)": "all #!-execd {\"a\": 1} - null (from_the_server) (no_rule_id)",
		"(x) [] NNN 007 x": "",
		"(x) [] NNS 007":   "",
		"(x) [] NS 007 x":  "",
		"garbage":          "",
		"":                 "",
	} {
		r, ok := parseResponse([]byte(datagram))
		got := r.id + " " + string(r.message)
		if r.toAll {
			got = "all " + string(r.message)
		}
		if !ok {
			got = ""
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", datagram, got, want)
		}
	}
}

func FuzzParseResponse(f *testing.F) {
	f.Add("(msg_to_agent) [] NNS 007 restart-wazuh0")
	f.Add(") ] x y")
	f.Fuzz(func(t *testing.T, datagram string) {
		if r, ok := parseResponse([]byte(datagram)); ok && !strings.HasPrefix(string(r.message), "#!-") {
			t.Errorf("%q gives %q", datagram, r.message)
		}
	})
}

// TestDatagrams_RetriesKeepOrder checks that messages stay in order when the agent's
// send queue is temporarily full.
func TestDatagrams_RetriesKeepOrder(t *testing.T) {
	w := newFixture(t)
	w.sender.full.Store(2)
	w.start()
	conn, err := net.Dial("unixgram", filepath.Join(w.home, layout.AgentResponseSocket))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	texts := []string{"one", "two", "three"}
	for _, text := range texts {
		if _, err := conn.Write([]byte("(msg_to_agent) [] N!S 001 " + text)); err != nil {
			t.Fatal(err)
		}
	}
	for _, text := range texts {
		if got, want := <-w.sender.sent, "001 #!-"+text; got != want {
			t.Errorf("sent %q, want %q", got, want)
		}
	}
}

func TestDatagrams(t *testing.T) {
	w := newFixture(t)
	w.sender.full.Store(2) // the first message needs a retry
	w.start()
	for _, test := range []struct{ socket, datagram, want string }{
		{layout.AgentResponseSocket, "(msg_to_agent) [] NNS 009 unknown agent", ""},
		{layout.AgentResponseSocket, "(msg_to_agent) [] NNS 002 not connected", ""},
		{layout.AgentResponseSocket, "(msg_to_agent) [] NNS 001 restart-wazuh0", "001 #!-execd restart-wazuh0"},
		{layout.AgentResponseSocket, "(msg_to_agent) [] A!N (null) syscheck restart", "001 #!-syscheck restart"},
		{layout.PolicyRequestSocket, "001:hello", ""},
		{layout.PolicyRequestSocket, "001:sca-dump cis:1", "001 #!-sca-dump cis:1"},
	} {
		conn, err := net.Dial("unixgram", filepath.Join(w.home, test.socket))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := conn.Write([]byte(test.datagram)); err != nil {
			t.Fatal(err)
		}
		_ = conn.Close()
		if test.want == "" {
			continue
		}
		if got := <-w.sender.sent; got != test.want {
			t.Errorf("%q sends %q, want %q", test.datagram, got, test.want)
		}
	}
	w.stop() // stop first, because the server counts a message only after sending it
	if got := w.c.Counts.Total(traffic.ActiveResponse); got != 2 {
		t.Errorf("%d active responses counted, want 2", got)
	}
}

func TestListen_InUse(t *testing.T) {
	w := newFixture(t)
	w.start()
	if _, err := Listen(w.c); !errors.Is(err, unixsock.ErrInUse) {
		t.Errorf("got %v, want ErrInUse", err)
	}
	w.stop()
	w.start()
}

func TestState(t *testing.T) {
	w := newFixture(t)
	w.sender.stats = listener.Statistics{QueueSize: 131072, Connections: 1, Events: 2, Control: 12, SentBytes: 1779, ReceivedBytes: 68565}
	s := &Server{c: w.c}
	s.c.Orphaned = func() uint64 { return 3 }
	const want = `# State file for wazuh-remoted
# THIS FILE WILL BE DEPRECATED IN FUTURE VERSIONS
# Updated every 5 seconds.

# Queue size
queue_size='0'

# Total queue size
total_queue_size='131072'

# TCP sessions
tcp_sessions='1'

# Events sent to Analysisd
evt_count='2'

# Control messages received
ctrl_msg_count='12'

# Discarded messages
discarded_count='0'

# Total number of bytes sent
sent_bytes='1779'

# Total number of bytes received
recv_bytes='68565'

# Messages dequeued after the agent closes the connection
dequeued_after_close='3'
`
	if diff := cmp.Diff(want, string(s.state(5*time.Second))); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestKeyRequests(t *testing.T) {
	w := newFixture(t)
	k := NewKeyRequests(w.home, nil)
	for range 2 * maxQueries {
		k.Ask("id:007") // Run hasn't started, so the queue overflows
	}
	socket, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: filepath.Join(w.home, KeySocket)})
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- k.Run(ctx) }()
	buffer := make([]byte, 64)
	for range maxQueries {
		if n, err := socket.Read(buffer); err != nil || string(buffer[:n]) != "id:007" {
			t.Fatalf("%q, %v", buffer[:n], err)
		}
	}
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

func TestLaterRelease(t *testing.T) {
	s := &Server{c: newFixture(t).c}
	s.c.Release, s.c.Orphaned = wazuhversion.NewCurrent(wazuhversion.Newest), func() uint64 { return 0 }
	s.c.Queue = func() traffic.ControlQueue { return traffic.ControlQueue{Inserted: 5, Replaced: 1, Processed: 3} }
	got := fmt.Sprintf("%s%s%s", s.statistics(), s.state(time.Second), s.internalOptions())
	for _, want := range []string{
		`"tcp_sessions":0,"control_messages_queue_usage":2,"control_messages_queue_breakdown":{"inserted":5,"replaced":1,"processed":3}}}`,
		"\nctrl_msg_queue_usage='2'\n", "\nctrl_msg_queue_processed='3'\n", `"merge_shared":1,`, `"recv_timeout":1,`,
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%s is missing from\n%s", want, got)
		}
	}
}
