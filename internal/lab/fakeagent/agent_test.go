package fakeagent

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/installation/agent"
)

const (
	started = "1:wazuh-agent:ossec: Agent started: 'web-01->any'."
	system  = "#!-Linux |web-01 |6.1.0-20-amd64 |#1 SMP PREEMPT_DYNAMIC Debian 6.1.85-1 (2024-04-11) |x86_64 [Debian GNU/Linux|debian: 12 (bookworm)] - Wazuh v4.7.5"
)

// A sample merged.mg, its MD5 sum, and the sum of the agent.conf inside it.
const (
	merged    = "#default\n!35 ar.conf\nrestart-wazuh0 - restart-wazuh - 0\n!31 agent.conf\n<agent_config>\n</agent_config>\n"
	mergedSum = "c0d164d9c6ab80ae3d98c24bc7e8d831"
	configSum = "b8a8b5cd865c68230861b9684a1a540f"
)

func TestAgent_StartsAndTakesTheSharedConfiguration(t *testing.T) {
	for name, udp := range map[string]bool{"TCP": false, "UDP": true} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, udp)
			_, stop := run(t, Config{Servers: []Server{n.server()}, NotifyTime: 50 * time.Millisecond, Labels: []string{`"site":berlin`}})
			n.accept()
			n.expect(started)
			n.expect(system + "\n\"site\":berlin\nx merged.mg\n#\"_agent_ip\":127.0.0.1\n")
			n.send("#!-agent ack ")
			n.send("#!-up file " + mergedSum + " merged.mg\n")
			n.send(merged[:50])
			n.send(merged[50:])
			n.send("#!-close file ")
			want := system + " / " + configSum + "\n\"site\":berlin\n" + mergedSum + " merged.mg\n#\"_agent_ip\":127.0.0.1\n"
			for n.receive() != want {
				n.send("#!-agent ack ")
			}
			if udp {
				return
			}
			go stop()
			for {
				if m := n.receive(); m == "#!-agent shutdown " {
					break
				}
			}
			if m := n.receive(); m != "" {
				t.Errorf("after its shutdown the agent says %q", m)
			}
		})
	}
}

func TestAgent_ReportsItsMergedFileInAKeepaliveOnRequest(t *testing.T) {
	n := newNode(t, false)
	a, _ := run(t, Config{Servers: []Server{n.server()}, NotifyTime: time.Hour, Merged: []byte(merged)})
	n.accept()
	n.expect(started)
	want := system + " / " + configSum + "\n" + mergedSum + " merged.mg\n#\"_agent_ip\":127.0.0.1\n"
	n.expect(want)
	a.KeepAlive()
	n.expect(want)
}

func event(i int) string { return fmt.Sprintf("1:/var/log/syslog:event %d", i) }

// events reads events until it has the given number of them or the connection ends. It
// returns their sequence numbers.
func (n *node) events(most int) (numbers []int) {
	n.t.Helper()
	for len(numbers) < most {
		m := n.receive()
		if m == "" {
			return numbers
		}
		i := 0
		if _, err := fmt.Sscanf(m, "1:/var/log/syslog:event %d", &i); err == nil {
			numbers = append(numbers, i)
		}
	}
	return numbers
}

// TestAgent_ChangesNodeWithoutLosingEvents checks that an agent fails over to the next
// node without losing or repeating an event.
func TestAgent_ChangesNodeWithoutLosingEvents(t *testing.T) {
	const half = 1500
	first, second := newNode(t, false), newNode(t, false)
	a, stop := run(t, Config{Servers: []Server{first.server(), second.server()}, Retries: 1})
	offer := func(from int) {
		for i := range half {
			if !a.Offer([]byte(event(from + i))) {
				t.Fatalf("event %d is refused", from+i)
			}
		}
	}
	offer(0)
	first.accept()
	got := first.events(100)
	_ = first.tcp.Close()
	first.send("#!-force_reconnect")
	got = append(got, first.events(half)...)
	_ = first.conn.Close()
	offer(half)
	second.accept()
	got = append(got, second.events(2*half-len(got))...)
	for i := range 2 * half {
		if i >= len(got) || got[i] != i {
			t.Fatalf("%d events, of which number %d is wrong", len(got), i)
		}
	}
	go stop()
	if late := second.events(1); late != nil {
		t.Errorf("event %d came again", late[0])
	}
}

// TestAgent_KnowsWhatItSent checks that, after a broken connection, the agent resumes
// with the first event that it hadn't written. It queues more data than the socket
// buffers hold.
func TestAgent_KnowsWhatItSent(t *testing.T) {
	first, second := newNode(t, false), newNode(t, false)
	w := newRecordingWatcher()
	a, _ := run(t, Config{Servers: []Server{first.server(), second.server()}, Retries: 1, Watcher: w})
	noise := make([]byte, 60_000) // random bytes don't compress
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	for i := range 250 {
		if !a.Offer(append([]byte(event(i)+" "), noise...)) {
			t.Fatalf("event %d is refused", i)
		}
	}
	first.accept()
	first.events(10)
	_ = first.tcp.Close()
	_ = first.conn.SetLinger(0) // reset the connection, as if the node were killed
	_ = first.conn.Close()
	second.accept()
	if next, sent := second.events(1)[0], <-w.cut; next != sent || sent < 10 {
		t.Errorf("%d events were sent on the first connection, and the second begins with number %d", sent, next)
	}
}

func TestAgent_Requests(t *testing.T) {
	n := newNode(t, false)
	run(t, Config{Servers: []Server{n.server()}, Answer: func(target, text string) string {
		if target == "logcollector" {
			return "ok {" + text + "}"
		}
		return ""
	}})
	n.accept()
	n.receive()
	n.receive()
	for _, tt := range []struct{ request, answer string }{
		{"1a2b agent getconfig client", "1a2b err Could not get requested section"},
		{"1 syscheck getconfig syscheck", "1 err No such file or directory"},
		{"2 logcollector getstate", "2 ok {getstate}"},
		{"3 com lock_restart -1", "3 ok "},
	} {
		n.send("#!-req " + tt.request)
		n.expect("#!-req " + tt.answer)
	}
}

// TestAgent_Restarts checks that a restart command causes a shutdown message, a new
// connection and a new "Agent started" event.
func TestAgent_Restarts(t *testing.T) {
	n := newNode(t, false)
	run(t, Config{Servers: []Server{n.server()}})
	n.accept()
	n.expect(started)
	n.receive()
	n.send(`#!-execd {"version":1,"command":"restart-wazuh0","parameters":{}}`)
	n.expect("#!-agent shutdown ")
	n.expect("")
	_ = n.conn.Close()
	n.accept()
	n.expect(started)
}

func TestAgent_IsRefused(t *testing.T) {
	n := newNode(t, false)
	w := newRecordingWatcher()
	run(t, Config{Servers: []Server{n.server()}, Watcher: w})
	conn, err := n.tcp.AcceptTCP()
	if err != nil {
		t.Fatal(err)
	}
	n.conn = conn
	n.receive()
	n.send(`#!-err {"message":"Agent version must be lower or equal to manager version"}`)
	if err := <-w.refused; !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), "must be lower") {
		t.Errorf("got %v", err)
	}
}

func TestOffer_Bounds(t *testing.T) {
	a, err := New(Config{Key: testKey, Servers: []Server{{Address: "127.0.0.1:1"}}, Buffer: 2})
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		name  string
		event []byte
		want  bool
	}{
		{"empty", nil, false},
		{"too long", make([]byte, envelope.MaxMessage+1), false},
		{"first", []byte("1:a:b"), true},
		{"longest", make([]byte, envelope.MaxMessage), true},
		{"buffer full", []byte("1:a:b"), false},
	} {
		if got := a.Offer(tt.event); got != tt.want {
			t.Errorf("%s: %v, want %v", tt.name, got, tt.want)
		}
	}
	if a.Waiting() != 2 {
		t.Errorf("%d events wait, want 2", a.Waiting())
	}
}

func TestNew_Errors(t *testing.T) {
	server := []Server{{Address: "127.0.0.1:1"}}
	for name, c := range map[string]Config{
		"no key":        {Servers: server},
		"no secret":     {Servers: server, Key: agent.Key{Text: "001", Name: "a"}},
		"no server":     {Key: testKey},
		"negative time": {Key: testKey, Servers: server, NotifyTime: -1},
	} {
		if _, err := New(c); !errors.Is(err, ErrConfig) {
			t.Errorf("%s: %v, want ErrConfig", name, err)
		}
	}
}
