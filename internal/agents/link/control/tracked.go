package control

import (
	"hash/maphash"
	"sync"
	"time"

	"testudo/internal/agents/link/listener"
	"testudo/internal/agents/link/traffic"
	"testudo/internal/installation/agent"
)

// change is a pending update of an agent's row, caused by one control message.
type change struct {
	kind    traffic.Kind // Startup, Keepalive or Shutdown
	code    int64        // status_code to store if a Startup was refused, otherwise 0
	version *string      // the agent's version, set only if its Startup was refused for that version
	text    []byte       // text of a Keepalive; nil if maxWaiting was exceeded
	hash    uint64       // hash of text; 0 if there is none
	arrived time.Time

	// The fields below are set by checkFiles for a Keepalive.
	merged  string // MD5 of merged.mg that the agent reported; "" if it sent none
	inSync  bool   // the agent has the current merged.mg for its groups
	pushed  bool   // we have started sending the correct merged.mg
	settled bool   // the database row still holds the data that the agent last sent
}

// replaces reports whether c makes an earlier change redundant. Changes of the same
// kind write the same columns.
func (c *change) replaces(earlier *change) bool {
	return c.kind == earlier.kind && (c.code == 0) == (earlier.code == 0)
}

// trackedAgent is the state of an agent that has sent control messages.
type trackedAgent struct {
	id agent.ID

	mu          sync.Mutex
	peer        listener.Peer // sender and connection of the agent's latest message
	waiting     []change      // unwritten changes, in order; at most one of each kind
	taken       uint64        // number of changes that a writer is storing now
	busy        bool          // the agent's changes are queued (Handler.queue or Handler.deferred) or being written
	lastHash    uint64        // hash of the latest message if it was a keep-alive, otherwise 0
	lastMessage time.Time     // time of the agent's latest message

	// row is used only by the writer goroutine that is storing this agent's changes, so
	// mu doesn't guard it.
	row rowCache
}

// rowCache caches the agent's database row and groups.
type rowCache struct {
	hash   uint64 // hash of the keep-alive stored in the row; 0 if unknown
	inSync bool   // the row's group_config_status is "synced"
	merged string // MD5 of merged.mg reported in the stored keep-alive; "" if none
	groups string // last known groups; "" if none or unknown

	pushedAt time.Time // when we last began to send merged.mg

	refused bool // the database rejected the latest change
	missing int  // consecutive lookups that found no row
}

// maxWaiting limits the total bytes of keep-alive text queued for the database. Beyond
// it, keep-alives are queued without their text and only mark the agent as active.
const maxWaiting = 64 << 20

// enqueue queues a change for the database writers.
func (h *Handler) enqueue(id agent.ID, from listener.Peer, c change) {
	if c.text != nil {
		c.hash = maphash.Bytes(h.seed, c.text) | 1
		if h.waiting.Load() > maxWaiting {
			c.text = nil
		} else {
			c.text = append([]byte(nil), c.text...)
		}
	}
	m := h.track(id)
	m.mu.Lock()
	c.arrived = time.Now()
	m.peer, m.lastMessage = from, c.arrived
	before := len(m.waiting)
	if m.waiting = h.add(m.waiting, c); len(m.waiting) > before {
		h.inserted.Add(1)
	} else {
		h.replaced.Add(1)
	}
	wake, repeated := !m.busy, c.hash != 0 && c.hash == m.lastHash
	m.busy, m.lastHash = true, c.hash
	m.mu.Unlock()
	switch {
	case !wake:
	case repeated: // same keep-alive as before: batch it, because waking a writer costs more than the write
		h.postpone(m)
	default:
		h.queue.push(m)
	}
}

// add appends c to the list waiting, and removes an earlier change that c makes
// redundant.
func (h *Handler) add(waiting []change, c change) []change {
	for i := range waiting {
		if c.replaces(&waiting[i]) {
			h.waiting.Add(-int64(len(waiting[i].text)))
			waiting = append(waiting[:i], waiting[i+1:]...)
			break
		}
	}
	h.waiting.Add(int64(len(c.text)))
	return append(waiting, c)
}

func (h *Handler) track(id agent.ID) *trackedAgent {
	h.mu.Lock()
	defer h.mu.Unlock()
	m := h.agents[id]
	if m == nil {
		m = &trackedAgent{id: id}
		h.agents[id] = m
	}
	return m
}

// take removes and returns an agent's queued changes. If there are none, it marks the agent
// as no longer busy. It also adds the changes that the previous call returned to
// h.processed.
func (h *Handler) take(m *trackedAgent) ([]change, listener.Peer) {
	m.mu.Lock()
	defer m.mu.Unlock()
	h.processed.Add(m.taken)
	changes := m.waiting
	m.waiting = nil
	m.busy = len(changes) > 0
	m.taken = uint64(len(changes))
	for i := range changes {
		h.waiting.Add(-int64(len(changes[i].text)))
	}
	return changes, m.peer
}

// putBack requeues changes that couldn't be written, ahead of any newer ones.
func (h *Handler) putBack(m *trackedAgent, changes []change) {
	m.mu.Lock()
	defer m.mu.Unlock()
	since := m.waiting
	m.waiting = nil
	for _, c := range append(changes, since...) {
		m.waiting = h.add(m.waiting, c)
	}
	h.processed.Add(m.taken + uint64(len(since)) - uint64(len(m.waiting)))
	m.taken = 0
	for i := range since {
		h.waiting.Add(-int64(len(since[i].text))) // h.add has counted these bytes a second time, so subtract them
	}
}

// forgetAfter is how long an agent is remembered after its latest message.
const forgetAfter = time.Hour

// forget drops agents that have been silent for longer than forgetAfter.
func (h *Handler) forget(now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for id, m := range h.agents {
		m.mu.Lock()
		if !m.busy && now.Sub(m.lastMessage) > forgetAfter {
			delete(h.agents, id)
		}
		m.mu.Unlock()
	}
}

// queue is a FIFO of agents with pending changes. Each agent appears at most once.
type queue struct {
	mu      sync.Mutex
	changed sync.Cond
	agents  []*trackedAgent
	closed  bool
}

func (q *queue) init() { q.changed.L = &q.mu }

// perWriter is the number of queued agents for which push wakes one writer goroutine.
// Waking a writer for each agent would be wasteful.
const perWriter = 256

func (q *queue) push(members ...*trackedAgent) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.agents = append(q.agents, members...)
	for i := 0; i < len(members); i += perWriter {
		q.changed.Signal()
	}
}

// pop waits for the next agent. It returns nil once the queue is closed and empty.
func (q *queue) pop() *trackedAgent {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.agents) == 0 {
		if q.closed {
			return nil
		}
		q.changed.Wait()
	}
	m := q.agents[0]
	q.agents[0] = nil
	q.agents = q.agents[1:]
	return m
}

func (q *queue) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed = true
	q.changed.Broadcast()
}
