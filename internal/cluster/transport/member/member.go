package member

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/identity"
	"testudo/internal/platform/wakeup"
)

var (
	errReplaced = errors.New("replaced by a newer connection of the same worker")
	errSilent   = errors.New("no keep-alives")
)

// Member describes a connected worker.
type Member struct {
	Name          string
	Type          string
	Version       string
	Address       string
	Connected     time.Time
	LastKeepAlive time.Time // zero until the first keep-alive
	Testudo       bool
	Identity      *identity.Peer // nil if the worker uses the shared key
}

type member struct {
	isUpgraded bool // the worker had an older release at its last connection

	name      string
	hello     session.Hello
	address   string
	session   *session.Session
	connected time.Time
	echoed    atomic.Int64  // time of the worker's last keep-alive (echo-c), in Unix nanoseconds
	farewell  *farewell     // used only by the goroutine that serves the session
	isLeaving atomic.Bool   // see Master.Release
	gone      chan struct{} // closed when the name is free again

	probe   sync.Mutex // guards probing
	probing *probe
}

// probe checks whether a connected worker is still alive when another connection claims
// its name. If several connections claim the name at once, they share one probe.
type probe struct {
	done  chan struct{}
	alive bool
}

func newMember(h session.Hello, s *session.Session) *member {
	return &member{name: h.Name, hello: h, address: hostOf(s.RemoteAddr()), session: s, connected: time.Now(), gone: make(chan struct{})}
}

// presents returns the worker's version, which may have changed since its hello.
func (w *member) presents() string { return cmp.Or(w.session.ChangedVersion(), w.hello.Version) }

func (w *member) keepAlive(_ context.Context, _ *session.Session, payload []byte) (session.Reply, error) {
	w.echoed.Store(time.Now().UnixNano())
	return session.Reply{Command: "ok-m", Payload: payload}, nil
}

// lastHeard returns when the worker last sent a frame. Any frame counts, so that a
// worker that is busy sending is not considered dead.
func (w *member) lastHeard() time.Time { return w.session.LastHeard() }

// alive reports whether the worker answers a keep-alive within limit.
func (w *member) alive(ctx context.Context, limit time.Duration) bool {
	w.probe.Lock()
	p := w.probing
	if p == nil {
		p = &probe{done: make(chan struct{})}
		w.probing = p
		w.session.Go(func(ctx context.Context) { w.ask(ctx, p, limit) })
	}
	w.probe.Unlock()
	select {
	case <-p.done:
		return p.alive
	case <-w.session.Done():
		return false
	case <-ctx.Done():
		return true // shutting down: report it as alive, so that its connection isn't replaced
	}
}

// Responds reports whether the worker of s answers a keep-alive within limit. A keep-alive overtakes
// queued requests, so a busy worker answers it too.
func Responds(ctx context.Context, s *session.Session, limit time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	_, err := s.RequestControl(ctx, "echo-m", []byte("keepalive"))
	var remote *session.RemoteError
	return err == nil || errors.As(err, &remote)
}

func (w *member) ask(ctx context.Context, p *probe, limit time.Duration) {
	p.alive = Responds(ctx, w.session, limit)
	w.probe.Lock()
	w.probing = nil
	w.probe.Unlock()
	close(p.done)
}

// registry is the table of connected workers.
type registry struct {
	mu     sync.Mutex
	byName map[string]*member
	order  []*member
}

// add registers w and returns nil. If the name is in use, it returns the existing
// member instead.
func (r *registry) add(w *member) *member {
	r.mu.Lock()
	defer r.mu.Unlock()
	if old, inUse := r.byName[w.name]; inUse {
		return old
	}
	r.byName[w.name] = w
	r.order = append(r.order, w)
	return nil
}

func (r *registry) remove(w *member) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byName[w.name] != w {
		return
	}
	delete(r.byName, w.name)
	r.order = slices.DeleteFunc(r.order, func(o *member) bool { return o == w })
	close(w.gone)
}

// removeWait waits until an ended session has left the registry.
func (r *registry) removeWait(ctx context.Context, w *member) {
	wakeup.Wait(ctx, w.gone)
}

func (r *registry) has(name string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.byName[name] != nil
}

func (r *registry) all() []*member {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.order)
}

func (r *registry) list() []Member {
	all := r.all()
	list := make([]Member, 0, len(all))
	for _, w := range all {
		m := Member{
			Name: w.name, Type: w.hello.Type, Version: w.presents(),
			Address: w.address, Connected: w.connected,
			Testudo: w.session.PeerIsTestudo(),
		}
		if peer, ok := w.session.Identity(); ok {
			m.Identity = &peer
		}
		if at := w.echoed.Load(); at != 0 {
			m.LastKeepAlive = time.Unix(0, at)
		}
		list = append(list, m)
	}
	return list
}

func isOrderly(err error) bool {
	_, dismissed := errors.AsType[Dismissal](err)
	return dismissed || err == nil || errors.Is(err, io.EOF) || errors.Is(err, errReplaced) || errors.Is(err, errSilent)
}
