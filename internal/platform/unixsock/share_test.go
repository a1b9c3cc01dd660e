package unixsock

import (
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/platform/descriptors"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/shortdir"
)

func TestServer_NamesWhatItRefuses(t *testing.T) {
	path := filepath.Join(shortdir.New(t), "s")
	file, err := os.Create(path + ".log")
	check.Must(t, err)
	defer file.Close()
	log := slog.New(slog.NewTextHandler(file, nil))
	ln, err := Listen(path, 0o660)
	check.Must(t, err)
	limits := Limits{Message: 16, Descriptors: descriptors.New(8, nil, log)} // this budget allows two connections
	server := serve(t, path, ln, NewServer(LengthPrefix(), limits, log), echo)
	conns := make([]net.Conn, 3)
	for i := range conns {
		conns[i], err = net.Dial("unix", path)
		check.Must(t, err)
		defer conns[i].Close()
	}
	_, _ = io.ReadAll(conns[2]) // ends when the server closes the connection
	_, err = conns[0].Write([]byte("\xff\x00\x00\x00"))
	check.Must(t, err)
	_, _ = io.ReadAll(conns[0])
	check.Must(t, server.stop())
	text, err := os.ReadFile(file.Name())
	check.Must(t, err)
	for _, want := range []string{"Too few file descriptors", ` at s" reason="local message too long"`} {
		if !strings.Contains(string(text), want) {
			t.Errorf("the log lacks %s:\n%s", want, text)
		}
	}
}
