package findmaster

import (
	"context"
	"time"

	"testudo/internal/cluster/election/masterport"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/wakeup"
)

// This file detects a master that accepts no new connections, although the worker's session still works.

const (
	// fixedPause is the time between two probes of a fixed Testudo master.
	fixedPause = 5 * time.Second
	// A master counts as closed once closedAfter probes in a row have failed, over at least closedTime.
	closedAfter = 3
	closedTime  = 9 * time.Second
)

// Closed says why a connected worker can't open a new connection. The zero value means that it can.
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

// Closed returns the lasting failure of the probes of the node to which the worker is connected, if any.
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
	sessionWorks := w.session != nil && time.Since(w.session.LastHeard()) < 2*probeTimeout
	counts := err != nil && sessionWorks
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

// watchFixed probes a fixed Testudo master until ctx ends. It returns errChanged once changed is closed.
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
