package unixsock_test

import (
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"testing"

	"testudo/internal/platform/unixsock"
	"testudo/internal/testkit/shortdir"
)

func TestAsk_OneRequestPerConnection(t *testing.T) {
	path := filepath.Join(shortdir.New(t), "s")
	ln, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			conn, err := ln.Accept()
			if err != nil {
				return
			}
			_, _ = io.Copy(conn, conn) // ends when the client hangs up
			conn.Close()
		}
	}()
	defer func() { ln.Close(); <-done }()
	if reply, err := unixsock.Ask(t.Context(), path, unixsock.Limits{}, []byte("ping")); err != nil || string(reply) != "ping" {
		t.Errorf("Ask = %q, %v", reply, err)
	}
	_, err = unixsock.Ask(t.Context(), path, unixsock.Limits{Message: 3}, []byte("ping"))
	if !errors.Is(err, unixsock.ErrTooLong) || unixsock.IsDialError(err) {
		t.Errorf("reply over the limit: %v", err)
	}
	if peer, err := unixsock.PeerAt(t.Context(), path); err != nil || int(peer.PID) != os.Getpid() {
		t.Errorf("PeerAt = %+v, %v", peer, err)
	}
	if err := unixsock.Probe(t.Context(), path); err != nil {
		t.Errorf("Probe: %v", err)
	}
}

func TestAsk_NoServer(t *testing.T) {
	file := filepath.Join(shortdir.New(t), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{file, file + "-missing", file + "/below"} {
		_, askErr := unixsock.Ask(t.Context(), path, unixsock.Limits{}, []byte("ping"))
		_, peerErr := unixsock.PeerAt(t.Context(), path)
		for _, err := range []error{askErr, peerErr, unixsock.Probe(t.Context(), path)} {
			if !unixsock.IsDialError(err) || !unixsock.IsUnserved(err) {
				t.Errorf("%s: got %v", path, err)
			}
		}
	}
}
