package member

import (
	"context"
	"log/slog"
	"net"
	"time"

	"testudo/internal/platform/lifecycle"
)

// Route says how a worker reaches the master: directly or through a relay.
type Route struct {
	Address string // HOST:PORT to connect to
	Through string // the node at Address, if it relays to the master; otherwise empty
	Term    uint64 // the master's term; 0 if it is unknown or the master isn't elected
}

// attrs describes the route to an elected master for the log.
func (r Route) attrs() []slog.Attr {
	switch {
	case r.Through != "":
		return []slog.Attr{slog.String("through", r.Through), slog.Uint64("term", r.Term)}
	case r.Term != 0:
		return []slog.Attr{slog.String("master", r.Address), slog.Uint64("term", r.Term)}
	}
	return nil
}

// Finder locates the master in a cluster that elects it. A Worker never calls Find and
// Watch at the same time.
type Finder interface {
	// Find returns the route for the next attempt; configured is the address from
	// WorkerConfig. If it finds no master within a few seconds, it returns an error, and
	// is called again at once.
	Find(ctx context.Context, configured string) (Route, error)

	// Watch blocks until there is a reason to leave the route, and returns that reason. It
	// returns nil when ctx ends. It calls learn when it finds out more about the route.
	Watch(ctx context.Context, route Route, learn func(Route)) error

	// Reject says that a route leads to a node that may not be the master. Watch may be running.
	Reject(Route)
}

// Dial connects to another node's cluster port, with TCP keep-alives.
func Dial(ctx context.Context, address string) (net.Conn, error) {
	d := net.Dialer{Timeout: 20 * time.Second, KeepAliveConfig: keepAlive, Control: controlSocket}
	return d.DialContext(ctx, "tcp", address)
}

// Route returns the route of the current session or the latest attempt. Before the first
// attempt, it has the configured address.
func (w *Worker) Route() Route { return *w.route.Load() }

// Through returns the name of the node that relays the current session. It is empty if the
// worker is connected directly, or not at all.
func (w *Worker) Through() string {
	if w.Connected().IsZero() {
		return ""
	}
	return w.Route().Through
}

func (w *Worker) setRoute(r Route) { w.route.Store(&r) }

const noMasterRemedy = "Start a majority of the master-eligible nodes, and check the network to them. " +
	"'testudo ctl masters' on one of them shows their state."

// findRoute sets the route of the next attempt. It returns false if there is no master.
func (w *Worker) findRoute(ctx context.Context) bool {
	if w.cfg.Finder == nil {
		return true
	}
	route, err := w.cfg.Finder.Find(ctx, w.configuredAddress())
	switch {
	case ctx.Err() != nil:
		return false
	case err != nil:
		w.fail("no master is elected or reachable: "+err.Error(), noMasterRemedy+" "+MovedRemedy, nil)
		w.trouble.Fail(w.cfg.Log, slog.LevelWarn, "Can't find a master; still looking.", slog.Any("nodes", err))
		return false
	}
	w.setRoute(route)
	return true
}

// connectWatched is like connect, but ends the attempt as soon as the Finder has a better
// route. moved reports whether that happened.
func (w *Worker) connectWatched(ctx context.Context) (welcome, moved bool) {
	if w.cfg.Finder == nil {
		return w.connect(ctx), false
	}
	attempt, cancel := context.WithCancel(ctx)
	left := make(chan error, 1)
	go func() {
		defer cancel()
		left <- w.cfg.Finder.Watch(attempt, w.Route(), w.setRoute)
	}()
	welcome = w.connect(attempt)
	cancel()
	reason := <-left
	if reason != nil && welcome {
		w.cfg.Log.Info("Closed the connection to connect anew: " + reason.Error() + ".")
	}
	return welcome, reason != nil
}

// wait sleeps for pause between connection attempts. It returns early if the Finder finds a
// better route.
func (w *Worker) wait(ctx context.Context, pause time.Duration) {
	if w.cfg.Finder == nil {
		lifecycle.Sleep(ctx, pause)
		return
	}
	ctx, cancel := context.WithTimeout(ctx, pause)
	defer cancel()
	_ = w.cfg.Finder.Watch(ctx, w.Route(), func(Route) {}) // ignore the reason to switch; the next attempt logs the new route
}
