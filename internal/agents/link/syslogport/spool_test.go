package syslogport

import (
	"context"
	"crypto/tls"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"testudo/internal/testkit/check"
)

// steppedSpool is an analysis that reports each call, and then waits for the test.
type steppedSpool struct {
	calls   sink
	proceed chan struct{}
}

func (s steppedSpool) step(call string) error {
	s.calls <- call
	<-s.proceed
	return nil
}

func (s steppedSpool) Submit(_ context.Context, event []byte) error { return s.step(string(event)) }
func (s steppedSpool) Pace(context.Context, []byte) error           { return s.step("pace") }
func (steppedSpool) IsOverShare([]byte) bool                        { return false }

func isEmpty(t *testing.T, socket syscall.Conn) bool {
	t.Helper()
	raw, err := socket.SyscallConn()
	check.Must(t, err)
	var size int
	check.Must(t, raw.Control(func(fd uintptr) { size, err = unix.IoctlGetInt(int(fd), unix.TIOCINQ) }), err)
	return size == 0
}

// A message stays in its socket until it is stored. A stream isn't read while it is paced.
func TestMessageStaysInSocket(t *testing.T) {
	server, client := serverTLS(t, "")
	for name, c := range map[string]Config{"tcp": {}, "tls": {TLS: server}, "udp": {UDP: true}} {
		t.Run(name, func(t *testing.T) {
			spool := steppedSpool{make(sink, 100), make(chan struct{})}
			defer close(spool.proceed)
			p, _ := start(t, c, spool)
			conn := dial(t, p, "127.0.0.1")
			if c.TLS != nil {
				secure := tls.Client(conn, client)
				check.Must(t, secure.Handshake())
				conn = secure
				spool.calls.expect(t, "pace") // else the handshake may read the message too
			}
			write(t, conn, "<13>held\n")
			if name == "tcp" {
				spool.calls.expect(t, "pace")
			}
			var socket syscall.Conn = p.udp
			if !c.UDP {
				socket = p.conns.All()[0].tcp
				spool.proceed <- struct{}{}
			}
			spool.calls.expect(t, "2:127.0.0.1:held")
			if isEmpty(t, socket) {
				t.Error("the message was taken before it was stored")
			}
			spool.proceed <- struct{}{}
			check.Eventually(t, "the message is taken", func() bool { return isEmpty(t, socket) })
		})
	}
}
