package httpinput

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/netip"
	"strconv"
	"sync"
	"time"

	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// MaxSenders is the number of senders that the metrics tell apart.
const MaxSenders = 1000

var (
	// Metrics declares the metrics of the HTTP input.
	Metrics = new(status.MetricSet)

	storedEvents = Metrics.Counter("sender_events_total", "Events that the HTTP input has acknowledged, by sender.",
		status.By("sender").Max(MaxSenders))
	refusedRequests = Metrics.Counter("sender_refusals_total", "Requests that the HTTP input has refused, by sender and status.",
		status.By("sender").Max(MaxSenders), status.By("status"))
)

// batchRefused means that in the last ten minutes the HTTP input refused a sender's batch as invalid
// or too large; shippers drop such a batch (docs/reference/inputs.md#answers).
var batchRefused = status.Declaration{
	Name:     "sender-batch-refused",
	Severity: status.Warning,
	Title:    "Logs that were sent over HTTP were refused",
}

// Stranger stands for the sender of requests with an unknown token.
const Stranger = "(unknown)"

// Counts describes a sender's requests since the node's start.
type Counts struct {
	Events    uint64    `json:"events"`
	LastEvent time.Time `json:"last_event,omitzero"`
	Deferred  uint64    `json:"deferred"` // requests that got 429 or 503, which shippers repeat
	Refused   uint64    `json:"refused"`  // requests that got another error
	// LastRefusal and Cause describe the last refused request, or else the last deferred one.
	LastRefusal time.Time `json:"last_refusal,omitzero"`
	Cause       string    `json:"cause,omitempty"`
}

// Plus returns the sum of two Counts.
func (c Counts) Plus(other Counts) Counts {
	if other.LastEvent.After(c.LastEvent) {
		c.LastEvent = other.LastEvent
	}
	hasRefused, otherHasRefused := c.Refused > 0, other.Refused > 0
	isGraver := otherHasRefused && !hasRefused
	if isGraver || otherHasRefused == hasRefused && !other.LastRefusal.Before(c.LastRefusal) {
		c.LastRefusal, c.Cause = other.LastRefusal, other.Cause
	}
	c.Events += other.Events
	c.Deferred += other.Deferred
	c.Refused += other.Refused
	return c
}

type tally struct {
	lines logging.Refusals

	mu      sync.Mutex
	counts  map[string]Counts // only operators choose the names
	invalid uint64            // batches that raise batchRefused
	warning status.Losses
}

// Counts returns the counts of all senders that have made a request.
func (in *Input) Counts() map[string]Counts {
	in.tally.mu.Lock()
	defer in.tally.mu.Unlock()
	return maps.Clone(in.tally.counts)
}

func (t *tally) add(sender string, c Counts) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.counts[sender] = t.counts[sender].Plus(c)
}

func (in *Input) countEvents(sender string, events int) {
	if events > 0 {
		in.cfg.Metrics.Add(storedEvents, int64(events), sender)
		in.tally.add(sender, Counts{Events: uint64(events), LastEvent: time.Now()})
	}
}

func (in *Input) countRefusal(sender string, from netip.Addr, r refusal) {
	t := &in.tally
	sender = cmp.Or(sender, Stranger)
	in.cfg.Metrics.Inc(refusedRequests, sender, strconv.Itoa(r.status))
	t.lines.Log(in.cfg.Log, slog.LevelWarn, fmt.Sprintf("The HTTP input answered %d to sender %s.", r.status, sender),
		slog.String("address", from.String()), slog.String("cause", r.cause))
	if r.isTemporary() {
		t.add(sender, Counts{Deferred: 1, LastRefusal: time.Now(), Cause: r.cause})
		return
	}
	t.add(sender, Counts{Refused: 1, LastRefusal: time.Now(), Cause: r.cause})
	if r.status == http.StatusUnauthorized || r.status == http.StatusMethodNotAllowed {
		return // strangers and health checks must not raise this warning
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.invalid++
	t.warning.Update(time.Now(), t.invalid, func() (detail, remedy string) {
		return fmt.Sprintf("A batch of sender %s was refused: %s.", sender, r.cause),
			"Correct the sender, and send these logs again. 'testudo senders list' counts the refusals."
	})
}

// Run clears the warnings that have expired, until ctx ends. It then waits for the batches that are
// still being written.
func (in *Input) Run(ctx context.Context) error {
	defer in.writers.Wait()
	t := &in.tally
	for lifecycle.WaitTick(ctx, 10*time.Second) {
		t.mu.Lock()
		t.warning.Update(time.Now(), t.invalid, nil) // the count hasn't grown, so no description is needed
		t.mu.Unlock()
		in.endedTokens.expire()
	}
	return nil
}
