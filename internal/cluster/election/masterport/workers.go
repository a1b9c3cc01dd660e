package masterport

import (
	"context"
	"log/slog"
	"net"

	"testudo/internal/platform/lifecycle"
)

// route says where workers' connections go. With neither a listener nor an address, there
// is no master. A route never changes: the port replaces it.
type route struct {
	term    uint64
	address string    // the master's address, if it is another node
	local   *listener // set if this node is the master

	ctx    context.Context // ends when the route is replaced
	cancel context.CancelFunc
}

func newRoute(term uint64, address string, local *listener) *route {
	r := &route{term: term, address: address, local: local}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	return r
}

// bind returns a context that ends with ctx or with the route.
func (r *route) bind(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(r.ctx, cancel)
	return ctx, func() { stop(); cancel() }
}

func (p *Port) route() *route {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.current
}

// setRoute replaces the route, which closes all relayed connections. The caller holds p.mu.
func (p *Port) setRoute(term uint64, address string, local *listener) {
	if old := p.current; old.term != term || old.address != address || old.local != local {
		p.current = newRoute(term, address, local)
		old.cancel()
	}
}

// Lead makes this node the master of a term, until the returned listener is closed. The
// listener gets the workers' connections. For a relayed one, RemoteAddr is the worker's
// address and not the relay's.
//
// Probes report a master only from the first call of Accept, so the caller may call Lead
// before it is ready for workers. Lead closes the listener of an earlier call.
func (p *Port) Lead(term uint64) net.Listener {
	l := newListener(p.cfg.Listener.Addr())
	whileLeading := func(f func()) func() {
		return func() {
			p.mu.Lock()
			defer p.mu.Unlock()
			if p.workers == l {
				f()
			}
		}
	}
	l.onAccept = whileLeading(func() { p.setRoute(term, "", l) })
	l.onClose = whileLeading(p.stopLeading)

	p.mu.Lock()
	defer p.mu.Unlock()
	// Forget the master given to Follow, unless it has a higher term and so has already
	// replaced this node.
	if p.followed.term <= term {
		p.followed.address = ""
	}
	p.stopLeading()
	p.workers = l
	p.setRoute(term, "", nil)
	if p.stopped {
		p.stopLeading()
	}
	return l
}

// stopLeading closes the listener that Lead returned, if there is one. The caller holds
// p.mu.
func (p *Port) stopLeading() {
	if p.workers != nil {
		p.workers.shut()
		p.workers = nil
		p.setRoute(p.followed.term, p.followed.address, nil)
	}
}

// Follow relays workers' connections to another node, the master of the given term. An
// empty address means that there is no master: a connection then waits up to 3 s for a
// master. A change of term or address closes the relayed connections.
//
// If the listener that Lead returned is still open, Follow takes effect only when that
// listener is closed.
func (p *Port) Follow(term uint64, address string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.followed.term, p.followed.address = term, address
	if p.workers == nil {
		p.setRoute(term, address, nil)
	}
}

// serveWorker passes a worker's connection to the master. It reads nothing from the
// connection until a master has taken it, so it can try one route after another.
func (p *Port) serveWorker(v *visitor, conn net.Conn) {
	hold, cancel := context.WithTimeout(v.ctx, holdTime)
	defer cancel()
	var failure error
	for hold.Err() == nil {
		r := p.route()
		ctx, cancel := r.bind(hold)
		var done bool
		switch {
		case r.local != nil:
			done = r.local.deliver(ctx, v, conn)
		case r.address != "":
			if failure = p.relay(ctx, r, v, conn); failure != nil {
				lifecycle.Sleep(ctx, retryTime)
			}
			done = failure == nil
		default:
			<-ctx.Done()
			failure = nil
		}
		cancel()
		if done {
			return
		}
	}
	switch {
	case v.ctx.Err() != nil:
	case failure != nil:
		p.refuse(v, "relay", slog.LevelWarn, "Closed a worker's connection: this node can't relay it to the master", slog.Any("error", failure))
	default:
		p.refuse(v, "no_master", slog.LevelInfo, "Closed a worker's connection: there is no master at the moment")
	}
}
