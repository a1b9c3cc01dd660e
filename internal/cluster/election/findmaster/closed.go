package findmaster

import (
	"context"
	"time"

	"testudo/internal/cluster/election/masterport"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/wakeup"
)

// This file deals with a master that takes no new connections, while the worker's old one lasts.

const (
	// fixedPause is the time between two probes of a fixed Testudo master.
	fixedPause = 5 * time.Second
	// closedAfter is how many probes in a row must fail, and closedTime for how long.
	closedAfter = 3
	closedTime  = 9 * time.Second
)

// Closed says that a connected worker couldn't connect again. The zero value means that it could.
type Closed struct {
	Address string // of the master, or of the standby that relays
	Err     error  // of the latest probe
}

// failedProbes counts the probes of the route's node that have failed in a row.
type failedProbes struct {
	Closed
	count int
	since time.Time
}

// Closed returns the result of the latest probes of the node to which the worker is connected.
func (w *Worker) Closed() Closed {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.session == nil || w.failed.count < closedAfter || time.Since(w.failed.since) < closedTime {
		return Closed{}
	}
	return w.failed.Closed
}

// noteProbe records the result of a probe of the route's node. A failure counts only while the session
// works, because a master that is paused or dead is another fault.
func (w *Worker) noteProbe(address string, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	counts := err != nil && w.session != nil && time.Since(w.session.LastHeard()) < 2*probeTimeout
	if !counts || w.failed.Address != address {
		w.failed = failedProbes{}
	}
	if !counts {
		return
	}
	if w.failed.count == 0 {
		w.failed.since = time.Now()
	}
	w.failed.Closed = Closed{address, err}
	w.failed.count++
}

// watchFixed probes a fixed Testudo master until ctx ends, or returns errChanged.
func (w *Worker) watchFixed(ctx context.Context, address string, changed <-chan struct{}) error {
	for wakeup.WaitUntil(ctx, changed, lifecycle.Tick(fixedPause)) {
		if wakeup.IsClosed(changed) {
			return errChanged
		}
		limited, cancel := context.WithTimeout(ctx, probeTimeout)
		_, err := masterport.Probe(limited, w.cfg.Dial, address, w.cfg.Cluster)
		cancel()
		if err != nil {
			w.MasterAnswers(ctx) // an answer updates the session's LastHeard
		}
		w.noteProbe(address, err)
	}
	return nil
}
