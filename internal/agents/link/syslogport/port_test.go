package syslogport

import (
	"context"
	"encoding/base64"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"testudo/internal/installation/eventloss"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/recording"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const testTimeout = 20 * time.Second

type sink chan string

func (s sink) Submit(ctx context.Context, message []byte) error {
	select {
	case s <- string(message):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (s sink) expect(t *testing.T, want string) {
	t.Helper()
	select {
	case got := <-s:
		if got != want {
			t.Errorf("event %q, want %q", got, want)
		}
	case <-time.After(testTimeout):
		t.Fatalf("no event, want %q", want)
	}
}

func start(t *testing.T, c Config, events Events) (p *Port, stop func()) {
	t.Helper()
	c.Address = "127.0.0.1:0"
	c.Allowed = append(c.Allowed, netip.MustParsePrefix("127.0.0.0/8"))
	c.Denied = []netip.Prefix{netip.MustParsePrefix("127.0.0.9/32")}
	p, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- p.Run(ctx, events) }()
	stop = sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(stop)
	return p, stop
}

func lost(p *Port) uint64 {
	s := p.Statistics()
	n, _ := s.Totals()
	return n
}

func dial(t *testing.T, p *Port, from string) net.Conn {
	t.Helper()
	d := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
	if p.c.UDP {
		d.LocalAddr = &net.UDPAddr{IP: net.ParseIP(from)}
	}
	conn, err := d.Dial(p.Addr().Network(), p.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn
}

func write(t *testing.T, conn net.Conn, text string) {
	t.Helper()
	if _, err := io.WriteString(conn, text); err != nil {
		t.Fatal(err)
	}
}

// TestRecording replays recorded syslog input and compares the events with Wazuh's.
func TestRecording(t *testing.T) {
	type step struct {
		What, Text, Datagram string
		Base64               string `json:"datagram_base64"`
	}
	events := make(sink, 100)
	udp, _ := start(t, Config{UDP: true}, events)
	tcp, _ := start(t, Config{}, events)
	byUDP, byTCP := dial(t, udp, "127.0.0.1"), dial(t, tcp, "127.0.0.1")
	for _, s := range recording.Lines[step](t, "golden/agent/syslog.manager.jsonl")[1:] {
		if s.Base64 != "" {
			b, err := base64.StdEncoding.DecodeString(s.Base64)
			if err != nil {
				t.Fatal(err)
			}
			s.Datagram = string(b)
		}
		switch s.What {
		case "UDP datagram":
			if s.Text == "café" { // the original input was encoded in Latin-1
				s.Text = "caf\xe9"
			}
			write(t, byUDP, s.Text)
		case "UDP datagram from a denied address":
			write(t, dial(t, udp, "127.0.0.9"), s.Text)
		case "TCP piece":
			write(t, byTCP, s.Text)
		case "TCP closed":
			byTCP.Close()
			events.expect(t, "2:127.0.0.1:last without newline") // we deliver the unterminated last line, which Wazuh drops
		case "TCP from a denied address":
			if b, err := io.ReadAll(dial(t, tcp, "127.0.0.9")); len(b) > 0 || err != nil && !strings.Contains(err.Error(), "reset") {
				t.Errorf("a denied address got %q, %v", b, err)
			}
		}
		if want := strings.TrimSuffix(s.Datagram, "\x00"); want == "2:127.0.0.1:a" {
			events.expect(t, want+" b") // we keep all of "a\x00b", which Wazuh cuts at the NUL
		} else if want != "" {
			events.expect(t, want)
		}
	}
	write(t, byUDP, "end")
	events.expect(t, "2:127.0.0.1:end") // proves that no unexpected event came first
}

func TestLines_Bounds(t *testing.T) {
	events := make(sink, 10)
	p, _ := start(t, Config{Connections: 1}, events)
	conn := dial(t, p, "127.0.0.1")
	write(t, conn, strings.Repeat("x", 3*maxLine)+"\nshort\n")
	events.expect(t, "2:127.0.0.1:"+strings.Repeat("x", maxLine))
	events.expect(t, "2:127.0.0.1:short")
	if lost(p) != 1 {
		t.Errorf("%d lost", lost(p))
	}
	second := dial(t, p, "127.0.0.1")
	if b, err := io.ReadAll(second); len(b) > 0 || err != nil {
		t.Errorf("a connection over the limit got %q, %v", b, err)
	}
}

func TestEnter_SilentConnectionMakesRoom(t *testing.T) {
	events := make(sink, 10)
	p, _ := start(t, Config{Connections: 1}, events)
	silent := dial(t, p, "127.0.0.1")
	write(t, dial(t, p, "127.0.0.1"), "line\n")
	events.expect(t, "2:127.0.0.1:line")
	if b, err := io.ReadAll(silent); len(b) > 0 || err != nil {
		t.Errorf("the silent connection got %q, %v", b, err)
	}
}

// TestRun_HandsOver checks that received messages are still delivered if the port stops
// while they are waiting for the analysis engine.
func TestRun_HandsOver(t *testing.T) {
	for _, udp := range []bool{false, true} {
		events := make(sink)
		p, stop := start(t, Config{UDP: udp}, events)
		conn := dial(t, p, "127.0.0.1")
		for _, text := range []string{"1\n", "2\n", "3\n"} {
			write(t, conn, text)
		}
		events.expect(t, "2:127.0.0.1:1")
		go stop()
		events.expect(t, "2:127.0.0.1:2")
		events.expect(t, "2:127.0.0.1:3")
		stop()
		if lost(p) != 0 {
			t.Errorf("%d lost", lost(p))
		}
	}
}

// blockedSink is an Events that never accepts a message. It signals on the channel when
// Submit is called.
type blockedSink chan struct{}

func (s blockedSink) Submit(ctx context.Context, _ []byte) error {
	select {
	case s <- struct{}{}:
	default:
	}
	<-ctx.Done()
	return ctx.Err()
}

// TestRun_CountsUnread checks that lines still in the socket at shutdown are counted as
// lost.
func TestRun_CountsUnread(t *testing.T) {
	events := make(blockedSink, 1)
	record := eventloss.Open(t.TempDir(), check.NewLog().Logger)
	p, stop := start(t, Config{StopTimeout: 2 * drainTime, Losses: record}, events)
	conn := dial(t, p, "127.0.0.1")
	write(t, conn, "first\n")
	select {
	case <-events:
	case <-time.After(testTimeout):
		t.Fatal("no event")
	}
	write(t, conn, strings.Repeat("text\n", 1000))
	stop()
	if lost(p) != 1001 {
		t.Errorf("%d lost, want 1001", lost(p))
	}
	if record.Latest().Until == 0 {
		t.Error("the loss leaves no gap")
	}
}

// fullSpool keeps all senders waiting until the port stops, and counts the events.
type fullSpool struct{ stored atomic.Int64 }

func (s *fullSpool) Submit(context.Context, []byte) error { s.stored.Add(1); return nil }
func (*fullSpool) IsOverShare([]byte) bool                { return false }

func (*fullSpool) Pace(ctx context.Context, _ []byte) error {
	<-ctx.Done()
	return ctx.Err()
}

// A stopping port also takes the lines that a waiting device has in its own socket.
func TestRun_TakesTheBacklogOfADevice(t *testing.T) {
	spool := new(fullSpool)
	record := eventloss.Open(t.TempDir(), check.NewLog().Logger)
	p, stop := start(t, Config{Losses: record}, spool)
	conn := dial(t, p, "127.0.0.1")
	line := strings.Repeat("x", 1023) + "\n"
	check.Must(t, conn.SetWriteDeadline(time.Now().Add(300*time.Millisecond)))
	text := []byte(strings.Repeat(line, 32<<10))
	sent, _ := conn.Write(text) // until both sockets are full
	check.Must(t, conn.SetWriteDeadline(time.Time{}))
	rest := (len(line) - sent%len(line)) % len(line)
	var writing sync.WaitGroup
	writing.Go(func() { _, _ = conn.Write(text[sent : sent+rest]) })
	stop()
	writing.Wait()
	if got, want := spool.stored.Load(), int64((sent+rest)/len(line)); got != want || record.Latest().Until != 0 {
		t.Errorf("%d of %d lines are stored, and the loss is %v", got, want, record.Latest())
	}
}

func TestSource(t *testing.T) {
	for from, want := range map[string]string{"[fe80::1%eth0]:514": "fe80::1", "[::ffff:192.0.2.1]:514": "192.0.2.1", "192.0.2.1:514": "192.0.2.1"} {
		if got := source(netip.MustParseAddrPort(from)); got.String() != want {
			t.Errorf("%s is %s, want %s", from, got, want)
		}
	}
}

func TestNew_NobodyAllowed(t *testing.T) {
	if _, err := New(Config{Log: slog.New(slog.DiscardHandler)}); !errors.Is(err, ErrNobodyAllowed) {
		t.Error(err)
	}
}

func TestAppendEvent(t *testing.T) {
	for _, test := range []struct{ from, message, want string }{
		{"::1", "<1>x", "2:|:|:1:x"},
		{"2001:db8::", "x\r\n\x00\x00", "2:2001|:db8|:|::x"},
		{"192.0.2.1", "\x00<1>a\x00\x00b\x00\n", "2:192.0.2.1:a  b"},
		{"192.0.2.1", "<log>x</log>", "2:192.0.2.1:<log>x</log>"},
	} {
		from := netip.MustParseAddr(test.from)
		got := appendEvent(appendOrigin(nil, from), []byte(test.message))
		if string(got) != test.want || senderOf(got) != from {
			t.Errorf("%q: got %q from %s", test.message, got, senderOf(got))
		}
	}
}
