package service

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/spool"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// senderFloods means that the named agents or devices send more than the node analyses
// (docs/reference/spool.md#floods).
var senderFloods = status.Declaration{
	Name:     "sender-floods",
	Severity: status.Warning,
	Title:    "A sender floods the analysis",
}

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

const (
	// floodAge is how long a flooding sender must have had a backlog before it is named.
	floodAge = 3 * time.Second
	maxNamed = 3
)

// watchFloods names the senders that send more than the node analyses, until ctx ends.
func (s *Service) watchFloods(ctx context.Context) error {
	var lines logging.Recurring
	for lifecycle.WaitTick(ctx, time.Second) {
		now := time.Now()
		text := describeFloods(s.measureBacklog(now), now)
		if text == "" || s.IsStalled() || s.isPaused() {
			s.c.Health.Clear(senderFloods)
			continue
		}
		remedy := "Find out why it sends so much. For an agent, <events_per_second> in <client_buffer> sets a limit."
		if s.limit != nil {
			remedy += " Or raise <maximum> in <limits><eps> of etc/ossec.conf."
		}
		s.c.Health.Raise(senderFloods, "The analysis is behind with the events of "+text+". Senders without a backlog aren't delayed.", remedy)
		lines.Fail(s.log, slog.LevelWarn, "A sender sends more than the node analyses; its events wait in the spool.", slog.String("senders", text))
	}
	return nil
}

// describeFloods names the senders with the longest backlogs. It returns "" if no backlog is
// older than floodAge.
func describeFloods(floods []spool.Backlog, now time.Time) string {
	var named []string
	others := 0
	for _, f := range floods {
		switch age := now.Sub(f.Since).Truncate(time.Second); {
		case age < floodAge:
		case len(named) == maxNamed:
			others++
		default:
			named = append(named, fmt.Sprintf("%s (%d waiting, behind for %v)", senderName(f.Sender), f.Events, age))
		}
	}
	if others > 0 {
		named = append(named, fmt.Sprintf("and %d more", others))
	}
	return strings.Join(named, ", ")
}

// senderName returns the name of a result of senderOf, for an operator.
func senderName(sender string) string {
	switch {
	case sender == event.NodeID:
		return "this machine"
	case strings.HasPrefix(sender, httpSender):
		return "sender " + logging.Cut(sender[len(httpSender):])
	case strings.ContainsAny(sender, ".:"):
		return "device " + logging.Cut(strings.ReplaceAll(sender, "|:", ":"))
	}
	return "agent " + logging.Cut(sender)
}
