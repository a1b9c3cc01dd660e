package httpinput

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"testudo/internal/platform/admit"
)

const (
	// turnTime is how long a batch waits for its sender's backlog to shrink. Shippers time out after
	// five seconds or more.
	turnTime = 3 * time.Second
	// storeTime is how long a paced batch may wait for room.
	storeTime = 5 * time.Minute
	// syncTime is how long the disk may take for a batch, plus a second for each slowDisk bytes.
	syncTime = 10 * time.Second
	slowDisk = 2 << 20
	// smallBatch is the size that may go into the spool unchecked, like one read from an agent.
	smallBatch = 64 << 10
)

var (
	errBehind  = refuse(http.StatusTooManyRequests, "the analysis is behind, and the spool has no room for this sender; try again")
	errStalled = errors.New("this node's disk didn't take the batch in time; try again, which may repeat some events")
)

// store returns once a checked batch of size bytes is on disk. Nothing interrupts a write to a
// hanging disk, so another goroutine writes. That goroutine calls done when it no longer needs the
// batch, which may be after store has returned.
func (in *Input) store(ctx context.Context, sender Sender, parse batch, size int64, done func()) error {
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	diskTime := syncTime + time.Duration(size/slowDisk)*time.Second
	deadline := time.NewTimer(turnTime + diskTime)
	defer deadline.Stop()

	result := make(chan error, 1)
	in.writers.Go(func() {
		err := in.write(ctx, sender, parse, size, func() { deadline.Reset(storeTime + diskTime) })
		done()
		result <- err
	})
	select {
	case err := <-result:
		return err
	case <-deadline.C:
		return errStalled
	}
}

// write adds a batch to the spool, and syncs it. It calls extend if the batch has to wait for the analysis.
func (in *Input) write(ctx context.Context, sender Sender, parse batch, size int64, extend func()) error {
	isPaced, release, err := in.admit(ctx, sender, size)
	if err != nil {
		return err
	}
	if isPaced {
		extend()
	}
	w := newWriter(sender, func(message []byte) error {
		if isPaced {
			if err := in.cfg.Spool.Pace(ctx, message); err != nil {
				return err
			}
		}
		return in.cfg.Spool.Add(ctx, message)
	})
	return in.cfg.Spool.SyncAfter(func() error {
		defer release()
		if err := parse(w); err != nil {
			return fmt.Errorf("the spool took only the first %d events, which a retry repeats: %w", w.events, err)
		}
		return nil
	})
}

// admit reserves room for a whole batch, so that a refusal stores nothing. Large batches leave a
// quarter of the spool to other inputs. A batch that might never fit is paced instead: it flows
// through its sender's share while the analysis runs.
func (in *Input) admit(ctx context.Context, sender Sender, size int64) (isPaced bool, release func(), err error) {
	ctx, cancel := context.WithTimeout(ctx, turnTime)
	defer cancel()
	if in.cfg.Spool.Pace(ctx, sender.header()) != nil {
		return false, nil, errBehind
	}
	if size <= smallBatch {
		return false, func() {}, nil
	}
	release, err = in.storing.Take(sender.Name, size, func(_, total admit.Usage) error {
		if now := in.cfg.Spool.Statistics(); now.Used+total.Bytes+size > now.Limit-now.Limit/4 {
			return errBehind
		}
		return nil
	})
	if err == nil || size <= in.cfg.Spool.Statistics().Limit/8 {
		return false, release, err
	}
	release, err = in.storing.Take(sender.Name, 0, func(own, _ admit.Usage) error {
		if own.Requests > 0 {
			return errBehind
		}
		return nil
	})
	return true, release, err
}
