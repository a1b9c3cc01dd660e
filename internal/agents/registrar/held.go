package registrar

import (
	"container/list"
	"sync"
	"time"

	"testudo/internal/agents/keystore"
)

const (
	// maxHolds limits the number of held registrations. The oldest are evicted first.
	heldMost = 100_000
	// holdTime is how long a registration stays held without a confirmation.
	heldTime = time.Hour
	// maxWaitersPerHold and maxWaiters limit the requests that wait for a hold to
	// settle. An agent retries one request at a time, and each waiting request ties up
	// capacity that other agents need.
	waitersOfOne = 2
	waitersMost  = 128
)

// hold is a registration whose key isn't yet known to have reached the agent.
type held struct {
	entry keystore.Entry
	since time.Time
	over  chan struct{} // closed when the hold ends

	waiters int // requests waiting for this hold to settle; guarded by holdSet.mu
}

// holdSet is the set of held registrations, indexed by agent id.
type holding struct {
	limit int
	now   func() time.Time

	mu    sync.Mutex
	order list.List // of *hold, oldest first
	byID  map[string]*list.Element

	waiters int
}

func newHolding(limit int) *holding {
	return &holding{limit: limit, now: time.Now, byID: make(map[string]*list.Element)}
}

// add starts a hold for entry, replacing any earlier hold of the same id.
func (h *holding) hold(entry keystore.Entry, since time.Time) {
	one := &held{entry: entry, since: since, over: make(chan struct{})}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.endLocked(h.byID[entry.ID])
	h.expireLocked()
	for h.order.Len() >= h.limit {
		h.endLocked(h.order.Front())
	}
	h.byID[entry.ID] = h.order.PushBack(one)
}

// find returns the hold of entry, or nil if it isn't held.
func (h *holding) of(entry keystore.Entry) *held {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.expireLocked()
	if e := h.byID[entry.ID]; e != nil {
		if one := e.Value.(*held); one.entry.Secret.Equal(entry.Secret) {
			return one
		}
	}
	return nil
}

// end ends the hold of an agent whose key was delivered or removed.
func (h *holding) end(id string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.endLocked(h.byID[id])
}

// addWaiter registers a request that will wait for a hold to settle. It returns false
// if too many requests are waiting already.
func (h *holding) mayWait(one *held) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if one.waiters >= waitersOfOne || h.waiters >= waitersMost {
		return false
	}
	one.waiters++
	h.waiters++
	return true
}

// removeWaiter undoes a successful addWaiter.
func (h *holding) waited(one *held) {
	h.mu.Lock()
	defer h.mu.Unlock()
	one.waiters--
	h.waiters--
}

func (h *holding) len() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.expireLocked()
	return h.order.Len()
}

// snapshot returns the current holds, oldest first.
func (h *holding) left() (list []leftHeld) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.expireLocked()
	for e := h.order.Front(); e != nil; e = e.Next() {
		one := e.Value.(*held)
		list = append(list, leftHeld{one.entry.ID, one.since})
	}
	return list
}

func (h *holding) expireLocked() {
	for e := h.order.Front(); e != nil && h.now().Sub(e.Value.(*held).since) >= heldTime; e = h.order.Front() {
		h.endLocked(e)
	}
}

func (h *holding) endLocked(e *list.Element) {
	if e == nil {
		return
	}
	one := h.order.Remove(e).(*held)
	delete(h.byID, one.entry.ID)
	close(one.over)
}
