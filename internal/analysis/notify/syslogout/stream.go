package syslogout

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"syscall"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/platform/certdate"
	"testudo/internal/platform/rawsock"
)

const (
	dialTime   = 15 * time.Second // for the connection and the TLS handshake
	ackTimeout = time.Minute      // how long the server may take no data

	// refusalTime is how long a new connection must last before its first messages, and
	// again after them. A server refuses a certificate only after the handshake, and a load
	// balancer finds no server only after it has accepted; both may read and discard data.
	refusalTime = 200 * time.Millisecond

	// Acknowledged messages are kept within both limits. The size exceeds the largest
	// receive buffer that Linux gives a socket by default.
	keepTime  = 30 * time.Second
	keepBytes = 8 << 20
)

// stream sends messages to one server over TCP or TLS.
//
// Syslog has no acknowledgements, so stream relies on those of TCP. They only show that a
// message is in the server's receive buffer. But a server that ends with unread data resets
// the connection, where otherwise it closes it in order. stream therefore keeps the latest
// messages, and repeats them unless the connection has ended in order.
type stream struct {
	c                       *config.SyslogOutput
	address                 string
	ackTimeout, refusalTime time.Duration

	link *link // nil before the first message and after an error
	kept []batch
}

// batch is the messages of one write.
type batch struct {
	messages []byte
	sent     time.Time
}

// write returns when the server's host has acknowledged the messages.
func (s *stream) write(ctx context.Context, messages []byte) (err error) {
	s.review()
	text := messages
	if s.link == nil {
		if s.link, err = s.dial(ctx); err != nil {
			return err
		}
		text = nil
		for _, b := range s.kept {
			text = append(text, b.messages...)
		}
		text = append(text, messages...)
	}
	if err := s.link.write(ctx, text); err != nil {
		s.close()
		return explain(err)
	}
	if len(messages) > 0 {
		s.kept = append(s.kept, batch{messages, time.Now()})
	}
	return nil
}

// unconfirmed reports whether messages wait to be repeated over a new connection.
func (s *stream) unconfirmed() bool {
	s.review()
	return s.link == nil && len(s.kept) > 0
}

// review notices that the server has ended the connection. While it hasn't, review forgets
// old messages.
func (s *stream) review() {
	if s.link == nil {
		return
	}
	select {
	case <-s.link.ended:
		s.close()
	default:
		for i, size := len(s.kept)-1, 0; i >= 0; i-- {
			if size += len(s.kept[i].messages); size > keepBytes || time.Since(s.kept[i].sent) > keepTime {
				s.kept = slices.Delete(s.kept, 0, i+1)
				break
			}
		}
	}
}

func (s *stream) close() {
	if s.link != nil && s.link.close() {
		s.kept = nil
	}
	s.link = nil
}

// explain adds the likely cause to the error of a connection.
func explain(err error) error {
	if errors.Is(err, syscall.ETIMEDOUT) {
		return fmt.Errorf("the server doesn't read, or can't be reached: %w", err)
	}
	return fmt.Errorf("the server ended the connection; if that repeats, check <protocol>, <framing>, <max_size> and the certificates, and see the server's log: %w", err)
}

// dial reads the certificates each time, so that renewed ones need no restart.
func (s *stream) dial(ctx context.Context) (*link, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTime)
	defer cancel()
	settings, err := s.c.TLS.Config()
	if err != nil {
		return nil, err
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", s.address)
	if err != nil {
		return nil, err
	}
	l := &link{conn: conn, tcp: conn.(*net.TCPConn), probation: s.refusalTime, ended: make(chan struct{})}
	if err = rawsock.SetAckTimeout(l.tcp, s.ackTimeout); err == nil && s.c.Protocol == "tls" {
		settings.ServerName = s.c.Server
		client := tls.Client(conn, settings)
		l.conn = client
		err = client.HandshakeContext(ctx)
		if err != nil {
			remedy := "check that the server has TLS on this <port>, usually 6514; for a plain port, set <protocol> to tcp"
			if certdate.IsAtFault(err) {
				remedy = certdate.Advice
			} else if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
				remedy = "use the certificate's name in <server>, and name its CA in <ca_file>"
			}
			err = fmt.Errorf("TLS handshake: %w; %s", err, remedy)
		}
	}
	if err != nil {
		_ = conn.Close() // nothing was sent
		return nil, err
	}
	go l.watch()
	return l, nil
}
