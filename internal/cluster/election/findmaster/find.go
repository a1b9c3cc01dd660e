package findmaster

import (
	"context"
	"errors"
	"slices"
	"time"

	"testudo/internal/cluster/election/masterport"
	"testudo/internal/cluster/transport/member"
)

const (
	// directTime is how long the worker looks for a direct connection before it accepts a
	// relay. Standbys report the dead master until the election ends, and then the new one
	// before it is ready. So a worker that took a relay at once would connect twice at each
	// failover.
	directTime = 2 * time.Second

	// A worker without a master probes each node every quickPause. After quickTime the
	// cause is unlikely to be an election, so the worker slows down to slowPause.
	quickPause = 50 * time.Millisecond
	quickTime  = 30 * time.Second
	slowPause  = 250 * time.Millisecond
)

// Find implements member.Finder. If the worker has neither a list of masters nor seeds,
// Find returns the configured address without probing.
func (w *Worker) Find(ctx context.Context, configured string) (member.Route, error) {
	w.configured = configured
	if better := w.better; better != nil {
		w.better = nil
		return *better, nil
	}
	if w.searchBegan.IsZero() {
		w.searchBegan = time.Now()
	}
	for {
		w.mu.Lock()
		all, changed := w.newTargets(configured), w.changed.Next()
		w.mu.Unlock()
		route, err := member.Route{Address: configured}, error(nil)
		if all != nil {
			route, err = w.search(ctx, all, changed)
		}
		if err == nil || ctx.Err() != nil {
			w.searchBegan = time.Time{}
		}
		if !errors.Is(err, errChanged) {
			return route, err
		}
	}
}

// Reject implements member.Finder. Probes aren't authenticated, so a revoked node with a high term
// would lure the worker away again and again. The worker now tries it only if it finds no other.
func (w *Worker) Reject(route member.Route) {
	if route.Term != 0 {
		w.rejected.Store(&route)
	}
}

// errChanged ends a search or a watch, so that it restarts with the new list or session.
var errChanged = errors.New("the list or the session has changed")

// search probes the nodes until it finds the master. It gives up after directTime.
func (w *Worker) search(ctx context.Context, all targets, changed <-chan struct{}) (member.Route, error) {
	pause := quickPause
	if time.Since(w.searchBegan) >= quickTime {
		pause = slowPause
	}
	results, stop := w.probeAll(ctx, all, pause, false)
	defer stop()
	limit := time.NewTimer(directTime)
	defer limit.Stop()
	for {
		select {
		case t := <-results:
			if t.Role == masterport.Master {
				return t.route(), nil // if this master was just deposed, Watch finds its successor
			}
			all[all.index(t.Address)] = t
			if t.Role == masterport.Plain && !slices.ContainsFunc(all, mayElect) {
				return w.fallBack(all)
			}
		case <-limit.C:
			return w.fallBack(all)
		case <-changed:
			return member.Route{}, errChanged
		case <-ctx.Done():
			return member.Route{}, ctx.Err()
		}
	}
}

// mayElect reports whether a node takes part in elections, or hasn't answered a probe yet.
func mayElect(t target) bool {
	return t.Role != masterport.Plain && t.Role != masterport.Foreign && !t.unreachable()
}

// fallBack chooses a route if no node says that it is the master. It prefers a standby that
// relays, and then a master without failover. If no node answers at all, it tries the nodes
// whose probes timed out, because a connection gets more time than a probe.
func (w *Worker) fallBack(all targets) (member.Route, error) {
	if relay, found := all.best(masterport.Standby); found {
		return relay.route(), nil
	}
	if route := w.rejected.Swap(nil); route != nil { // it may have joined again
		return *route, nil
	}
	candidates := all.filter(func(t target) bool { return t.Role == masterport.Plain })
	if _, electing := all.best(masterport.Waiting); len(candidates) == 0 && !electing {
		candidates = all.filter(mayElect)
	}
	if len(candidates) == 0 {
		return member.Route{}, errors.New(all.String())
	}
	w.turn++
	return candidates[w.turn%len(candidates)].route(), nil
}
