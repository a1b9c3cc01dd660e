package service

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"testudo/internal/analysis/event"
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
