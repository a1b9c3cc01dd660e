package member

import (
	"context"
	"net"
	"time"
)

// Route is a way to the master.
type Route struct {
	Address string // HOST:PORT to connect to
	Through string // the node at Address, if it relays to the master; otherwise empty
	Term    uint64 // the master's term; 0 if it is unknown or the master isn't elected
}

// Finder locates the master in a cluster that elects it. A Worker never calls two of its
// methods at the same time.
type Finder interface {
	// Find returns the route for the next attempt; configured is the address from
	// WorkerConfig. If it finds no master within a few seconds, it returns an error, and
	// is called again at once.
	Find(ctx context.Context, configured string) (Route, error)

	// Watch returns the reason to leave a route as soon as there is one, and nil when ctx
	// ends. It calls learn when it finds out more about the route.
	Watch(ctx context.Context, route Route, learn func(Route)) error
}

// Dial connects to another node's cluster port, with TCP keep-alives.
func Dial(ctx context.Context, address string) (net.Conn, error) {
	d := net.Dialer{Timeout: 20 * time.Second, KeepAliveConfig: keepAlive, Control: controlSocket}
	return d.DialContext(ctx, "tcp", address)
}

// Route returns the route of the current session or the latest attempt. Before the first
// attempt, it has the configured address.
func (w *Worker) Route() Route { return *w.route.Load() }
