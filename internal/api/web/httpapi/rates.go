package httpapi

import (
	"net/netip"
	"sync"
	"time"
)

// eventsPerMinute limits each user's calls of /events. It doesn't apply if the API's
// request limit is turned off.
const eventsPerMinute = 30

// rates holds the per-minute rate limiters. Unauthenticated clients are counted in a
// separate table, so they can't use up a user's quota or evict a user's counter.
type rates struct {
	users, events *counter[string]
	strangers     *counter[netip.Addr] // requests without a valid token
}

func newRates(perMinute, clients int) *rates {
	if perMinute <= 0 {
		return &rates{}
	}
	return &rates{
		users: newCounter[string](perMinute, clients), events: newCounter[string](eventsPerMinute, clients),
		strangers: newCounter[netip.Addr](perMinute, clients),
	}
}

// counter counts each client's requests in a one-minute window, which starts with the
// client's first request. A nil counter allows everything.
type counter[K comparable] struct {
	limit, clients int

	mu      sync.Mutex
	windows map[K]window
	swept   time.Time
}

type window struct {
	start time.Time
	count int
}

func newCounter[K comparable](limit, clients int) *counter[K] {
	return &counter[K]{limit: limit, clients: clients, windows: map[K]window{}}
}

// take counts a request. It returns by how many requests the client now exceeds the limit,
// or 0 if the request is allowed. wait is the time until the client's count resets.
func (c *counter[K]) take(client K) (excess int, wait time.Duration) {
	if c == nil {
		return 0, 0
	}
	now := time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	w, known := c.windows[client]
	if !known {
		c.makeRoom(now)
	}
	if now.Sub(w.start) >= time.Minute {
		w = window{start: now}
	}
	w.count++
	c.windows[client] = w
	return max(w.count-c.limit, 0), time.Minute - now.Sub(w.start)
}

// makeRoom removes the expired windows once a minute. If the table is still full, it
// forgets a random client rather than refuse a new one.
func (c *counter[K]) makeRoom(now time.Time) {
	if now.Sub(c.swept) >= time.Minute {
		c.swept = now
		for client, w := range c.windows {
			if now.Sub(w.start) >= time.Minute {
				delete(c.windows, client)
			}
		}
	}
	if len(c.windows) < c.clients {
		return
	}
	for client := range c.windows {
		delete(c.windows, client)
		return
	}
}
