package service

import (
	"context"
	"time"

	"testudo/internal/platform/lifecycle"
)

// stuckTime is how long a worker may have events without finishing one.
const stuckTime = 30 * time.Second

// IsAnalysing reports whether events become alerts: the service runs, isn't paused, can write alerts,
// and none of its workers is stuck. It is also true without events. It never blocks.
func (s *Service) IsAnalysing() bool {
	return s.Running() && !s.isPaused() && !s.IsStalled() && s.stuckFor.Load() < int64(stuckTime)
}

// progress is a worker's state at the last measurement.
type progress struct {
	finished uint64
	stuckFor time.Duration
}

// watchProgress measures how long any worker has been stuck, until ctx ends. It counts its own ticks,
// so a pause of the whole process doesn't count.
func (s *Service) watchProgress(ctx context.Context) error {
	workers := make([]progress, len(s.workers))
	for lifecycle.WaitTick(ctx, time.Second) {
		s.stuckFor.Store(int64(s.measureProgress(workers, time.Second)))
	}
	return nil
}

// measureProgress updates the progress of each worker, and returns the longest stuckFor. passed is the
// time since the last call.
func (s *Service) measureProgress(workers []progress, passed time.Duration) (longest time.Duration) {
	for i, w := range s.workers {
		now := progress{finished: w.counter.finished()}
		hasEvents := w.hasBatch.Load() || s.spool.Waiting(w.index) > 0
		if hasEvents && now.finished == workers[i].finished && !s.isPaused() {
			now.stuckFor = workers[i].stuckFor + passed
		}
		workers[i] = now
		longest = max(longest, now.stuckFor)
	}
	return longest
}

// finished returns the number of messages that the worker has analysed or refused.
func (c *counter) finished() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.total.received + c.total.refused
}
