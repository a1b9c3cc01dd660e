package service

import (
	"context"
	"log/slog"
	"time"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/status"
)

// retryStart is the time between two attempts to open the files and sockets.
const retryStart = 5 * time.Second

// notStarted means that a log file or socket of the analysis can't be opened; events wait.
var notStarted = status.Declaration{
	Name:        "analysis-not-started",
	Severity:    status.Critical,
	Title:       "The analysis can't start",
	StopsAlerts: true,
}

// waitForFiles opens the files and sockets. If that fails, for instance on a full disk
// or for lack of permission, it reports the error and retries; events wait meanwhile.
// It returns false if ctx ends first.
func (s *Service) waitForFiles(ctx context.Context, rules *ruleset.Ruleset) bool {
	for {
		err := s.open(rules)
		s.setStalled(err != nil)
		if err == nil {
			s.c.Health.Clear(notStarted)
			s.startFailures.Recovered(s.log, "The analysis has opened its files and sockets")
			return true
		}
		s.startFailures.Fail(s.log, slog.LevelError, "No events are analysed, since a file or socket can't be opened; retrying", slog.Any("err", err))
		s.c.Health.Raise(notStarted, "No events are analysed: "+err.Error(),
			"Free disk space, make the file writable for the node's account, or stop the program that uses the socket. The analysis then starts automatically; events wait until then.")
		s.markTried()
		if !lifecycle.Sleep(ctx, retryStart) {
			return false
		}
	}
}
