package spool

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"
	"unsafe"

	"testudo/internal/platform/wakeup"
)

// entry locates a waiting event. It has no pointers, because there can be millions.
type entry struct {
	segment, offset, size uint32
	second                uint32 // arrival in Unix time
}

func (r *record) entry() entry {
	return entry{r.ticket.segment, r.ticket.offset, uint32(r.size()), uint32(r.stamp / uint64(time.Second))}
}

// sender holds the waiting events of one agent or device, oldest first. Without any it is
// idle, and is soon forgotten.
type sender struct {
	name    string
	queue   *queue
	entries []entry
	storage []entry  // starts where the array of entries starts
	few     [8]entry // storage for the first entries
	bytes   int
	since   uint32 // Unix time from which it has had waiting events
	isHeld  bool   // see Hold

	due       int64            // Unix nanoseconds until which it can be throttled
	hasWaited bool             // Pace has blocked for it
	resumed   wakeup.Broadcast // notified when it no longer has to wait
}

// queue holds the senders of one worker.
type queue struct {
	turns   []*sender // in the order of their next turns
	waiting int       // events of these senders
	held    int       // events of the held senders, which have no turns
	arrived chan struct{}
	work    int  // see announce
	isAwake bool // woken since the last Rest

	isRunning, hasTaken bool // set by each Take; see Unthrottle and unthrottleStalled
}

// enqueue adds an event to the queue of its sender, and returns the sender.
func (s *Spool) enqueue(name []byte, e entry) *sender {
	from := s.senderNamed(name)
	if from.isIdle() {
		from.since = e.second
		from.queue.turns = append(from.queue.turns, from)
	}
	isFull := len(from.entries) == cap(from.entries)
	from.entries = append(from.entries, e)
	if isFull {
		from.storage = from.entries
	}
	from.bytes += int(e.size)
	if from.isHeld {
		from.queue.held++
	} else {
		from.queue.waiting++
	}
	return from
}

// senderNamed returns a sender, which may be new.
func (s *Spool) senderNamed(name []byte) *sender {
	from := s.senders[string(name)]
	if from == nil {
		from = &sender{name: string(name), queue: &s.queues[s.o.Worker(name)]}
		from.entries, from.storage = from.few[:0], from.few[:0]
		s.senders[from.name] = from
	}
	return from
}

func (from *sender) isIdle() bool { return len(from.entries) == 0 }

// Waiting returns the number of events that a worker can take.
func (s *Spool) Waiting(worker int) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.queues[worker].waiting
}

// HasEventsOf reports whether a sender has events that no worker has taken.
func (s *Spool) HasEventsOf(name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	from := s.senders[name]
	return from != nil && !from.isIdle()
}

// Event is an event that a worker has taken.
type Event struct {
	Ticket   Ticket
	Received int64  // Unix nanoseconds
	Message  string // valid until its batch is used again
}

// Batch holds the events that a worker has taken, in the order of their arrival. If more are
// waiting, only the events of each sender are in order.
type Batch struct {
	Events []Event
	// HasBusySender is set if one of their senders has at least another batch waiting.
	HasBusySender bool

	taken []taken
	text  []byte // text of all events; a new one for each batch would keep the garbage collector busy
}

// Delay returns how long the batch's oldest event has waited.
func (b *Batch) Delay(now time.Time) time.Duration {
	oldest := now.UnixNano()
	for i := range b.Events {
		oldest = min(oldest, b.Events[i].Received)
	}
	return time.Duration(now.UnixNano() - oldest)
}

// taken is an entry with the data of its segment.
type taken struct {
	entry
	data []byte
}

// maxBatchBytes bounds a batch, and so how long a sender's new event waits for its turn.
const maxBatchBytes = 512 << 10

// Take replaces the contents of b with up to limit of a worker's events. If more are waiting,
// each sender gets an equal share. The events stay in the spool until Commit gets their tickets.
// It returns how many it has taken, including damaged ones that b lacks.
func (s *Spool) Take(worker, limit int, b *Batch) int {
	bytes, isAll := s.pick(&s.queues[worker], limit, b)
	b.Events = b.Events[:0]
	b.text = slices.Grow(b.text[:0], bytes)
	for rest := b.taken; len(rest) > 0; {
		_ = guard(func() { // a fault, like a wrong checksum, leaves the damaged event first in rest
			for ; len(rest) > 0; rest = rest[1:] {
				t := &rest[0]
				start := len(b.text)
				r, ok := parseRecord(t.data[:t.offset+t.size], int(t.offset))
				if !ok {
					return
				}
				b.text = append(b.text, r.text...)
				r.ticket.segment = t.segment
				message := unsafe.String(unsafe.SliceData(b.text[start:]), len(r.text)) //nolint:gosec // see Event.Message
				b.Events = append(b.Events, Event{r.ticket, int64(r.stamp), message})
			}
		})
		if len(rest) > 0 {
			s.skipDamaged(rest[0].entry)
			rest = rest[1:]
		}
	}
	clear(b.taken)
	if isAll {
		slices.SortFunc(b.Events, func(x, y Event) int { return cmp.Compare(x.Ticket.sequence, y.Ticket.sequence) })
	}
	return len(b.taken)
}

// pick moves entries from the queue's senders to b.taken. It returns the size of their texts,
// and whether the queue is now empty.
func (s *Spool) pick(q *queue, limit int, b *Batch) (bytes int, isAll bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	b.taken = b.taken[:0]
	q.isRunning = true
	q.hasTaken = true
	longest := 0
	turn := max(1, limit/max(1, len(q.turns)))
	for len(q.turns) > 0 && len(b.taken) < limit && bytes < maxBatchBytes {
		from := q.turns[0]
		share := min(turn, limit-len(b.taken))
		for ; share > 0 && len(from.entries) > 0 && bytes < maxBatchBytes; share-- {
			e := from.pop()
			b.taken = append(b.taken, taken{e, s.segments[e.segment].data})
			bytes += int(e.size)
		}
		longest = max(longest, len(from.entries))
		q.turns[0] = nil
		q.turns = q.turns[1:]
		s.endTurn(from)
	}
	b.HasBusySender = longest >= len(b.taken)
	return bytes - len(b.taken)*recordHeader, q.waiting == 0
}

// pop removes the oldest entry, and returns it.
func (from *sender) pop() entry {
	e := from.entries[0]
	from.entries = from.entries[1:]
	from.bytes -= int(e.size)
	from.queue.waiting--
	return e
}

// endTurn gives a sender the last turn, or makes it idle if it has no more events.
func (s *Spool) endTurn(from *sender) {
	if from.hasWaited && !s.mustWait(from) {
		from.resumed.Notify()
	}
	if len(from.entries) > 0 {
		from.queue.turns = append(from.queue.turns, from)
	} else {
		s.makeIdle(from)
	}
}

// An idle sender stays until the next Maintain, because most have their next event before then.
const (
	maxIdleSenders = 16384
	maxIdleName    = 128 // bytes
	maxIdleEntries = 32  // in its storage
)

func (s *Spool) makeIdle(from *sender) {
	if len(s.senders) > maxIdleSenders || len(from.name) > maxIdleName || cap(from.storage) > maxIdleEntries {
		delete(s.senders, from.name)
		return
	}
	from.entries = from.storage[:0]
	from.due = 0
	from.hasWaited = false
}

func (s *Spool) forgetIdleSenders() {
	maps.DeleteFunc(s.senders, func(_ string, from *sender) bool { return from.isIdle() })
}

// skipDamaged gives up an event that was damaged while it waited.
func (s *Spool) skipDamaged(e entry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	g := s.segments[e.segment]
	s.noteDamage(g.name(), int(e.size), "the file has changed")
	s.retire(g)
	s.finish(Ticket{segment: e.segment, offset: e.offset})
}

// Backlog describes the waiting events of one sender.
type Backlog struct {
	Sender string
	Events int
	Since  time.Time // from when the sender has had waiting events, rounded down to a second
}

// Backlogs returns the backlogs of the flooding or throttled senders, longest first. It also
// returns the arrival of the oldest waiting event of any sender, or now if there is none.
func (s *Spool) Backlogs(now time.Time) (floods []Backlog, oldest time.Time) {
	s.mu.Lock()
	first := now.Unix()
	for _, from := range s.senders {
		if from.isIdle() {
			continue
		}
		first = min(first, int64(from.entries[0].second))
		if from.isFlooding() || from.hasWaited {
			floods = append(floods, Backlog{from.name, len(from.entries), time.Unix(int64(from.since), 0)})
		}
	}
	s.mu.Unlock()
	slices.SortFunc(floods, func(x, y Backlog) int { return cmp.Or(y.Events-x.Events, strings.Compare(x.Sender, y.Sender)) })
	return floods, time.Unix(first, 0)
}

// Overdue returns the senders that have a waiting event from before due, and one that has arrived
// from since to just before until. A zero until is no limit. Arrivals are known to the second.
func (s *Spool) Overdue(since, until, due time.Time) (senders []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, from := range s.senders {
		if from.isIdle() || int64(from.entries[0].second) >= due.Unix() {
			continue
		}
		i, _ := slices.BinarySearchFunc(from.entries, since.Unix(), func(e entry, second int64) int {
			return cmp.Compare(int64(e.second), second)
		})
		if i < len(from.entries) && (until.IsZero() || time.Unix(int64(from.entries[i].second), 0).Before(until)) {
			senders = append(senders, name)
		}
	}
	return senders
}
