package httpapi

import (
	"time"

	"testudo/internal/installation/certificate"
	"testudo/internal/platform/status"
)

var (
	// Metrics declares the metrics of the HTTP server.
	Metrics = new(status.MetricSet)

	requests           = Metrics.Counter("http_requests_total", "Answers of the HTTP API and the web UI, by status.", status.By("status"))
	requestTime        = Metrics.Histogram("http_request_seconds", "Time from a request's headers to the end of its answer.")
	openConnections    = Metrics.Gauge("http_connections", "Open connections to the HTTP API.")
	droppedConnections = Metrics.Counter("http_connections_dropped_total",
		"Connections to the HTTP API that were closed at a limit, by reason (evicted, refused, overloaded).", status.By("reason", "evicted", "refused", "overloaded"))
)

// Status is the state of the server, as /status shows it.
type Status struct {
	Serving     bool      `json:"serving"`
	Address     string    `json:"address,omitempty"` // listening address; empty while the port is closed
	HTTPS       bool      `json:"https"`
	Fingerprint string    `json:"certificate_fingerprint,omitempty"`
	Expires     time.Time `json:"certificate_expires,omitzero"`
	Connections int       `json:"connections"`
	Requests    int64     `json:"running_requests"`
	BodyBytes   int64     `json:"body_bytes"` // memory reserved for request bodies
}

// Status returns the current state.
func (s *Server) Status() Status {
	now := Status{HTTPS: s.tls != nil, Connections: s.conns.table.Len(), Requests: s.running.Load(), BodyBytes: s.bodies.Total().Bytes}
	if address := s.address.Load(); address != nil {
		now.Serving, now.Address = true, *address
	}
	if s.tls != nil {
		if leaf := s.tls.leaf(); leaf != nil {
			now.Fingerprint, now.Expires = certificate.Fingerprint(leaf.Raw), leaf.NotAfter
		}
	}
	return now
}

// Measure implements status.Measurer.
func (s Status) Measure(m status.Samples) {
	m.Gauge("http_serving", "1 if the port of the HTTP API is open.", status.Bool(s.Serving))
	m.Gauge("http_body_bytes", "Memory reserved for the bodies of running requests.", float64(s.BodyBytes))
	if !s.Expires.IsZero() {
		m.Gauge("http_certificate_expiry_timestamp_seconds", "When the certificate of the HTTP API expires.", float64(s.Expires.Unix()))
	}
}
