package simulate

import (
	"context"
	"errors"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/enrolport"
	"testudo/internal/installation/agent"
	"testudo/internal/lab/stats"
)

const (
	// maxOutcomes is the maximum number of distinct error texts that are counted
	// separately. Any further texts are counted together under otherText.
	maxOutcomes = 64
	otherText   = "(other texts)"
	// outcomeBytes bounds the length of an error text.
	outcomeBytes = 200
)

// enrolTally collects the results of an Enrolment. It is safe for concurrent use.
type enrolTally struct {
	mu       sync.Mutex
	begun    int
	open     int
	givenUp  int
	late     time.Duration // longest delay between an agent's scheduled and actual start
	failures int
	took     []time.Duration
	servers  []serverTally
	outcomes map[string]int
	keys     []agent.Key
	elapsed  time.Duration
	homes    []HomeReport
}

type serverTally struct {
	keys, failures int
	took           []time.Duration
}

func (t *enrolTally) init(o EnrolOptions) {
	t.outcomes = map[string]int{}
	t.servers = make([]serverTally, len(o.Servers))
}

func (t *enrolTally) begin(late time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.begun++
	t.open++
	t.late = max(t.late, late)
}

func (t *enrolTally) enrolled(server int, took time.Duration, key agent.Key) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.open--
	t.took = append(t.took, took)
	t.keys = append(t.keys, key)
	s := &t.servers[server]
	s.keys++
	s.took = append(s.took, took)
}

func (t *enrolTally) failed(server int, text string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.failures++
	t.servers[server].failures++
	countOutcome(t.outcomes, text)
}

func (t *enrolTally) gaveUp() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.open--
	t.givenUp++
}

func (t *enrolTally) ended(elapsed time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.elapsed = elapsed
}

func (t *enrolTally) status(elapsed time.Duration) EnrolStatus {
	t.mu.Lock()
	defer t.mu.Unlock()
	return EnrolStatus{
		Elapsed: elapsed, Begun: t.begun, Enrolled: len(t.keys), Failed: t.failures, Open: t.open, Latency: latencyOf(t.took),
	}
}

// Latency summarises a set of durations, in milliseconds.
type Latency struct {
	Samples int     `json:"samples"`
	P50     float64 `json:"p50"`
	P90     float64 `json:"p90"`
	P99     float64 `json:"p99"`
	P999    float64 `json:"p999"`
	Max     float64 `json:"max"`
}

func latencyOf(took []time.Duration) Latency {
	at, ms := stats.Quantiles(took), stats.Milliseconds
	return Latency{Samples: len(took), P50: ms(at(0.5)), P90: ms(at(0.9)), P99: ms(at(0.99)), P999: ms(at(0.999)), Max: ms(at(1))}
}

// countOutcome counts a failure under its text, or under otherText once counts has
// maxOutcomes entries.
func countOutcome(counts map[string]int, text string) {
	if _, known := counts[text]; !known && len(counts) >= maxOutcomes {
		text = otherText
	}
	counts[text]++
}

// outcomeOf returns the text under which a failure is counted. It removes details that
// differ between agents, such as the name.
func outcomeOf(err error, name string) string {
	text := errorText(err)
	text = strings.ReplaceAll(text, name, "NAME")
	if len(text) > outcomeBytes {
		text = text[:outcomeBytes]
	}
	return strings.ToValidUTF8(text, "?")
}

func errorText(err error) string {
	if refused, ok := errors.AsType[*enrolport.RefusedError](err); ok {
		return enrolment.ErrorPrefix + refused.Reason()
	}
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Err != nil && !op.Timeout() { // drop the port numbers, which differ per connection
		return op.Op + ": " + op.Err.Error()
	}
	if timeout, ok := errors.AsType[net.Error](err); ok && timeout.Timeout() || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded) {
		return "no answer in time"
	}
	return err.Error()
}
