package registrar

import (
	"container/list"
	"sync"
	"time"

	"testudo/internal/agents/keystore"
)

const (
	// maxHolds limits the number of held registrations. The oldest are evicted first.
	maxHolds = 100_000
	// holdTime is how long a registration stays held without a confirmation.
	holdTime = time.Hour
	// maxWaitersPerHold and maxWaiters limit the requests that wait for a hold to
	// settle. An agent retries one request at a time, and each waiting request ties up
	// capacity that other agents need.
	maxWaitersPerHold = 2
	maxWaiters        = 128
)

// hold is a registration whose key isn't yet known to have reached the agent.
type hold struct {
	entry keystore.Entry
	since time.Time
	ended chan struct{} // closed when the hold ends

	waiters int // requests waiting for this hold to settle; guarded by holdSet.mu
}

// holdSet is the set of held registrations, indexed by agent id.
type holdSet struct {
	limit int
	now   func() time.Time

	mu    sync.Mutex
	order list.List // of *hold, oldest first
	byID  map[string]*list.Element

	waiters int
}

func newHoldSet(limit int) *holdSet {
	return &holdSet{limit: limit, now: time.Now, byID: make(map[string]*list.Element)}
}

// add starts a hold for entry, replacing any earlier hold of the same id.
func (h *holdSet) add(entry keystore.Entry, since time.Time) {
	held := &hold{entry: entry, since: since, ended: make(chan struct{})}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.endLocked(h.byID[entry.ID])
	h.expireLocked()
	for h.order.Len() >= h.limit {
		h.endLocked(h.order.Front())
	}
	h.byID[entry.ID] = h.order.PushBack(held)
}

// find returns the hold of entry, or nil if it isn't held.
func (h *holdSet) find(entry keystore.Entry) *hold {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.expireLocked()
	if e := h.byID[entry.ID]; e != nil {
		if held := e.Value.(*hold); held.entry.Secret.Equal(entry.Secret) {
			return held
		}
	}
	return nil
}

// end ends the hold of an agent whose key was delivered or removed.
func (h *holdSet) end(id string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.endLocked(h.byID[id])
}

// addWaiter registers a request that will wait for a hold to settle. It returns false
// if too many requests are waiting already.
func (h *holdSet) addWaiter(held *hold) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if held.waiters >= maxWaitersPerHold || h.waiters >= maxWaiters {
		return false
	}
	held.waiters++
	h.waiters++
	return true
}

// removeWaiter undoes a successful addWaiter.
func (h *holdSet) removeWaiter(held *hold) {
	h.mu.Lock()
	defer h.mu.Unlock()
	held.waiters--
	h.waiters--
}

func (h *holdSet) len() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.expireLocked()
	return h.order.Len()
}

// snapshot returns the current holds, oldest first.
func (h *holdSet) snapshot() (list []savedHold) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.expireLocked()
	for e := h.order.Front(); e != nil; e = e.Next() {
		held := e.Value.(*hold)
		list = append(list, savedHold{held.entry.ID, held.since})
	}
	return list
}

func (h *holdSet) expireLocked() {
	for e := h.order.Front(); e != nil && h.now().Sub(e.Value.(*hold).since) >= holdTime; e = h.order.Front() {
		h.endLocked(e)
	}
}

func (h *holdSet) endLocked(e *list.Element) {
	if e == nil {
		return
	}
	held := h.order.Remove(e).(*hold)
	delete(h.byID, held.entry.ID)
	close(held.ended)
}
