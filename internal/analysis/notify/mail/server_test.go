package mail

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"net/textproto"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/testkit/check"
)

// server is an SMTP server on the loopback address.
type server struct {
	replies     map[string]string // keyed by SMTP command, or "." for the end of the data; the default reply is success
	offersTLS   bool
	breaksTLS   bool // answer the handshake with plain text
	implicitTLS bool
	extensions  []string // further lines of the reply to EHLO
	maxBytes    int      // refuse larger messages, without announcing that

	address string
	tls     *tls.Config
	caFile  string

	mu       sync.Mutex
	commands []string
	messages []string // with "\n" as the line end
}

// writeCertificate writes a self-signed cert.pem for 127.0.0.1, and its key.pem.
func writeCertificate(t *testing.T, dir string) tls.Certificate {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	check.Must(t, err)
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "test"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour),
	}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	check.Must(t, err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	check.Must(t, err, os.WriteFile(dir+"/cert.pem", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}), 0o600),
		os.WriteFile(dir+"/key.pem", pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}), 0o600))
	return tls.Certificate{Certificate: [][]byte{certificate}, PrivateKey: key}
}

func (s *server) start(t *testing.T) {
	t.Helper()
	dir := t.TempDir()
	s.tls, s.caFile = &tls.Config{Certificates: []tls.Certificate{writeCertificate(t, dir)}}, dir+"/cert.pem"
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
	if s.implicitTLS {
		conn = tls.Server(conn, s.tls)
	}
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
		case command == "EHLO":
			lines := append([]string{"250-test"}, s.extensions...)
			if s.offersTLS {
				lines = append(lines, "STARTTLS")
			}
			reply(command, strings.Join(lines, "\r\n250-")+"\r\n250 HELP")
		case line == "AUTH LOGIN":
			for range 2 {
				reply("334", "334 ")
				line, _ = text.ReadLine()
				s.record(&s.commands, line)
			}
			fallthrough
		case command == "AUTH":
			reply(command, "235 welcome")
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
			if s.maxBytes > 0 && len(message) > s.maxBytes {
				reply("552", "552 too large")
				continue
			}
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
