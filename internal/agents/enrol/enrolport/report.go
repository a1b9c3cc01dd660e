package enrolport

import (
	"fmt"
	"log/slog"
	"net/netip"
	"strings"
	"time"

	"golang.org/x/time/rate"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/droppedinput"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// Rate limit for log lines about requests. Further lines are only counted, and
// the count is logged every ten minutes.
const (
	linesPerSecond = 10
	linesAtOnce    = 100
)

// reporter writes the log lines of the enrolment port (docs/reference/log-lines.md#enrolment-port).
type reporter struct {
	log       *slog.Logger
	recurring logging.Recurring
	requests  *rate.Limiter // limits the lines about received requests
	dropped   *droppedinput.Log
}

func newReporter(log *slog.Logger, metrics *status.Registry) *reporter {
	log = log.With(logging.Task("Enrolment"))
	return &reporter{log: log, requests: rate.NewLimiter(linesPerSecond, linesAtOnce), dropped: droppedinput.New(log, metrics)}
}

// note logs a connection that ended without a complete request.
func (r *reporter) note(level slog.Level, reason droppedinput.Reason, peer netip.AddrPort, line string, attrs ...slog.Attr) {
	address := peer.Addr().String()
	r.dropped.Note(level, reason, address, line, append(attrs, slog.String("address", address))...)
}

// trouble reports a request that didn't result in a usable key.
func (r *reporter) trouble(level slog.Level, reason droppedinput.Reason, peer netip.AddrPort, line string, attrs ...slog.Attr) {
	r.dropped.NoteEach(level, reason, peer.Addr().String(), line, attrs...)
}

func (r *reporter) opened(addresses []string, password bool) {
	how := "No password required."
	if password {
		how = "Using password specified on file: " + layout.EnrolPassword
	}
	for _, a := range addresses {
		r.log.Info("Accepting connections on port "+a[strings.LastIndexByte(a, ':')+1:]+". "+how, "address", a)
	}
}

func (r *reporter) expired(file string, at time.Time) {
	r.log.Warn("The certificate of the enrolment port has expired; agents that verify it can't enrol.", "file", file, "expired", at)
}

func (r *reporter) unknownCiphers(words []string) {
	r.log.Warn("Ignoring unknown entries in the cipher list.", "words", strings.Join(words, " "))
}

func (r *reporter) uselessCiphers() {
	r.log.Warn("No cipher in the list matches the certificate's key type; only TLS 1.3 works.")
}

func (r *reporter) cannotAccept(err error) {
	r.recurring.Fail(r.log, slog.LevelWarn, "Can't accept a connection.", slog.Any("err", err))
}

func (r *reporter) tooOften(peer netip.AddrPort) {
	r.note(slog.LevelWarn, dropTooOften, peer, "Too many enrolment connections from one address; refusing some.")
}

func (r *reporter) full(share *descriptors.Share, closed netip.AddrPort) {
	share.Refused(closed.Addr().String())
	r.note(slog.LevelWarn, dropPortFull, closed, "Too many agents are enrolling at once; closing the longest idle connections.", slog.Int("limit", share.Limit()))
}

func (r *reporter) connected(peer netip.AddrPort) {
	r.log.Debug("New connection from "+peer.Addr().String(), "port", peer.Port())
}

func (r *reporter) requested(peer netip.AddrPort, name string) {
	if r.requests.Allow() {
		r.log.Info("Received request for a new agent (" + name + ") from: " + peer.Addr().String())
		return
	}
	r.recurring.Fail(r.log, slog.LevelInfo, "Too many enrolment requests to log each one.")
}

func (r *reporter) noTLS(peer netip.AddrPort, err error) {
	r.note(slog.LevelWarn, dropWithoutTLS, peer, "TLS handshake failed at the enrolment port.", slog.Any("err", err))
}

// maxReasonLen limits the logged reason of a refusal, in bytes. The reason can quote
// the request.
const maxReasonLen = 300

func (r *reporter) refused(peer netip.AddrPort, name string, why *enrolment.Refusal) {
	attrs := []slog.Attr{slog.String("address", peer.Addr().String()), slog.String("why", why.Text[:min(len(why.Text), maxReasonLen)])}
	if name != "" {
		attrs = append(attrs, slog.String("name", name))
	}
	r.trouble(slog.LevelWarn, dropRefused, peer, "Refused a request for a new agent.", attrs...)
}

func (r *reporter) failed(peer netip.AddrPort, name string, err error) {
	r.trouble(slog.LevelError, dropFailed, peer, "A registration failed.", slog.String("name", name),
		slog.String("address", peer.Addr().String()), slog.Any("err", err))
}

func (r *reporter) lost(peer netip.AddrPort, name string, err error) {
	r.trouble(slog.LevelWarn, dropUndone, peer, "An agent disconnected before it received its key; undoing the registration.", slog.String("name", name),
		slog.String("address", peer.Addr().String()), slog.Any("err", err))
}

func (r *reporter) unknown(peer netip.AddrPort, name string) {
	r.trouble(slog.LevelWarn, dropUnconfirmed, peer, "Can't confirm that an agent received its key; the key stays valid, and the agent may enrol again.",
		slog.String("name", name), slog.String("address", peer.Addr().String()))
}

func (r *reporter) panicked(what any, stack []byte) {
	r.log.Error("Internal error while serving an enrolment connection.", "err", fmt.Sprint(what), "stack", string(stack))
}
