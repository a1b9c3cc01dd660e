package enrolport

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"strconv"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/refusals"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/handover"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/realip"
	"testudo/internal/platform/status"
)

// Registrar decides who gets a key.
type Registrar interface {
	// Register registers an agent; from is the IP address of its connection. The error
	// is an *enrolment.Refusal, which is sent to the agent, or an internal error, which
	// is only logged. Register is called concurrently.
	Register(ctx context.Context, r enrolment.Request, from string) (Registration, error)
}

// Registration is a registered agent whose key hasn't been sent yet. The server calls
// either Delivered or Lost, once. It calls neither if it can't determine whether the
// key arrived.
type Registration interface {
	Answer() []byte           // returns the reply for the agent, built by enrolment.Accepted
	Delivered()               // the agent has received its key
	Lost(ctx context.Context) // sending failed, so the agent can't have received its key
}

// Defaults for the fields of Config.
const (
	DefaultReadTime      = time.Second
	DefaultHandshakeTime = 10 * time.Second
	DefaultConnections   = 16384
	DefaultRate          = 1000 // connections per second
	DefaultBurst         = 4000

	defaultGrace = 5 * time.Second
)

// Config configures a Server.
type Config struct {
	Addresses []string // IP addresses to listen on; all interfaces if empty
	Port      int      // used for every address; 0 picks a free port
	IPv6      bool     // if Addresses is empty, listen on IPv6 as well as IPv4

	Home        string // base directory for the relative paths below
	Certificate string // path of the server certificate; certificate.DefaultCertificate unless set
	Key         string // path of its private key; certificate.DefaultKey unless set
	ClientCA    string // path of the CA certificates that must have signed an agent's certificate; empty requires no certificate
	VerifyHost  bool   // if ClientCA is set, the agent's certificate must also match its IP address
	// AutoNegotiate also allows TLS 1.0 and 1.1.
	AutoNegotiate bool
	Ciphers       string // OpenSSL cipher list for TLS 1.2 and older; enrolment.DefaultCiphers unless set

	Line enrolment.LineOptions

	ReadTime      time.Duration // time limit for sending the request after the handshake; default DefaultReadTime
	HandshakeTime time.Duration // time limit for the TLS handshake; default DefaultHandshakeTime
	Grace         time.Duration // time that running registrations get to finish at shutdown; 5 s unless set

	Connections int // limit on open connections; DefaultConnections unless set
	// Rate (per second) and Burst limit the new connections from one IPv4 address or
	// one IPv6 /64. They default to DefaultRate and DefaultBurst. A negative Rate
	// disables the limit.
	Rate  float64
	Burst int

	Registrar Registrar
	Refusals  *refusals.Table  // may be nil
	Log       *slog.Logger     // may be nil
	Metrics   *status.Registry // may be nil

	Sockets     *handover.Store     // keeps the port open during a restart; may be nil
	Descriptors *descriptors.Budget // may lower Connections if file descriptors are scarce; may be nil
	Proxy       *realip.Gate        // reads the client's address from a load balancer's PROXY header; may be nil
}

func (c Config) withDefaults() Config {
	c.Certificate = cmp.Or(c.Certificate, layout.EnrolCertificate)
	c.Key = cmp.Or(c.Key, layout.EnrolPrivateKey)
	c.Ciphers = cmp.Or(c.Ciphers, enrolment.DefaultCiphers)
	c.ReadTime = orTime(c.ReadTime, DefaultReadTime)
	c.HandshakeTime = orTime(c.HandshakeTime, DefaultHandshakeTime)
	c.Grace = orTime(c.Grace, defaultGrace)
	if c.Connections <= 0 {
		c.Connections = DefaultConnections
	}
	if c.Rate == 0 {
		c.Rate = DefaultRate
	}
	if c.Burst <= 0 {
		c.Burst = DefaultBurst
	}
	c.Log = logging.OrDiscard(c.Log)
	return c
}

func orTime(v, otherwise time.Duration) time.Duration {
	if v <= 0 {
		return otherwise
	}
	return v
}

// endpoint is a network and an address for net.Listen.
type endpoint struct{ network, address string }

// endpoints returns the endpoints to listen on.
func (c Config) endpoints() ([]endpoint, error) {
	port := strconv.Itoa(c.Port)
	if len(c.Addresses) == 0 {
		if c.IPv6 {
			return []endpoint{{"tcp", net.JoinHostPort("::", port)}}, nil // dual stack: this accepts IPv4 too
		}
		return []endpoint{{"tcp4", net.JoinHostPort("0.0.0.0", port)}}, nil
	}
	list := make([]endpoint, 0, len(c.Addresses))
	for _, text := range c.Addresses {
		a, err := netip.ParseAddr(text)
		if err != nil {
			return nil, fmt.Errorf("enrolment port: %q is not an IP address", text)
		}
		network := "tcp4"
		if a.Is6() {
			network = "tcp6"
		}
		list = append(list, endpoint{network, net.JoinHostPort(text, port)})
	}
	return list, nil
}
