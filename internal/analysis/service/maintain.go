package service

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/spool"
	"testudo/internal/platform/lifecycle"
)

// maintain calls Spool.Maintain once a second until ctx ends. That also syncs the output files.
func (s *Service) maintain(ctx context.Context) {
	for lifecycle.WaitTick(ctx, time.Second) {
		s.spool.Maintain()
	}
}

// restoreMemory creates the engine's workers, and gives them what they remembered before the
// last stop or crash. It returns the correlator.
func (s *Service) restoreMemory() (correlator *engine.Correlator, err error) {
	workers := make([]*engine.Worker, len(s.workers))
	for i, w := range s.workers {
		w.engine = s.engine.Worker()
		workers[i] = w.engine
	}
	correlator = s.engine.Correlator()
	s.memory = s.engine.Memory(workers, correlator)
	s.measureBacklog(time.Now())
	if err := s.memory.Restore(s.spool.LoadMemory); err != nil {
		return nil, fmt.Errorf("read the counts of frequency rules: %w", err)
	}
	return correlator, s.spool.SaveMemory(s.memory.Snapshot())
}

// compactMemory replaces the saved changes of the rules' memory with a snapshot whenever they
// have grown large, until ctx ends.
func (s *Service) compactMemory(ctx context.Context) error {
	for lifecycle.WaitTick(ctx, time.Second) {
		if s.engine.HasCorrelations() && !s.IsStalled() && !s.isPaused() {
			s.closeWindows(ctx)
		}
		var remembered int64
		for _, u := range s.engine.MemoryUsage() {
			remembered += u.Bytes
		}
		if s.IsStalled() || !s.spool.IsSnapshotDue(remembered) {
			continue
		}
		if err := s.saveMemory(); err != nil {
			s.diskFailures.Fail(s.log, slog.LevelWarn, "Can't shorten the saved counts of frequency rules; their file keeps growing.", slog.Any("err", err))
		}
	}
	return nil
}

func (s *Service) saveMemory() error {
	s.using.Lock()
	defer s.using.Unlock()
	defer s.pause()()
	if !s.output.Writer().Commit() {
		return nil
	}
	return s.spool.SaveMemory(s.memory.Snapshot())
}

// IsStalled reports whether alerts can't be written, for example because the disk is full.
func (s *Service) IsStalled() bool { return s.isStalled.Load() }

// Worked returns the time that all workers together have spent on events.
func (s *Service) Worked() time.Duration { return time.Duration(s.worked.Load()) }

// Delay returns the longest time that an event of the workers' current batches has waited in the spool.
func (s *Service) Delay() (longest time.Duration) {
	for _, w := range s.workers {
		longest = max(longest, time.Duration(w.delay.Load()))
	}
	return longest
}

func (s *Service) setStalled(isStalled bool) {
	if !s.IsStalled() {
		s.unwrittenSince.Store(time.Now().Add(-stallMargin - s.Backlog()).Unix())
	}
	if s.isStalled.Swap(isStalled) != isStalled && s.c.Stalled != nil {
		s.c.Stalled(isStalled)
	}
}

// watchOutput keeps IsStalled up to date until ctx ends.
func (s *Service) watchOutput(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-lifecycle.Tick(time.Second): // a write that hangs isn't reported
		case <-s.reported:
		}
		s.setStalled(s.output.Writer().Failure() != nil)
	}
}

// measureBacklog tells the engine the age of the oldest waiting event, and returns the
// backlogs of the flooding senders.
func (s *Service) measureBacklog(now time.Time) []spool.Backlog {
	floods, oldest := s.spool.Backlogs(now)
	s.engine.SetBacklog(now.Sub(oldest))
	s.backlogAge.Store(int64(now.Sub(oldest).Truncate(time.Second)))
	return floods
}
