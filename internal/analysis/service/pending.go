package service

import (
	"slices"
	"time"

	"testudo/internal/installation/agent"
)

const (
	// usualDelay is how long an event may wait on a node that keeps up.
	usualDelay = 2 * time.Second
	// stallMargin is how long a write may have been hanging before the analysis counts as stalled.
	stallMargin = time.Minute
)

// Pending reports whether events that have arrived from since to just before until are delayed in
// the spool. Zero times are no limits. If visible isn't nil, only the agents that it accepts count.
// isUnwritten reports whether alerts of the period may be waiting for the disk.
func (s *Service) Pending(since, until time.Time, visible func(agent.ID) bool) (isBehind, isUnwritten bool) {
	senders := s.spool.Overdue(since, until, time.Now().Add(-usualDelay))
	isBehind = slices.ContainsFunc(senders, func(sender string) bool {
		id, err := agent.ParseID(sender)
		if err != nil { // the alerts of a device belong to the manager
			id = agent.Manager
		}
		return visible == nil || visible(id)
	})
	isUnwritten = s.IsStalled() && (until.IsZero() || until.Unix() > s.unwrittenSince.Load())
	return isBehind, isUnwritten
}

// Backlog returns how long the oldest event has been waiting in the spool, in whole seconds.
func (s *Service) Backlog() time.Duration { return time.Duration(s.backlogAge.Load()) }
