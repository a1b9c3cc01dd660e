package control

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/agents/link/listener"
	"testudo/internal/agents/link/traffic"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/droppedinput"
)

func peer(id int) listener.Peer {
	return listener.Peer{ID: agent.ID(id).String(), Name: fmt.Sprintf("web-%02d", id), Address: "any", Connection: uint64(id)}
}

func keepAlive(uname, sum string) []byte {
	return []byte(uname + " [Ubuntu|ubuntu: 22.04] - Wazuh v4.7.5 / 01\n" + sum + " merged.mg\n#\"_agent_ip\":192.0.2.1\n")
}

func newHandler(m *fakeStore) (*Handler, *fakeSender, *fakeEvents) {
	sender, events := &fakeSender{gone: map[string]bool{}}, &fakeEvents{}
	h := New(Config{Store: m, Files: m, Groups: m, Events: events, Node: "m1", Host: "vm"})
	h.Attach(sender)
	return h, sender, events
}

func wantCalls(t *testing.T, m *fakeStore, want ...string) {
	t.Helper()
	time.Sleep(2 * seenInterval)
	synctest.Wait()
	if diff := cmp.Diff(want, m.take()); diff != "" {
		t.Errorf("database and files (-want +got):\n%s", diff)
	}
}

func TestStartup(t *testing.T) {
	for text, want := range map[string]struct{ reply, call string }{
		``:                                {"agent ack ", "001 at m1"},
		`no JSON`:                         {"agent ack ", "001 at m1"},
		`{"version":"v4.7.9"}`:            {"agent ack ", "001 at m1"},
		`{"Version":"v3.13.6"}`:           {"agent ack ", "001 at m1"},
		`{"version":"latest"}`:            {"agent ack ", "001 at m1"},
		`{"version":"v4.8.0"}`:            {`err {"message":"Agent version must be lower or equal to manager version"}`, "001 code 1 Wazuh v4.8.0"},
		`{"version":"v5.0.0","x":[1,{}]}`: {`err {"message":"Agent version must be lower or equal to manager version"}`, "001 code 1 Wazuh v5.0.0"},
		`{}`:                              {`err {"message":"Couldn't retrieve version"}`, "001 code 2 "},
		`{"version":4.7}`:                 {`err {"message":"Couldn't retrieve version"}`, "001 code 2 "},
		`[]`:                              {`err {"message":"Couldn't retrieve version"}`, "001 code 2 "},
	} {
		t.Run(text, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := &fakeStore{}
				h, sender, _ := newHandler(m)
				run(t, h)
				h.Control(peer(1), []byte(startupMark+text))
				if diff := cmp.Diff([]string{"#!-" + want.reply}, sender.take()); diff != "" {
					t.Errorf("replies (-want +got):\n%s", diff)
				}
				wantCalls(t, m, want.call)
			})
		})
	}
}

func TestControl_Invalid(t *testing.T) {
	m := &fakeStore{}
	h, sender, _ := newHandler(m)
	for _, text := range []string{"", "agent startup", "agent shutdown", "agent shutdown x", "hello", "a\x00b\n"} {
		h.Control(peer(1), []byte(text))
	}
	if replies := sender.take(); replies != nil || len(h.agents) > 0 {
		t.Errorf("replies %q, %d agents", replies, len(h.agents))
	}
}

// TestKeepalive_OnlyWhatIsNew checks that a repeated keep-alive only updates the time,
// unless the agent's groups or files have changed.
func TestKeepalive_OnlyWhatIsNew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &fakeStore{groups: map[agent.ID]string{1: "default"}, sums: map[string]string{"default": "aa", "web": "bb"}}
		h, _, _ := newHandler(m)
		run(t, h)
		h.Control(peer(1), []byte(startupMark))
		h.Control(peer(1), keepAlive("Linux", "aa"))
		wantCalls(t, m, "001 at m1", "001 is Linux, files synced")
		h.Control(peer(1), keepAlive("Linux", "aa"))
		wantCalls(t, m, "seen [001]")
		m.groups[1] = "web"
		h.Control(peer(1), keepAlive("Linux", "aa"))
		wantCalls(t, m, "push web to 001", "001 is Linux, files not synced")
		h.Control(peer(1), keepAlive("Linux", "aa"))
		wantCalls(t, m, "push web to 001", "seen [001]")
		h.Control(peer(1), keepAlive("Linux", "bb"))
		wantCalls(t, m, "001 is Linux, files synced")
		h.Control(peer(1), []byte(startupMark)) // after a start-up, the keep-alive is stored in full: the agent may have changed nodes
		h.Control(peer(1), keepAlive("Linux", "bb"))
		wantCalls(t, m, "001 at m1", "001 is Linux, files synced")
	})
}

// TestRun_EndsWithEverythingWritten checks that stopping Run flushes a batched
// keep-alive and the shutdown that follows it.
func TestRun_EndsWithEverythingWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &fakeStore{groups: map[agent.ID]string{1: "default"}}
		h, _, _ := newHandler(m)
		stop := run(t, h)
		h.Control(peer(1), keepAlive("Linux", "aa"))
		wantCalls(t, m, "001 is Linux, files synced")
		h.Control(peer(1), keepAlive("Linux", "aa"))
		h.Control(peer(1), []byte(shutdownText))
		stop()
		wantCalls(t, m, "001 disconnected 3", "seen [001]")
	})
}

func TestShutdown_OfAnEphemeralAgent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, _, events := newHandler(&fakeStore{})
		h.c.IsEphemeral = func(id agent.ID) bool { return id == 1 }
		stop := run(t, h)
		h.Control(peer(1), []byte(shutdownText))
		h.Control(peer(2), []byte(shutdownText))
		stop()
		if got := events.take(); len(got) != 1 || !strings.HasPrefix(got[0], "1:[002]") {
			t.Errorf("got the events %q", got)
		}
	})
}

func TestKeepalive_WithoutGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &fakeStore{sums: map[string]string{"default": "aa"}}
		h, _, _ := newHandler(m)
		run(t, h)
		h.Control(peer(1), keepAlive("Linux", "x"))
		wantCalls(t, m, "001 gets a group", "push default to 001", "001 is Linux, files not synced")
		h.Control(peer(2), []byte("Linux - Wazuh v4.7.5\n")) // this keep-alive has no line with a merged.mg checksum
		wantCalls(t, m, "002 is Linux, files synced")
	})
}

// Each transfer makes a real agent reload, so keep-alives that queue up must cause only one.
func TestKeepalive_QueuedBehindTheTransfer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &fakeStore{sums: map[string]string{"default": "aa"}, slow: batchInterval}
		h, _, _ := newHandler(m)
		run(t, h)
		h.Control(peer(1), keepAlive("Linux", "x"))
		synctest.Wait()
		h.Control(peer(1), keepAlive("Linux", "x"))
		wantCalls(t, m, "001 gets a group", "push default to 001", "001 is Linux, files not synced", "001 gets a group", "seen [001]")
	})
}

// TestDatabaseAway checks that during a database outage agents still get replies, and
// the shared files of their last known groups. After the outage, only their latest
// state is written.
func TestDatabaseAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &fakeStore{groups: map[agent.ID]string{1: "web"}, sums: map[string]string{"web": "aa"}}
		h, sender, events := newHandler(m)
		run(t, h)
		h.Control(peer(1), keepAlive("Linux", "aa"))
		wantCalls(t, m, "001 is Linux, files synced")
		sender.take()

		m.fail(errors.New("away"))
		m.mu.Lock()
		m.sums["web"], m.sums["default"] = "bb", "cc"
		m.mu.Unlock()
		for range 5 {
			h.Control(peer(1), []byte(startupMark))
			h.Control(peer(1), keepAlive("Linux", "aa"))
			h.Control(peer(1), []byte(shutdownText))
		}
		h.Control(peer(1), []byte(startupMark))
		h.Control(peer(1), keepAlive("BSD", "aa"))
		if got := len(sender.take()); got != 12 {
			t.Errorf("%d answers, want 12", got)
		}
		time.Sleep(time.Minute)
		for _, call := range m.take() {
			if call != "push web to 001" {
				t.Errorf("%s while the database was away", call)
			}
		}
		if got := len(events.take()); got != 5 {
			t.Errorf("%d events, want 5", got)
		}
		m.fail(nil)
		time.Sleep(2 * retryDelay)
		wantCalls(t, m, "001 disconnected 3", "001 at m1", "001 is BSD, files not synced")
	})
}

// TestKeepalive_Panic checks that a panic while writing one agent doesn't affect
// others.
func TestKeepalive_Panic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &fakeStore{broken: 1, groups: map[agent.ID]string{1: "web", 2: "web"}, sums: map[string]string{"web": "aa"}}
		h, _, _ := newHandler(m)
		run(t, h)
		for range writers + 1 { // enough panics to kill every writer if they weren't recovered
			h.Control(peer(1), keepAlive("Linux", "aa"))
			synctest.Wait()
		}
		h.Control(peer(2), keepAlive("Linux", "aa"))
		wantCalls(t, m, "002 is Linux, files synced")
	})
}

// TestNewAgent sends a keep-alive before the agent has a row in the database. The
// keep-alive must be written once the row exists, or after a limited wait if it never
// does.
func TestNewAgent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &fakeStore{unknown: true, groups: map[agent.ID]string{1: "default"}}
		h, _, _ := newHandler(m)
		run(t, h)
		h.Control(peer(1), keepAlive("Linux", "x"))
		time.Sleep(5 * time.Second)
		wantCalls(t, m)
		m.mu.Lock()
		m.unknown = false
		m.mu.Unlock()
		wantCalls(t, m, "001 is Linux, files synced")
		m.mu.Lock()
		m.unknown = true
		m.mu.Unlock()
		h.Control(peer(1), keepAlive("BSD", "x"))
		time.Sleep(time.Minute)
		wantCalls(t, m, "001 is BSD, files synced")
	})
}

// TestMovedAgent checks that queued changes are dropped, except for a shutdown, once
// the agent's connection has ended.
func TestMovedAgent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &fakeStore{err: errors.New("away")}
		h, sender, _ := newHandler(m)
		run(t, h)
		h.Control(peer(1), []byte(startupMark))
		h.Control(peer(2), []byte(startupMark))
		h.Control(peer(2), []byte(shutdownText))
		synctest.Wait()
		sender.mu.Lock()
		sender.gone["001"], sender.gone["002"] = true, true
		sender.mu.Unlock()
		m.fail(nil)
		time.Sleep(2 * retryDelay)
		wantCalls(t, m, "002 disconnected 3")
		if h.Orphaned() != 2 {
			t.Errorf("%d messages were dropped, want 2", h.Orphaned())
		}
	})
}

// TestBounds checks that queued changes use bounded memory while nothing is written.
func TestBounds(t *testing.T) {
	m := &fakeStore{}
	h, sender, _ := newHandler(m) // Run isn't started, so nothing is written
	large := append([]byte(strings.Repeat("x", 60<<10)), '\n')
	const agents = 2 * maxWaiting / (60 << 10)
	for range 2 {
		for id := range agents {
			h.Control(peer(id+1), large)
		}
	}
	if waiting := h.waiting.Load(); waiting > maxWaiting+int64(len(large)) {
		t.Errorf("%d bytes wait, want at most %d", waiting, maxWaiting)
	}
	if got := len(sender.take()); got != 2*agents {
		t.Errorf("%d answers, want %d", got, 2*agents)
	}
	var log strings.Builder
	h.dropped = droppedinput.New(slog.New(slog.NewTextHandler(&log, nil)), nil)
	for range maxStopped + 5 {
		h.Control(peer(1), []byte(shutdownText))
	}
	if len(h.stopped) != maxStopped || !strings.Contains(log.String(), `sender="agent 001" reason="stop event lost"`) {
		t.Errorf("%d events wait; log: %s", len(h.stopped), &log)
	}
	if n := len(h.agents[1].waiting); n != 2 {
		t.Errorf("%d changes of an agent wait, want 2", n)
	}
}

// TestSlowAgent checks that a reply to an agent with a full send queue is counted as
// discarded.
func TestSlowAgent(t *testing.T) {
	h, sender, _ := newHandler(&fakeStore{})
	sender.err = listener.ErrQueueFull
	h.Control(peer(1), keepAlive("Linux", "x"))
	if got := h.c.Counts.Agent(1).Count(traffic.Discarded); got != 1 {
		t.Errorf("%d messages discarded, want 1", got)
	}
}
