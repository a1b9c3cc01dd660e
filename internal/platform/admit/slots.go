package admit

import (
	"context"
	"slices"
	"sync"
	"time"
)

// SlotsConfig holds the limits of [Slots].
type SlotsConfig struct {
	Total     int           // maximum number of running requests; must be positive
	PerClient int           // maximum running requests per client; must be positive
	PerKind   int           // maximum running requests per kind; 0 means no limit
	MaxWait   time.Duration // longest wait for a slot; 0 means until the context ends

	// OnWaiting, if set, receives the number of waiting requests whenever it changes. It
	// runs under the semaphore's lock and must not call its methods.
	OnWaiting func(n int)
}

// Slots is a semaphore that is shared fairly among clients. K identifies a client. Free
// slots go to the waiting clients in round-robin order, and within one client they
// rotate among the kinds of request. So neither a busy client nor a slow kind of
// request delays the others for long. Requests of the same client and kind start in
// order.
//
// Slots doesn't limit the number of waiting requests; use a [Quota] for that. It is
// safe for concurrent use.
type Slots[K comparable] struct {
	cfg SlotsConfig

	mu       sync.Mutex
	running  int
	waiting  int
	byClient counts[K]         // number of running requests per client
	byKind   counts[string]    // number of running requests per kind
	queues   []*clientQueue[K] // clients with waiting requests, in the order of their turns
}

// clientQueue holds the waiting requests of one client. It is never empty.
type clientQueue[K comparable] struct {
	client K
	kinds  []*kindQueue // one queue per kind of request, in the order of their turns
}

// kindQueue holds one client's waiting requests of one kind. It is never empty.
type kindQueue struct {
	kind    string
	waiters []chan struct{} // oldest first; each is closed when its request gets a slot
}

// counts is a map of counters that drops a counter when it reaches zero.
type counts[K comparable] map[K]int

func (c counts[K]) add(key K, n int) {
	if n += c[key]; n == 0 {
		delete(c, key)
	} else {
		c[key] = n
	}
}

// NewSlots returns a semaphore with the given limits and all slots free.
func NewSlots[K comparable](cfg SlotsConfig) *Slots[K] {
	return &Slots[K]{cfg: cfg, byClient: counts[K]{}, byKind: counts[string]{}}
}

// Acquire waits for a slot and holds it until release is called. Calling release again
// does nothing. If a slot is free, Acquire takes it even if ctx has already ended. If
// it has to wait, it fails with the cause of ctx when ctx ends, or with
// context.DeadlineExceeded after MaxWait.
func (s *Slots[K]) Acquire(ctx context.Context, client K, kind string) (release func(), err error) {
	if granted := s.enqueue(client, kind); granted != nil {
		if err := s.wait(ctx, granted); err != nil {
			s.cancel(client, kind, granted)
			return nil, err
		}
	}
	var once sync.Once
	return func() { once.Do(func() { s.release(client, kind) }) }, nil
}

// Load returns the numbers of running and of waiting requests.
func (s *Slots[K]) Load() (running, waiting int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.running, s.waiting
}

func (s *Slots[K]) wait(ctx context.Context, granted <-chan struct{}) error {
	if s.cfg.MaxWait > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, s.cfg.MaxWait)
		defer cancel()
	}
	select {
	case <-granted:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// enqueue takes a slot at once and returns nil if the limits allow it. Otherwise it queues
// the request and returns a channel that is closed when the request gets a slot.
//
// Taking a slot at once never overtakes a queued request: release starts every request that
// can run, so no queued request could have used this slot.
func (s *Slots[K]) enqueue(client K, kind string) (granted chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.canRun(client, kind) {
		s.addRunning(client, kind, 1)
		return nil
	}
	i, k := s.find(client, kind)
	if i < 0 {
		i, s.queues = len(s.queues), append(s.queues, &clientQueue[K]{client: client})
	}
	c := s.queues[i]
	if k < 0 {
		k, c.kinds = len(c.kinds), append(c.kinds, &kindQueue{kind: kind})
	}
	granted = make(chan struct{})
	c.kinds[k].waiters = append(c.kinds[k].waiters, granted)
	s.addWaiting(1)
	return granted
}

// cancel removes a waiting request. If the request has just been granted a slot,
// cancel releases the slot.
func (s *Slots[K]) cancel(client K, kind string, granted chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	select {
	case <-granted:
		s.releaseLocked(client, kind)
		return
	default:
	}
	i, k := s.find(client, kind)
	c := s.queues[i]
	q := c.kinds[k]
	if q.waiters = slices.DeleteFunc(q.waiters, func(w chan struct{}) bool { return w == granted }); len(q.waiters) == 0 {
		c.kinds = slices.Delete(c.kinds, k, k+1)
	}
	if len(c.kinds) == 0 {
		s.queues = slices.Delete(s.queues, i, i+1)
	}
	s.addWaiting(-1)
}

func (s *Slots[K]) release(client K, kind string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.releaseLocked(client, kind)
}

func (s *Slots[K]) releaseLocked(client K, kind string) {
	s.addRunning(client, kind, -1)
	for s.running < s.cfg.Total && s.grantNext() {
	}
}

// grantNext gives a slot to the first waiting request that the limits allow, and moves
// its client and its kind to the back of their queues. It reports whether there was
// such a request.
func (s *Slots[K]) grantNext() bool {
	for i, c := range s.queues {
		for k, q := range c.kinds {
			if !s.canRun(c.client, q.kind) {
				continue
			}
			close(q.waiters[0])
			q.waiters = q.waiters[1:]
			c.kinds = slices.Delete(c.kinds, k, k+1)
			if len(q.waiters) > 0 {
				c.kinds = append(c.kinds, q)
			}
			s.queues = slices.Delete(s.queues, i, i+1)
			if len(c.kinds) > 0 {
				s.queues = append(s.queues, c)
			}
			s.addRunning(c.client, q.kind, 1)
			s.addWaiting(-1)
			return true
		}
	}
	return false
}

// find returns the index of the client's queue and, within it, of the kind's queue.
// An index is -1 if that queue doesn't exist.
func (s *Slots[K]) find(client K, kind string) (i, k int) {
	i = slices.IndexFunc(s.queues, func(c *clientQueue[K]) bool { return c.client == client })
	if i < 0 {
		return -1, -1
	}
	return i, slices.IndexFunc(s.queues[i].kinds, func(q *kindQueue) bool { return q.kind == kind })
}

func (s *Slots[K]) canRun(client K, kind string) bool {
	return s.running < s.cfg.Total && s.byClient[client] < s.cfg.PerClient &&
		(s.cfg.PerKind == 0 || s.byKind[kind] < s.cfg.PerKind)
}

func (s *Slots[K]) addRunning(client K, kind string, n int) {
	s.running += n
	s.byClient.add(client, n)
	if s.cfg.PerKind > 0 {
		s.byKind.add(kind, n)
	}
}

func (s *Slots[K]) addWaiting(n int) {
	s.waiting += n
	if s.cfg.OnWaiting != nil {
		s.cfg.OnWaiting(s.waiting)
	}
}
