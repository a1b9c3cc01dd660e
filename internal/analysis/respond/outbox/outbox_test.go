package outbox

import (
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"testudo/internal/analysis/module"
	"testudo/internal/testkit/shortdir"
)

func newOutbox(t *testing.T) *Outbox {
	t.Helper()
	o := New(shortdir.New(t), slog.New(slog.DiscardHandler))
	t.Cleanup(o.Close)
	for _, target := range o.targets {
		if err := os.MkdirAll(filepath.Dir(target.socket.Path), 0o750); err != nil {
			t.Fatal(err)
		}
	}
	return o
}

func listen(t *testing.T, o *Outbox, socket module.Socket) *net.UnixConn {
	t.Helper()
	path := o.targets[socket].socket.Path
	_ = os.Remove(path) // left by an earlier receiver
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn
}

func receive(t *testing.T, conn net.Conn) string {
	t.Helper()
	b := make([]byte, 100)
	_ = conn.SetReadDeadline(time.Now().Add(time.Minute))
	n, err := conn.Read(b)
	if err != nil {
		t.Fatal(err)
	}
	return string(b[:n])
}

func TestSend_ReceiverStartsLateAndRestarts(t *testing.T) {
	o := newOutbox(t)
	o.Send(module.AgentQueue, "too early")
	for _, message := range []string{"first", "after a restart"} {
		receiver := listen(t, o, module.AgentQueue)
		o.Send(module.AgentQueue, message)
		if got := receive(t, receiver); got != message+"\x00" {
			t.Errorf("got %q, want %q and a zero byte", got, message)
		}
		receiver.Close()
	}
	if got := o.Lost()[string(module.AgentQueue)]; got != 1 {
		t.Errorf("lost %d messages, want 1", got)
	}
}

func TestSend_Stream(t *testing.T) {
	o := newOutbox(t)
	l, err := net.Listen("unix", o.targets[module.UpgradeSocket].socket.Path)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	o.Send(module.UpgradeSocket, "{}")
	conn, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if got, err := io.ReadAll(conn); string(got) != "\x02\x00\x00\x00{}" {
		t.Errorf("got %q, %v", got, err)
	}
}

// If a receiver stops reading, only the first failing Send waits for the full timeout.
func TestSend_ReceiverHangs(t *testing.T) {
	o := newOutbox(t)
	target, receiver := o.targets[module.ExecQueue], listen(t, o, module.ExecQueue)
	target.timeout = 200 * time.Millisecond
	sent := 0
	for ; len(o.Lost()) == 0; sent++ {
		o.Send(module.ExecQueue, "x")
	}
	target.timeout = time.Hour
	o.Send(module.ExecQueue, "x")
	for range sent + 1 - int(o.Lost()[string(module.ExecQueue)]) {
		receive(t, receiver)
	}
	for target.stuck {
		o.Send(module.ExecQueue, "later")
	}
	if got := receive(t, receiver); got != "later\x00" {
		t.Errorf("got %q", got)
	}
}
