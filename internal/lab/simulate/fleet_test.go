package simulate_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/agents/link/listener"
	"testudo/internal/installation/agent"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/simulate"
)

// fleetKeys returns the keys of n agents.
func fleetKeys(n int) []agent.Key {
	keys := make([]agent.Key, 0, n)
	for id := agent.ID(1); int(id) <= n; id++ {
		keys = append(keys, agent.Key{ID: id, Text: id.String(), Name: "sim-" + id.String(), Address: "any", Secret: agent.NewSecret("secret-" + id.String())})
	}
	return keys
}

// fakeNode is a real agent listener with no analysis behind it. It writes each event
// straight to archives.json.
type fakeNode struct {
	home string
	l    *listener.Listener
	stop func()
	busy sync.RWMutex // lock it to delay acknowledgements

	mu       sync.Mutex
	archives *os.File
	previous string
	forget   func(event []byte) bool // selects events to drop
}

func newFakeNode(t *testing.T, keys []agent.Key) *fakeNode {
	t.Helper()
	s := &fakeNode{home: t.TempDir()}
	for _, dir := range []string{"etc", "queue/rids", "logs/archives"} {
		if err := os.MkdirAll(filepath.Join(s.home, dir), 0o750); err != nil {
			t.Fatal(err)
		}
	}
	var text strings.Builder
	for _, k := range keys {
		text.WriteString(k.Text + " " + k.Name + " " + k.Address + " " + k.Secret.Reveal() + "\n")
	}
	if err := os.WriteFile(filepath.Join(s.home, "etc/client.keys"), []byte(text.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	root, err := os.OpenRoot(s.home)
	if err != nil {
		t.Fatal(err)
	}
	if s.archives, err = os.Create(filepath.Join(s.home, "logs/archives/archives.json")); err != nil {
		t.Fatal(err)
	}
	if s.l, err = listener.New(listener.Config{Home: root, Address: "127.0.0.1:0", TCP: true, Log: slog.New(slog.DiscardHandler)}); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- s.l.Run(ctx, s, s) }()
	s.stop = sync.OnceFunc(func() {
		cancel()
		if err := errors.Join(<-ended, root.Close(), s.archives.Close()); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(s.stop)
	return s
}

func (s *fakeNode) server() fakeagent.Server {
	return fakeagent.Server{Address: netip.AddrPortFrom(netip.MustParseAddr("127.0.0.1"), s.l.Addr().Port()).String()}
}

// Control acknowledges start-up messages and keep-alives.
func (s *fakeNode) Control(from listener.Peer, text []byte) {
	s.busy.RLock()
	defer s.busy.RUnlock()
	if bytes.HasPrefix(text, []byte("agent startup")) || bytes.Contains(text, []byte("\n")) {
		_ = s.l.Reply(from, []byte("#!-agent ack ")) // ignore the error: the agent may have disconnected
	}
}

// Submit appends an event to the archive.
func (s *fakeNode) Submit(_ context.Context, event []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.forget != nil && s.forget(event) {
		return nil
	}
	_, err := s.archives.WriteString(`{"previous_output":"` + s.previous + `","full_log":"` + string(event) + `","hostname":"` + string(event) + "\"}\n")
	s.previous = string(event)
	return err
}

// When a node stops, its agents move to the other node, and every event is archived
// exactly once.
func TestFleet_FindsEveryEventOnce(t *testing.T) {
	t.Parallel()
	keys := fleetKeys(8)
	first, second := newFakeNode(t, keys), newFakeNode(t, keys)
	half := make(chan struct{})
	var once sync.Once
	f, err := simulate.NewFleet(simulate.FleetOptions{
		Keys: keys, Servers: []fakeagent.Server{first.server(), second.server()}, Rate: 50, Duration: 2500 * time.Millisecond,
		Retries: 1, RetryInterval: 10 * time.Millisecond, Homes: []string{first.home, second.home},
		Status: func(simulate.FleetStatus) { once.Do(func() { close(half) }) },
	})
	if err != nil {
		t.Fatal(err)
	}
	var task sync.WaitGroup
	task.Go(func() {
		<-half
		first.stop()
	})
	f.Run(t.Context())
	task.Wait()
	r := f.Report()
	if r.Problem != "" || r.Sent < 50 || r.Arrived != r.Sent || r.Twice != 0 || r.Lost+r.Excused != 0 || r.Connections < 12 || r.Latency.P50 <= 0 {
		t.Errorf("got %+v", r)
	}
	if len(r.Archives) != 2 || r.Archives[0].Events == 0 || r.Archives[1].Events == 0 {
		t.Errorf("archives: %+v", r.Archives)
	}
}

func TestFleet_ShortRunWaitsForABusyNode(t *testing.T) {
	t.Parallel()
	keys := fleetKeys(2)
	s := newFakeNode(t, keys)
	s.busy.Lock()
	answer := sync.OnceFunc(s.busy.Unlock)
	defer answer()
	f, err := simulate.NewFleet(simulate.FleetOptions{
		Keys: keys, Servers: []fakeagent.Server{s.server()}, Rate: 50, Duration: 500 * time.Millisecond, Homes: []string{s.home},
		Status: func(simulate.FleetStatus) { answer() }, // after a second
	})
	if err != nil {
		t.Fatal(err)
	}
	f.Run(t.Context())
	if r := f.Report(); r.Connections != 2 || r.Unsent != 0 || r.Arrived != r.Sent {
		t.Errorf("got %+v", r)
	}
}

// The report counts events that a node drops or stores twice.
func TestFleet_ReportsLosses(t *testing.T) {
	keys := fleetKeys(1)
	s := newFakeNode(t, keys)
	count := 0
	s.mu.Lock()
	s.forget = func(event []byte) bool {
		if bytes.Contains(event, []byte("Agent started")) {
			return false
		}
		count++
		if count == 7 {
			_, _ = s.archives.WriteString(`{"full_log":"` + string(event) + "\n") // duplicate this event: fakeNode.Submit writes it again
		}
		return count == 5
	}
	s.mu.Unlock()
	f, err := simulate.NewFleet(simulate.FleetOptions{
		Keys: keys, Servers: []fakeagent.Server{s.server()}, Rate: 50, Duration: time.Second, Homes: []string{s.home}, Patience: 100 * time.Millisecond,
	})
	if err != nil {
		t.Fatal(err)
	}
	f.Run(t.Context())
	r := f.Report()
	if r.Lost != 1 || r.Twice != 1 || r.Problem != "1 events are lost" || len(r.Examples) != 1 || r.Examples[0] != "event 5 of agent 001" {
		t.Errorf("got %+v", r)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	if err := f.AwaitSent(ctx); err == nil || err.Error() != "1 events are missing: event 5 of agent 001" {
		t.Errorf("AwaitSent: %v", err)
	}
}

func TestNewFleet_Options(t *testing.T) {
	server := []fakeagent.Server{{Address: "127.0.0.1:1514"}}
	for name, o := range map[string]simulate.FleetOptions{
		"no server":     {Keys: fleetKeys(1)},
		"no agent":      {Servers: server},
		"negative rate": {Keys: fleetKeys(1), Servers: server, Rate: -1},
		"negative time": {Keys: fleetKeys(1), Servers: server, Keepalive: -1},
		"a bad key":     {Keys: []agent.Key{{Text: "001"}}, Servers: server},
	} {
		if _, err := simulate.NewFleet(o); !errors.Is(err, simulate.ErrOptions) {
			t.Errorf("%s: %v, want ErrOptions", name, err)
		}
	}
}
