package service

import (
	"context"
	"fmt"
	"time"

	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/status"
)

const (
	// examineTime is the interval between two checks of whether the analysis keeps up.
	examineTime = time.Minute
	// A check counts as bad if the senders of events had to wait for at least
	// muchWaiting during the interval. It counts as good if they waited for less than
	// littleWaiting.
	muchWaiting   = examineTime / 10
	littleWaiting = examineTime / 60
	// checksToChange is the number of bad checks needed to raise analysisBehind, and
	// the number of good checks needed to clear it.
	checksToChange = 2
)

// analysisBehind means that for two minutes, events waited 6 s in the spool, or senders for a
// tenth of the time: the node is too slow, or <eps> too low.
var analysisBehind = status.Declaration{
	Name:     "analysis-behind",
	Severity: status.Warning,
	Title:    "Events arrive faster than they are analysed",
}

// watch checks periodically whether the analysis keeps up, until ctx ends.
func (s *Service) watch(ctx context.Context) error {
	last, score := s.behind.Total(), 0
	limited := s.limit.waited()
	for lifecycle.Sleep(ctx, examineTime) {
		waited, byLimit := s.behind.Total(), s.limit.waited()
		if !s.isPaused() {
			score = s.examine(score, max(waited-last, s.Backlog()), byLimit-limited)
		}
		last, limited = waited, byLimit
	}
	return nil
}

// examine evaluates one interval. waited is how long senders were blocked, or the age of the
// oldest event in the spool. limited is how long the EPS limit delayed events. examine returns the
// updated score: a bad check adds 1 and a good check subtracts 1. The analysisBehind condition
// is raised when the score reaches checksToChange, and cleared at 0.
func (s *Service) examine(score int, waited, limited time.Duration) int {
	switch {
	case waited >= muchWaiting:
		score = min(score+1, checksToChange)
	case waited < littleWaiting:
		score = max(score-1, 0)
	}
	switch score {
	case 0:
		s.c.Health.Clear(analysisBehind)
	case checksToChange:
		if waited < muchWaiting {
			break
		}
		text, remedy := "Events arrive faster than this node can analyse them", "Spread the agents over more nodes, or give this node more processors. Check logs/cluster.log for errors in writing log files and for a slow database."
		if limited >= min(waited, examineTime)/2 {
			text = fmt.Sprintf("Events arrive faster than the limit of %d a second allows", s.c.Settings.EPS.Maximum)
			remedy = "Raise <maximum> in <limits><eps> of etc/ossec.conf, or have agents send less."
		}
		s.c.Health.Raise(analysisBehind,
			fmt.Sprintf("%s: they had to wait %d s. No events are lost unless the spool and then the senders' own buffers fill up.", text, int(waited.Seconds())), remedy)
	}
	return score
}
