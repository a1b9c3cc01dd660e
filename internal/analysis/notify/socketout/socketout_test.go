package socketout

import (
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/testkit/shortdir"
)

const record = `{"rule":{"level":3,"id":"1"}}`

func TestDestination(t *testing.T) {
	for _, stream := range []bool{false, true} {
		home := shortdir.New(t)
		d := Destination(config.SocketOutput{Name: "out", Path: "s", Stream: stream}, home)
		send := func() error { return d.Send(t.Context(), []*forward.Alert{{Record: record}}) }
		if send() == nil {
			t.Fatal("an alert counts as sent while nobody listens")
		}
		accept := listen(t, filepath.Join(home, "s"), stream)
		if err := send(); err != nil {
			t.Fatal(err)
		}
		d.Close()
		got := make([]byte, 2*len(record))
		if n, err := io.ReadAtLeast(accept(), got, len(record)); err != nil || string(got[:n]) != record {
			t.Errorf("stream %t: received %q, %v", stream, got[:n], err)
		}
	}
}

func listen(t *testing.T, path string, stream bool) (accept func() io.Reader) {
	keep := func(c io.Closer, err error) {
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
	}
	if !stream {
		conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path})
		keep(conn, err)
		return func() io.Reader { return conn }
	}
	listener, err := net.Listen("unix", path)
	keep(listener, err)
	return func() io.Reader {
		conn, err := listener.Accept()
		keep(conn, err)
		return conn
	}
}

func TestDestination_ShortensAnAlertForADatagram(t *testing.T) {
	home := shortdir.New(t)
	d, accept := Destination(config.SocketOutput{Path: "s"}, home), listen(t, filepath.Join(home, "s"), false)
	defer d.Close()
	buffer, err := os.ReadFile("/proc/sys/net/core/wmem_default")
	size, _ := strconv.Atoi(strings.TrimSpace(string(buffer)))
	if err != nil {
		size = 1 << 20
	}
	a := &forward.Alert{Record: `{"full_log":"` + "\xfc" + strings.Repeat("x", size) + `"}`}
	if err := d.Send(t.Context(), []*forward.Alert{a}); err != nil {
		t.Fatal(err)
	}
	got := make([]byte, size)
	n, err := accept().Read(got)
	if text := string(got[:n]); err != nil || a.CutTo == 0 || !strings.HasPrefix(text, `{"full_log":"\\xfcxx`) || !strings.HasSuffix(text, `x...[cut]","truncated":true}`) {
		t.Errorf("received %d bytes, cut to %d: %v", n, a.CutTo, err)
	}
}
