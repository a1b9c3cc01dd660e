package enrolport

import (
	"container/list"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/time/rate"
)

const (
	// maxAddresses limits the number of tracked addresses. Beyond it, the least
	// recently seen address is dropped.
	maxAddresses = 16384
	// networkBits is the length of the IPv6 prefix that counts as one client. A single
	// host usually controls a whole /64.
	networkBits = 64
)

// rates limits the connection rate of each client address.
type rates struct {
	limit rate.Limit // negative for no limit
	burst int

	mu     sync.Mutex
	known  map[netip.Addr]*list.Element
	recent *list.List // elements are *visitor, least recently seen first
}

type visitor struct {
	address netip.Addr
	limiter *rate.Limiter
}

func newRates(limit float64, burst int) *rates {
	return &rates{limit: rate.Limit(limit), burst: burst, known: make(map[netip.Addr]*list.Element), recent: list.New()}
}

// allow records a connection from a and reports whether it is within the limit.
func (r *rates) allow(a netip.Addr, now time.Time) bool {
	if r.limit < 0 {
		return true
	}
	if a.Is6() {
		if network, err := a.Prefix(networkBits); err == nil {
			a = network.Addr()
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	e := r.known[a]
	if e == nil {
		e = r.recent.PushBack(&visitor{a, rate.NewLimiter(r.limit, r.burst)})
		r.known[a] = e
		if len(r.known) > maxAddresses {
			oldest := r.recent.Front()
			delete(r.known, r.recent.Remove(oldest).(*visitor).address)
		}
	} else {
		r.recent.MoveToBack(e)
	}
	return e.Value.(*visitor).limiter.AllowN(now, 1)
}
