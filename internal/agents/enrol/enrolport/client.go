package enrolport

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/certificate"
)

const (
	// DefaultTimeout limits one enrolment. It leaves time for a worker to ask its
	// master, which can take ten seconds.
	DefaultTimeout = 30 * time.Second

	// maxReply limits a server's reply, in bytes. maxTexts limits how many of the
	// server's error messages are kept.
	maxReply = 64 << 10
	maxTexts = 8
)

// ClientConfig specifies the enrolment server and the identity of the agent.
type ClientConfig struct {
	Address string // host or host:port; the default port is enrolment.DefaultPort

	CA          string // path of the CA certificates; the server's certificate must be signed by one and match the host of Address. Empty accepts any server
	Certificate string // path of the client certificate; empty for none
	Key         string // path of the client certificate's private key

	Request  enrolment.Request
	Password agent.Secret // empty for none

	Timeout time.Duration // time limit for the whole enrolment; default DefaultTimeout
}

// RefusedError is returned when the server refuses to issue a key.
type RefusedError struct {
	Texts []string // the server's messages without enrolment.ErrorPrefix; the last is usually "Unable to add agent"
}

// Error returns the messages with control characters escaped, so they are safe to
// print.
func (e *RefusedError) Error() string {
	quoted := make([]string, len(e.Texts))
	for i, text := range e.Texts {
		quoted[i] = strings.Trim(strconv.Quote(text), `"`)
	}
	return "the server refuses: " + strings.Join(quoted, "; ")
}

// Reason returns the first message, which explains the refusal, or "" if there is none.
func (e *RefusedError) Reason() string {
	if len(e.Texts) == 0 {
		return ""
	}
	return e.Texts[0]
}

// ErrNoAnswer is returned, wrapped, when the server closes the connection without
// sending a key or an error message.
var ErrNoAnswer = errors.New("the server closed the connection without an answer")

// Client enrols agents. It is safe for concurrent use.
type Client struct {
	cfg  ClientConfig
	host string
	port string
	tls  *tls.Config
}

// NewClient returns a client and loads the certificate files named in cfg. It ignores
// cfg.Request and cfg.Password; pass them to Client.Enrol.
func NewClient(cfg ClientConfig) (*Client, error) {
	cfg.Timeout = orTime(cfg.Timeout, DefaultTimeout)
	c := &Client{cfg: cfg}
	if c.host, c.port = splitAddress(cfg.Address); c.host == "" {
		return nil, fmt.Errorf("enrol: %q is not a server address", cfg.Address)
	}
	c.tls = &tls.Config{
		ServerName: c.host,
		MinVersion: tls.VersionTLS12,
		// Offer the same curves as Wazuh agents, so that the server sees a realistic
		// handshake.
		CurvePreferences: []tls.CurveID{tls.X25519, tls.CurveP256, tls.CurveP384},
		// Send the request as one TLS record, because Wazuh servers read only the first
		// record.
		DynamicRecordSizingDisabled: true,
		// Skip Go's own check, which rejects certificates without subject alternative
		// names. If a CA is configured, our function verify checks the certificate
		// instead. Without a CA any server is accepted, as Wazuh agents do.
		InsecureSkipVerify: true, //nolint:gosec // see above
	}
	if cfg.CA != "" {
		authorities, err := certificate.ReadChain("", cfg.CA)
		if err != nil {
			return nil, fmt.Errorf("enrol: CA certificate for the server: %w", err)
		}
		roots := pool(authorities)
		c.tls.VerifyConnection = func(s tls.ConnectionState) error { return verify(s, roots, c.host) }
	}
	if cfg.Certificate != "" {
		pair, err := certificate.ReadPair("", cfg.Certificate, cfg.Key)
		if err != nil {
			return nil, fmt.Errorf("enrol: %w", err)
		}
		c.tls.Certificates = []tls.Certificate{pair}
	}
	return c, nil
}

// splitAddress parses host:port, a host alone, or an IPv6 address with or without
// brackets. The default port is enrolment.DefaultPort.
func splitAddress(text string) (host, port string) {
	if host, port, err := net.SplitHostPort(text); err == nil && port != "" {
		return host, port
	}
	return strings.Trim(strings.TrimSuffix(text, "]:"), "[]"), strconv.Itoa(enrolment.DefaultPort)
}

// verify checks that the server's certificate chains to roots and is valid for host.
func verify(s tls.ConnectionState, roots *x509.CertPool, host string) error {
	intermediates := x509.NewCertPool()
	for _, c := range s.PeerCertificates[1:] {
		intermediates.AddCert(c)
	}
	if _, err := s.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: intermediates}); err != nil {
		return err
	}
	if err := checkName(s.PeerCertificates[0], host); err != nil {
		return fmt.Errorf("%w: for %s, not for %s", err, namesOf(s.PeerCertificates[0]), host)
	}
	return nil
}

// namesOf returns the host names and addresses in a certificate, quoted for an error
// message.
func namesOf(c *x509.Certificate) string {
	names := slices.Clone(c.DNSNames)
	for _, address := range c.IPAddresses {
		names = append(names, address.String())
	}
	if len(names) == 0 {
		names = append(names, c.Subject.CommonName)
	}
	return fmt.Sprintf("%.200q", strings.Join(names, ", "))
}

// Enrol requests a key from the server in cfg. A refusal is a *RefusedError.
func Enrol(ctx context.Context, cfg ClientConfig) (agent.Key, error) {
	c, err := NewClient(cfg)
	if err != nil {
		return agent.Key{}, err
	}
	return c.Enrol(ctx, cfg.Request, cfg.Password)
}

// Enrol requests a key for one agent over a new connection. A refusal is a
// *RefusedError.
func (c *Client) Enrol(ctx context.Context, r enrolment.Request, password agent.Secret) (agent.Key, error) {
	if err := r.Check(); err != nil {
		return agent.Key{}, fmt.Errorf("enrol: %w", err)
	}
	answer, err := c.Exchange(ctx, r.Line(password))
	if err != nil {
		return agent.Key{}, err
	}
	key, err := enrolment.ParseAccepted(answer)
	if err != nil {
		return agent.Key{}, fmt.Errorf("enrol at %s: %w", c.cfg.Address, err)
	}
	return key, nil
}

// Exchange sends a request line without checking it and returns the raw reply that
// contains the key. A refusal is a *RefusedError.
func (c *Client) Exchange(ctx context.Context, line []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, c.cfg.Timeout)
	defer cancel()
	var d net.Dialer
	nc, err := d.DialContext(ctx, "tcp", net.JoinHostPort(c.host, c.port))
	if err != nil {
		return nil, fmt.Errorf("enrol at %s: %w", c.cfg.Address, err)
	}
	defer nc.Close()
	unhook := context.AfterFunc(ctx, func() { nc.Close() })
	defer unhook()
	answer, err := exchange(tls.Client(nc, c.tls), line)
	if err != nil {
		if ctx.Err() != nil {
			err = fmt.Errorf("no answer in time: %w", context.Cause(ctx))
		}
		return nil, fmt.Errorf("enrol at %s: %w", c.cfg.Address, err)
	}
	return answer, nil
}

func exchange(secured *tls.Conn, line []byte) ([]byte, error) {
	if err := secured.Handshake(); err != nil {
		return nil, fmt.Errorf("TLS: %w", err)
	}
	if _, err := secured.Write(line); err != nil {
		return nil, fmt.Errorf("send the request: %w", err)
	}
	return readReply(secured)
}

// readReply reads until it has a complete key or the connection closes. Each TLS record
// holds one message.
func readReply(r io.Reader) ([]byte, error) {
	refused := &RefusedError{}
	var accepted []byte // the part of a successful reply read so far
	record := make([]byte, 16<<10)
	for total := 0; total < maxReply; {
		n, err := r.Read(record)
		total += n
		text := record[:n]
		switch {
		case len(accepted) > 0 || bytes.HasPrefix(text, []byte(enrolment.AcceptedPrefix)):
			accepted = append(accepted, text...)
			if bytes.IndexByte(accepted[len(enrolment.AcceptedPrefix):], '\'') >= 0 {
				return accepted, nil
			}
		case bytes.HasPrefix(text, []byte(enrolment.ErrorPrefix)) && len(refused.Texts) < maxTexts:
			refused.Texts = append(refused.Texts, enrolment.SplitRefusal(string(text[len(enrolment.ErrorPrefix):]))...)
		}
		switch {
		case err == nil:
		case len(refused.Texts) > 0:
			return nil, refused
		case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
			return nil, ErrNoAnswer
		default:
			return nil, fmt.Errorf("wait for the answer: %w", err)
		}
	}
	return nil, errors.New("the server's reply is too long")
}
