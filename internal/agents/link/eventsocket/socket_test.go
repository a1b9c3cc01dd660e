package eventsocket

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"testudo/internal/testkit/shortdir"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func serve(t *testing.T, path string) *net.UnixConn {
	t.Helper()
	_ = os.Remove(path) // remove any socket file that a previous engine left
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn
}

func expect(t *testing.T, engine *net.UnixConn, want string) {
	t.Helper()
	if err := engine.SetReadDeadline(time.Now().Add(20 * time.Second)); err != nil {
		t.Fatal(err)
	}
	b := make([]byte, 2*maxText)
	n, err := engine.Read(b)
	if err != nil || string(b[:n]) != want {
		t.Fatalf("got %.100q, %v, want %.100q", b[:n], err, want)
	}
}

// logBuffer collects log output from several goroutines.
type logBuffer struct {
	mu   sync.Mutex
	text strings.Builder
	then func() // called after each line; may be nil
}

func (l *logBuffer) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.then != nil {
		defer l.then()
	}
	return l.text.Write(b)
}

func TestSubmit_WaitsForTheEngine(t *testing.T) {
	path := filepath.Join(shortdir.New(t), "queue")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	text := logBuffer{then: cancel} // cancel Submit as soon as the outage is logged
	s := New(path, slog.New(slog.NewTextHandler(&text, nil)), nil)
	defer s.Close()
	if err := s.Submit(ctx, []byte("lost")); !errors.Is(err, context.Canceled) {
		t.Fatalf("without an engine: %v", err)
	}
	sent := make(chan error)
	go func() { sent <- s.Submit(t.Context(), []byte("1:a:b")) }()
	engine := serve(t, path)
	expect(t, engine, "1:a:b\x00")
	if err := <-sent; err != nil {
		t.Fatal(err)
	}

	// Restart the engine.
	engine.Close()
	go func() { sent <- s.Submit(t.Context(), []byte("1:a:c")) }()
	engine = serve(t, path)
	expect(t, engine, "1:a:c\x00")
	if err := <-sent; err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"(1210): Queue '" + path + "' not accessible: 'no such file or directory'", "Successfully reconnected to '" + path + "'"} {
		if !strings.Contains(text.text.String(), want) {
			t.Errorf("the log lacks %q:\n%s", want, text.text.String())
		}
	}
}

// TestSubmit_EngineIsBehind fills the socket and checks that Submit blocks without
// losing or repeating events.
func TestSubmit_EngineIsBehind(t *testing.T) {
	path := filepath.Join(shortdir.New(t), "queue")
	engine := serve(t, path)
	s := New(path, slog.New(slog.DiscardHandler), nil)
	defer s.Close()
	sent := 0
	for {
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		err := s.Submit(ctx, fmt.Append(nil, sent))
		cancel()
		if errors.Is(err, context.DeadlineExceeded) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		sent++
	}
	const more = 2000
	ended := make(chan error)
	go func() {
		for i := range more {
			if err := s.Submit(t.Context(), fmt.Append(nil, sent+i)); err != nil {
				ended <- err
				return
			}
		}
		ended <- nil
	}()
	for i := range sent + more {
		expect(t, engine, fmt.Sprint(i)+"\x00")
	}
	if err := <-ended; err != nil {
		t.Fatal(err)
	}
}

func TestSubmit_LongEvent(t *testing.T) {
	path := filepath.Join(shortdir.New(t), "queue")
	engine := serve(t, path)
	var log strings.Builder
	s := New(path, slog.New(slog.NewTextHandler(&log, nil)), nil)
	defer s.Close()
	event := "1:[001] (a) any->/log:" + strings.Repeat("x", maxText)
	if err := s.Submit(t.Context(), []byte(event)); err != nil {
		t.Fatal(err)
	}
	expect(t, engine, event[:maxText]+"\x00")
	if want := `sender="[001] (a) any" reason="event too long"`; !strings.Contains(log.String(), want) {
		t.Errorf("the log lacks %s: %s", want, &log)
	}
}

func BenchmarkSubmit(b *testing.B) {
	path := filepath.Join(shortdir.New(b), "queue")
	engine, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		b.Fatal(err)
	}
	s := New(path, slog.New(slog.DiscardHandler), nil)
	var reading sync.WaitGroup
	reading.Go(func() {
		buffer := make([]byte, 1000)
		for {
			if _, err := engine.Read(buffer); err != nil {
				return
			}
		}
	})
	event := []byte("1:[001] (web-01) any->/var/log/syslog:Oct  1 12:00:00 web-01 sshd[99]: Connection closed")
	b.ReportAllocs()
	for b.Loop() {
		if err := s.Submit(b.Context(), event); err != nil {
			b.Fatal(err)
		}
	}
	s.Close()
	engine.Close()
	reading.Wait()
}

func TestSubmit_KeepsTheOrderOfEachSender(t *testing.T) {
	path := filepath.Join(shortdir.New(t), "queue")
	engine := serve(t, path)
	s := New(path, slog.New(slog.DiscardHandler), nil)
	t.Cleanup(func() { s.Close() })
	const senders, each = 8, 250
	for sender := range byte(senders) {
		go func() {
			for i := range byte(each) {
				_ = s.Submit(t.Context(), []byte{sender, i}) // ignore the error: the loop below notices a missing event
			}
		}()
	}
	if err := engine.SetReadDeadline(time.Now().Add(20 * time.Second)); err != nil {
		t.Fatal(err)
	}
	var next [senders]byte
	event := make([]byte, 3)
	for range senders * each {
		if _, err := engine.Read(event); err != nil || event[1] != next[event[0]] {
			t.Fatalf("got %d, %v; the next events are %d", event, err, next)
		}
		next[event[0]]++
	}
}
