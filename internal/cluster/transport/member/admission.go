package member

import (
	"net"
	"sync"
	"time"

	"testudo/internal/platform/admit"
)

// AdmissionLimits bounds the connections of a master. A stranger is a connection whose
// hello has not been accepted yet. Many workers may share one address.
type AdmissionLimits struct {
	Connections         int // maximum number of connections in total
	PerAddress          int // maximum number of connections from one address
	StrangersPerAddress int // maximum number of connections from one address without an accepted hello
}

// limitConnections is the name of the limit on the total number of connections, as used
// in logs and metrics.
const limitConnections = "connections"

// admission counts connections by address.
type admission struct {
	limits AdmissionLimits
	conns  admit.Conns[*visitor] // a connection counts as idle, and may be evicted, until it sends a hello

	mu        sync.Mutex
	byAddress map[string]*addressCount
}

type addressCount struct{ all, strangers int }

// enter admits a new connection, or returns the name of the limit that it would exceed.
// hangUp must close the connection, so that its owner calls leave.
func (a *admission) enter(addr net.Addr, hangUp func()) (*visitor, string) {
	key := hostOf(addr)
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.byAddress == nil {
		a.byAddress = make(map[string]*addressCount)
	}
	c := a.byAddress[key]
	if c == nil {
		c = new(addressCount)
	}
	v := &visitor{admission: a, key: key, count: c, stranger: true, hangUp: hangUp, gone: make(chan struct{})}
	switch {
	case c.all >= a.limits.PerAddress:
		return nil, "connections_per_address"
	case c.strangers >= a.limits.StrangersPerAddress:
		return nil, "strangers_per_address"
	case !a.conns.Add(v, a.limits.Connections):
		return nil, limitConnections
	}
	a.byAddress[key] = c
	c.all++
	c.strangers++
	return v, ""
}

// evict makes room under the given limit for a new connection from addr. It closes the
// oldest connection that counts towards that limit and has sent no hello, and waits
// until it is gone. It returns that connection, or nil if there is none.
func (a *admission) evict(addr net.Addr, limit string) *visitor {
	key := hostOf(addr)
	oldest, ok := a.conns.Evict(func(v *visitor, _ time.Time) bool { return limit == limitConnections || v.key == key })
	if !ok {
		return nil
	}
	oldest.hangUp()
	<-oldest.gone
	return oldest
}

// visitor is one admitted connection.
type visitor struct {
	admission *admission
	key       string
	count     *addressCount
	stranger  bool
	hangUp    func()
	gone      chan struct{} // closed by leave
}

// protect exempts the connection from eviction. It returns false if the connection has
// already been evicted.
func (v *visitor) protect() bool { return v.admission.conns.MarkBusy(v) }

// known records that the connection's hello was accepted, so that it stops counting
// towards AdmissionLimits.StrangersPerAddress.
func (v *visitor) known() {
	v.admission.mu.Lock()
	defer v.admission.mu.Unlock()
	if v.stranger {
		v.stranger = false
		v.count.strangers--
	}
}

func (v *visitor) leave() {
	defer close(v.gone)
	v.protect()
	v.known()
	a := v.admission
	a.mu.Lock()
	defer a.mu.Unlock()
	a.conns.Remove(v)
	v.count.all--
	if v.count.all == 0 {
		delete(a.byAddress, v.key)
	}
}

func hostOf(addr net.Addr) string {
	host, _, err := net.SplitHostPort(addr.String())
	if err != nil {
		return addr.String()
	}
	return host
}
