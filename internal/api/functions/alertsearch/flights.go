package alertsearch

import (
	"context"
	"sync"
	"time"

	"testudo/internal/platform/lifecycle"
)

const (
	// maxFlights bounds the searches that use the indexer at once. Further ones wait.
	maxFlights = 8

	// flightLease is how long a flight lasts after a request, in expectation of the next one.
	flightLease = 5 * time.Second
)

// flight is a search that the nodes have answered, and that now waits for the indexer. The
// repeats of the search join it.
type flight struct {
	cancel context.CancelFunc
	done   chan struct{} // closed when whole is set
	sofar  *Result
	whole  *Result

	// Guarded by flights.mu.
	waiters int
	lease   *time.Timer
}

// flights holds the flights of an Indexer.
type flights struct {
	running sync.WaitGroup

	mu       sync.Mutex
	byKey    map[string]*flight
	isClosed bool
}

// start runs finish in a new flight, unless one has this key or there is no room, and waits like
// wait. sofar is the result until finish returns.
func (all *flights) start(ctx context.Context, key string, sofar *Result, finish func(context.Context) *Result) *Result {
	all.mu.Lock()
	if all.byKey[key] == nil && len(all.byKey) < maxFlights && !all.isClosed {
		ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
		f := &flight{cancel: cancel, done: make(chan struct{}), sofar: sofar}
		f.lease = time.AfterFunc(flightLease, func() { all.drop(key, f) })
		all.byKey[key] = f
		all.running.Go(func() {
			defer close(f.done)
			f.whole = finish(ctx)
			if ctx.Err() != nil {
				f.whole = sofar
			}
		})
	}
	all.mu.Unlock()
	if found := all.wait(ctx, key); found != nil {
		return found
	}
	lifecycle.Sleep(ctx, pollTime/4) // callers repeat at once
	return sofar
}

// wait returns the result of the flight with a key, after pollTime its result so far, or nil if
// there is no such flight. If ctx ends and nobody else waits, the flight is cancelled.
func (all *flights) wait(ctx context.Context, key string) *Result {
	all.mu.Lock()
	f := all.byKey[key]
	if f == nil {
		all.mu.Unlock()
		return nil
	}
	f.waiters++
	all.mu.Unlock()
	found := f.sofar
	select {
	case <-f.done:
		found = f.whole
	case <-time.After(pollTime):
	case <-ctx.Done():
	}
	all.mu.Lock()
	f.waiters--
	f.lease.Reset(flightLease)
	all.mu.Unlock()
	if found != f.sofar || ctx.Err() != nil {
		all.drop(key, f)
	}
	return found
}

// drop cancels and forgets a flight, unless a request is waiting for its result.
func (all *flights) drop(key string, f *flight) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if f.waiters == 0 && all.byKey[key] == f {
		f.cancel()
		f.lease.Stop()
		delete(all.byKey, key)
	}
}

func (all *flights) close() {
	all.mu.Lock()
	all.isClosed = true
	for _, f := range all.byKey {
		f.cancel()
		f.lease.Stop()
	}
	clear(all.byKey)
	all.mu.Unlock()
	all.running.Wait()
}
