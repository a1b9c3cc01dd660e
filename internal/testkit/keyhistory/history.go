// Package keyhistory checks that a cluster enrolled agents consistently, based on a history
// of what the clients observed. A History records each request for a key or a removal, with
// its timing and outcome. Check compares it with the final state of the nodes and reports
// violations, such as an id given twice, a lost key, an agent that is locked out, or nodes
// that differ. The package encodes the documented guarantees
// (docs/enrolment.md, docs/internals/extensions.md) and doesn't import the code that
// implements them.
package keyhistory

import (
	"math"
	"strings"
	"sync"
	"time"
)

// Instant is a logical timestamp: a counter that goes up at each start or end of a
// request.
type Instant int64

// never is later than every Instant. It serves as the end of an unanswered request,
// which may take effect at any later time.
const never Instant = math.MaxInt64

// Outcome is the result of a request as far as the client knows.
type Outcome int

const (
	// Unknown means that there was no conclusive answer. The request may have taken
	// effect, or may still do so.
	Unknown Outcome = iota
	// Done means that the answer confirmed the request.
	Done
	// Refused means that the request was rejected. If a worker sent it to the master
	// several times, an earlier attempt may still have taken effect.
	Refused
)

// Span is the start and end of an event, in logical time and in wall-clock time.
type Span struct {
	Start, End Instant
	Began      time.Time
	Over       time.Time
}

// before reports whether s ended before o began.
func (s Span) before(o Span) bool { return s.End < o.Start }

// overlaps reports whether two spans share an instant.
func (s Span) overlaps(o Span) bool { return !s.before(o) && !o.before(s) }

// Entry is an agent with its key, as in client.keys.
type Entry struct{ ID, Name, Address, Key string }

// Registration is one request for a key.
type Registration struct {
	Span
	Agent   string // identifies the client across its attempts
	Node    string // the node asked; "" if unknown, as behind a load balancer
	Name    string
	Address string // IP address without a CIDR suffix, or "any"
	Forced  bool   // the request may replace any agent with the same name or address
	Broken  bool   // the client disconnected before the answer
	Outcome Outcome
	Entry   Entry // set if Outcome is Done
	Text    string
}

// Removal is one request to remove an agent.
type Removal struct {
	Span
	ID      string
	Purge   bool
	Outcome Outcome
}

// Disturbance is a period in which a node, or its connection to the master, was down.
type Disturbance struct {
	Span
	Node string
}

// History records what clients observed. It is safe for concurrent use.
type History struct {
	// Master is the master's node name, as used in Registration.Node and
	// Disturbance.Node.
	Master string
	// Initial lists the agents that existed before the first request.
	Initial []Entry
	// KeepsRemoved is true if removed agents stay in client.keys unless they are
	// purged.
	KeepsRemoved bool
	// Grace is how long a worker may take to tell the master that an agent has received
	// its key. Until then, another request for the same name or address may replace
	// that agent. A worker may also retry a request that takes longer than Grace.
	Grace time.Duration

	mu            sync.Mutex
	now           Instant
	registrations []*Registration
	removals      []*Removal
	disturbances  []*Disturbance
}

func (h *History) start(s *Span) {
	h.now++
	s.Start, s.End, s.Began = h.now, never, time.Now()
}

func (h *History) end(s *Span) {
	h.now++
	s.End, s.Over = h.now, time.Now()
}

// Ask records the start of a registration. Pass the result to Answer or AnswerAs.
func (h *History) Ask(r Registration) *Registration {
	h.mu.Lock()
	defer h.mu.Unlock()
	if r.Address == "" {
		r.Address = anyAddress
	}
	h.start(&r.Span)
	h.registrations = append(h.registrations, &r)
	return &r
}

// Answer records the end of a registration, given the enrolment port's answer. Pass ""
// if there was no answer.
func (h *History) Answer(r *Registration, answer string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.end(&r.Span)
	r.Outcome, r.Entry, r.Text = ReadAnswer(answer)
}

// AnswerAs records the end of a registration whose answer the caller has already
// parsed, such as one made through the local socket.
func (h *History) AnswerAs(r *Registration, o Outcome, e Entry, text string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.end(&r.Span)
	r.Outcome, r.Entry, r.Text = o, e, text
}

// Remove records the start of a removal. Pass the result to Removed.
func (h *History) Remove(id string, purge bool) *Removal {
	h.mu.Lock()
	defer h.mu.Unlock()
	r := &Removal{ID: id, Purge: purge}
	h.start(&r.Span)
	h.removals = append(h.removals, r)
	return r
}

// Removed records the outcome of a removal.
func (h *History) Removed(r *Removal, o Outcome) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.end(&r.Span)
	r.Outcome = o
}

// Disturb records that a node is down until the returned function is called.
func (h *History) Disturb(node string) (over func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	d := &Disturbance{Node: node}
	h.start(&d.Span)
	h.disturbances = append(h.disturbances, d)
	return func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.end(&d.Span)
	}
}

// Counts holds the number of registrations for each outcome, and the numbers of removals
// and disturbances.
type Counts struct{ Done, Refused, Unknown, Removals, Disturbances int }

// Count returns the counts so far.
func (h *History) Count() (c Counts) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, r := range h.registrations {
		switch r.Outcome {
		case Done:
			c.Done++
		case Refused:
			c.Refused++
		case Unknown:
			c.Unknown++
		}
	}
	c.Removals, c.Disturbances = len(h.removals), len(h.disturbances)
	return c
}

const (
	anyAddress   = "any"
	acceptPrefix = "OSSEC K:'"
	errorPrefix  = "ERROR: "
)

// ReadAnswer parses the complete answer of an enrolment port into its outcome, the new
// entry and the error text. Internal errors and failures to reach the master count as
// Unknown.
func ReadAnswer(answer string) (Outcome, Entry, string) {
	if quoted, ok := strings.CutPrefix(answer, acceptPrefix); ok {
		line, _, whole := strings.Cut(quoted, "'")
		if e, ok := readLine(line); whole && ok {
			return Done, e, ""
		}
		return Unknown, Entry{}, "cut answer"
	}
	text, ok := strings.CutPrefix(answer, errorPrefix)
	text, _, _ = strings.Cut(text, errorPrefix)
	for _, sure := range []string{"Duplicate ", "Invalid agent name", "Invalid group", "Invalid Group", "Invalid IP", "Invalid password", "Invalid request", "Agent version"} {
		if ok && strings.HasPrefix(text, sure) {
			return Refused, Entry{}, text
		}
	}
	return Unknown, Entry{}, text
}

// readLine parses "ID NAME ADDRESS KEY".
func readLine(line string) (Entry, bool) {
	part := strings.Split(line, " ")
	if len(part) != 4 || part[0] == "" || part[1] == "" || part[2] == "" || part[3] == "" {
		return Entry{}, false
	}
	return Entry{ID: part[0], Name: part[1], Address: part[2], Key: part[3]}, true
}
