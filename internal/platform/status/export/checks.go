package export

import (
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"
)

const (
	maxCheckers = 64
	// A client counts as a load balancer if the interval of its checks is in this range.
	minCheckInterval, maxCheckInterval = 90 * time.Millisecond, 6 * time.Second
	// failedChecks is the default of HAProxy's "fall".
	failedChecks = 3
	margin       = time.Second
)

// Checks records how often load balancers ask /readyz. The zero value is ready to use.
type Checks struct {
	mu       sync.Mutex
	checkers map[string]checker // by address and program
}

type checker struct {
	last time.Time
	// gaps are the latest times between two checks. They are uneven if the balancer checks the
	// node once for each of its ports.
	gaps [4]time.Duration
}

// note records a request. c may be nil.
func (c *Checks) note(r *http.Request, now time.Time) {
	if c == nil {
		return
	}
	host, _, _ := net.SplitHostPort(r.RemoteAddr)
	name := fmt.Sprintf("%s %.64s", host, r.UserAgent())
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.checkers == nil {
		c.checkers = map[string]checker{}
	}
	maps.DeleteFunc(c.checkers, func(_ string, k checker) bool { return now.Sub(k.last) > maxCheckInterval })

	k, known := c.checkers[name]
	if !known && len(c.checkers) >= maxCheckers {
		return
	}
	if known {
		copy(k.gaps[1:], k.gaps[:])
		k.gaps[0] = now.Sub(k.last)
	}
	k.last = now
	c.checkers[name] = k
}

// NoticeTime returns how long the load balancers need to notice that the process isn't ready, or 0
// if none is asking.
func (c *Checks) NoticeTime(now time.Time) (longest time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, k := range c.checkers {
		gap := slices.Max(k.gaps[:])
		isRegular := k.gaps[1] > 0 && gap >= minCheckInterval && now.Sub(k.last) < 2*gap
		if isRegular {
			longest = max(longest, failedChecks*gap+margin)
		}
	}
	return longest
}
