package socketout

import (
	"io"
	"net"
	"path/filepath"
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
