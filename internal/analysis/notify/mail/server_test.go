package mail

import (
	"crypto/tls"
	"net"
	"net/http/httptest"
	"net/textproto"
	"strings"
	"sync"
	"testing"
)

// server is an SMTP server on the loopback address.
type server struct {
	replies   map[string]string // keyed by SMTP command, or "." for the end of the data; the default reply is success
	offersTLS bool
	breaksTLS bool // answer the handshake with plain text

	address string
	tls     *tls.Config

	mu       sync.Mutex
	commands []string
	messages []string // with "\n" as the line end
}

func (s *server) start(t *testing.T) {
	t.Helper()
	web := httptest.NewTLSServer(nil) // only for its self-signed certificate
	s.tls = &tls.Config{Certificates: web.TLS.Certificates}
	web.Close()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s.address = listener.Addr().String()
	var running sync.WaitGroup
	running.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			s.serve(conn)
		}
	})
	t.Cleanup(func() {
		listener.Close()
		running.Wait()
	})
}

func (s *server) serve(conn net.Conn) {
	defer conn.Close()
	text := textproto.NewConn(conn)
	reply := func(command, standard string) {
		if other, ok := s.replies[command]; ok {
			standard = other
		}
		_ = text.PrintfLine("%s", standard) // ignore the error: the next read fails too
	}
	reply("", "220 test")
	for {
		line, err := text.ReadLine()
		if err != nil || line == "QUIT" {
			return
		}
		s.record(&s.commands, line)
		switch command, _, _ := strings.Cut(line, " "); {
		case command == "EHLO" && s.offersTLS:
			reply(command, "250-test\r\n250 STARTTLS")
		case command == "STARTTLS":
			reply(command, "220 go on")
			if !s.breaksTLS {
				text = textproto.NewConn(tls.Server(conn, s.tls))
			} else {
				_, _ = text.R.ReadByte()
				reply("", "500 this is not TLS")
				return
			}
		case command == "DATA":
			reply(command, "354 go on")
			message, _ := text.ReadDotBytes()
			s.record(&s.messages, string(message))
			reply(".", "250 queued")
		default:
			reply(command, "250 ok")
		}
	}
}

func (s *server) record(list *[]string, text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	*list = append(*list, text)
}

// received returns the commands, separated by "|", and the messages.
func (s *server) received() (commands string, messages []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return strings.Join(s.commands, "|"), s.messages
}
