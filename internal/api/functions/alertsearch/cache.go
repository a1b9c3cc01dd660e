package alertsearch

import (
	"context"
	"errors"
	"sync"
	"time"
)

// cache lets callers share one computation for each key. A caller gets the shared result if
// it asks while the computation runs, or shortly afterwards. Errors aren't cached.
type cache[V any] struct {
	keep  time.Duration
	limit int // maximum number of keys

	mu      sync.Mutex
	results map[string]*cached[V]
}

type cached[V any] struct {
	done    chan struct{} // closed when value and err are set
	value   V
	err     error
	expires time.Time // zero while the computation runs; guarded by cache.mu
}

var errAbandoned = errors.New("the computation was abandoned")

// get returns the value for key. It calls compute unless another caller is computing the
// value or recently has.
func (c *cache[V]) get(ctx context.Context, key string, compute func(context.Context) (V, error)) (V, error) {
	for {
		r, isNew := c.find(key)
		if isNew {
			return c.fill(ctx, r, compute)
		}
		select {
		case <-r.done:
			if !errors.Is(r.err, errAbandoned) {
				return r.value, r.err
			}
		case <-ctx.Done():
			var none V
			return none, ctx.Err()
		}
	}
}

// drop makes the next caller compute the value for key again.
func (c *cache[V]) drop(key string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.results, key)
}

func (c *cache[V]) find(key string) (r *cached[V], isNew bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	expired := func(r *cached[V]) bool { return !r.expires.IsZero() && !now.Before(r.expires) }
	if r = c.results[key]; r != nil && !expired(r) {
		return r, false
	}
	if c.results == nil {
		c.results = map[string]*cached[V]{}
	}
	for key, old := range c.results {
		if expired(old) {
			delete(c.results, key)
		}
	}
	r = &cached[V]{done: make(chan struct{}), err: errAbandoned}
	for other := range c.results { // drop any others to make room
		if len(c.results) >= c.limit {
			delete(c.results, other)
		}
	}
	c.results[key] = r
	return r, true
}

// fill computes r. If this caller gives up, one of the waiting callers starts over.
func (c *cache[V]) fill(ctx context.Context, r *cached[V], compute func(context.Context) (V, error)) (V, error) {
	defer func() {
		c.mu.Lock()
		r.expires = time.Now()
		if r.err == nil {
			r.expires = r.expires.Add(c.keep)
		}
		c.mu.Unlock()
		close(r.done)
	}()
	value, err := compute(ctx)
	if ctx.Err() != nil {
		return value, ctx.Err()
	}
	r.value, r.err = value, err
	return value, err
}
