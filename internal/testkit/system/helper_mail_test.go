package system

import (
	"bufio"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"

	"testudo/internal/testkit/check"
)

// mailServer accepts all mail, and records its recipients and texts.
type mailServer struct {
	net.Listener
	recipients sync.Map
	texts      check.Log
}

// unanswered is a text whose mail a mailServer records but never acknowledges.
const unanswered = "delivered-event 1."

func startMailServer(t *testing.T) *mailServer {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check.Must(t, err)
	s := &mailServer{Listener: listener}
	var tasks sync.WaitGroup
	tasks.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			tasks.Go(func() { s.serve(conn) })
		}
	})
	t.Cleanup(func() {
		listener.Close()
		tasks.Wait()
	})
	return s
}

func (s *mailServer) serve(conn net.Conn) {
	defer conn.Close()
	fmt.Fprint(conn, "220 ready\r\n")
	for lines := bufio.NewScanner(conn); lines.Scan(); {
		if address, ok := strings.CutPrefix(lines.Text(), "RCPT TO:"); ok {
			s.recipients.Store(strings.Trim(address, "<>"), true)
		}
		var text strings.Builder
		if lines.Text() == "DATA" {
			fmt.Fprint(conn, "354 go on\r\n")
			for lines.Scan() && lines.Text() != "." {
				fmt.Fprintln(&text, lines.Text())
			}
			fmt.Fprint(&s.texts, text.String())
		}
		if !strings.Contains(text.String(), unanswered) {
			fmt.Fprint(conn, "250 ok\r\n")
		}
	}
}
