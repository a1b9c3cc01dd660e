package syslogport

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"time"

	"testudo/internal/installation/certificate"
	"testudo/internal/installation/config"
)

const (
	handshakeTime = 30 * time.Second
	// tlsHello is the first byte of a TLS connection. No syslog message begins with it.
	tlsHello = 0x16
)

// LoadTLS returns the configuration of a TLS port (RFC 5425). If clientCA isn't empty,
// devices must present a client certificate that is either in that file or signed by a
// certificate in it. Relative paths are resolved against home.
func LoadTLS(home, cert, key, clientCA string) (*tls.Config, error) {
	pair, err := certificate.ReadPair(home, cert, key)
	if err != nil {
		return nil, fmt.Errorf("<tls_certificate> and <tls_key>: %w", err)
	}
	// Disable session tickets, because many senders never read. An unread ticket would turn
	// their close into a TCP reset, which discards the last messages.
	c := &tls.Config{Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12, SessionTicketsDisabled: true}
	if clientCA == "" {
		return c, nil
	}
	authorities, err := certificate.ReadChain(home, clientCA)
	if err != nil {
		return nil, fmt.Errorf("<tls_client_ca>: %w", err)
	}
	c.ClientAuth, c.ClientCAs = tls.RequireAndVerifyClientCert, x509.NewCertPool()
	for _, a := range authorities {
		c.ClientCAs.AddCert(a)
	}
	return c, nil
}

// handshake starts TLS on conn, and returns the decrypted stream.
func (p *Port) handshake(conn net.Conn) (io.Reader, error) {
	ctx, cancel := context.WithTimeout(p.life, handshakeTime)
	defer cancel()
	secure := tls.Server(conn, p.access.Load().TLS)
	return secure, secure.HandshakeContext(ctx)
}

// SectionTLS returns the TLS configuration of a syslog port, or nil for a plain port. The
// default certificate is that of the enrolment port.
func SectionTLS(cfg *config.Config, section *config.RemotePort) (secure *tls.Config, err error) {
	if t := section.TLS; t.Enabled {
		secure, err = LoadTLS(cfg.Home, cmp.Or(t.Certificate, cfg.Auth.Certificate), cmp.Or(t.Key, t.Certificate, cfg.Auth.CertificateKey), t.ClientCA)
	}
	return secure, err
}
