package httpapi

import (
	"context"
	"log/slog"
	"net/http"
	"net/netip"
	"time"

	"testudo/internal/analysis/input/httpinput"
	"testudo/internal/api/access/audit"
	"testudo/internal/api/access/auth"
	"testudo/internal/api/contract"
	"testudo/internal/api/web/operation"
	"testudo/internal/installation/config"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/gctune"
	"testudo/internal/platform/realip"
	"testudo/internal/platform/status"
)

// Auth checks credentials. [auth.Service] implements it.
type Auth interface {
	CheckPassword(ctx context.Context, user, password string, from netip.Addr) (auth.Identity, error)
	CheckRunAs(ctx context.Context, user, password string, from netip.Addr) (auth.Identity, error)
	CheckToken(ctx context.Context, token string, from netip.Addr) (auth.Identity, error)
	Blocked(from netip.Addr) bool
}

// Operations runs the operations of authenticated callers. [operation.Runner] implements
// it.
type Operations interface {
	Run(ctx context.Context, who auth.Identity, op *contract.Operation, in operation.Input) *operation.Answer
}

// Config holds the arguments of New.
type Config struct {
	Dir      string      // the node's home directory
	Home     confine.Dir // Dir, opened for confined access
	Node     string      // the node's name, for a new certificate
	Settings config.APIConf
	Limits   Limits

	Auth       Auth
	Operations Operations
	Page       http.Handler     // serves the requests that webui.Wants accepts; may be nil
	Input      *httpinput.Input // serves the requests that httpinput.Wants accepts; may be nil

	Audit   *audit.Log // may be nil, like Health and Metrics
	Health  *status.Board
	Metrics *status.Registry
	Log     *slog.Logger

	Descriptors *descriptors.Budget // may lower the limit of connections; may be nil
	Proxy       *realip.Gate        // finds the client behind a load balancer; may be nil
}

// Limits are the bounds that api.yaml doesn't set (docs/reference/api.md#limits).
type Limits struct {
	Connections int // open connections; at the limit a new one replaces an idle one
	Streams     int // maximum concurrent requests on an HTTP/2 connection
	// Requests is the number of running requests above which an unauthenticated connection
	// may run only one request at a time. For connections that have shown valid
	// credentials, the threshold is four times as high.
	Requests    int
	Clients     int // maximum users, and maximum addresses, that the rate limiter tracks
	HeaderBytes int // maximum size of the request line and headers
	// BodyBytes limits the total size of the request bodies in memory. One user may use
	// half of that. The limit is raised to twice max_upload_size if it is lower.
	BodyBytes int64

	HeaderTime time.Duration // time limit for the TLS handshake, and for a request's headers
	IdleTime   time.Duration // longest idle time between two requests
	StallTime  time.Duration // longest time that a body or an answer may make no progress
	// MinRate is the lowest average speed of a body or an answer in bytes per second, not
	// counting the first StallTime.
	MinRate int64

	StopTime  time.Duration // time that running requests get to finish when the server stops
	CheckTime time.Duration // how often to retry opening the port, and to check the certificate
}

// DefaultLimits returns the limits of a node.
func DefaultLimits() Limits {
	return Limits{
		Connections: 4096, Streams: 100, Requests: 4096, Clients: 1 << 16, HeaderBytes: 32 << 10, BodyBytes: gctune.Fit[int64](128 << 20),
		HeaderTime: 10 * time.Second, IdleTime: 2 * time.Minute, StallTime: 15 * time.Second, MinRate: 64 << 10,
		StopTime: 3 * time.Second, CheckTime: 2 * time.Second,
	}
}

// deadline returns the next I/O deadline for a transfer that began at start and has moved
// "done" bytes. It is at most StallTime from now, and earlier if the transfer has been
// slower than MinRate.
func (l *Limits) deadline(start time.Time, done int64) time.Time {
	earned := time.Duration(float64(done) / float64(l.MinRate) * float64(time.Second))
	return start.Add(min(earned, time.Since(start)) + l.StallTime)
}
