package wazuhversion

import (
	"sync"
	"sync/atomic"

	"testudo/internal/platform/wakeup"
)

// Current holds a release that can change while the node runs. A nil or zero Current holds
// [Baseline].
type Current struct {
	value atomic.Value // a Release; over a hundred packages would compile an atomic.Pointer again

	mu      sync.Mutex
	changed wakeup.Broadcast
}

// NewCurrent returns a Current that holds r.
func NewCurrent(r Release) *Current {
	c := new(Current)
	c.value.Store(r)
	return c
}

// Get returns the release.
func (c *Current) Get() Release {
	if c != nil {
		if r, isSet := c.value.Load().(Release); isSet {
			return r
		}
	}
	return Baseline
}

// Set replaces the release. If the new release differs from the old one, Set closes the
// channels returned by Changed.
func (c *Current) Set(r Release) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.value.Swap(r) != r {
		c.changed.Notify()
	}
}

// Changed returns a channel that is closed at the next change. Call it before Get, so that
// no change is missed.
func (c *Current) Changed() <-chan struct{} {
	if c == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.changed.Next()
}
