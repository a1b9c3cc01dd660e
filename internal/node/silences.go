package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"testudo/internal/api/functions/editapi"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/trustedtime"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/wakeup"
)

const (
	// minSweepPause keeps a stream of changed files, such as enrolments, from repeating the sweep.
	minSweepPause = time.Second
	// maxSweepPause bounds the delay after a failure, or after a step of the clock.
	maxSweepPause = time.Minute
)

// silenceSweeper deletes the files of expired silences. Each Testudo node ends a silence by itself;
// the deletion ends it on Wazuh nodes, and records the expiry in the history.
type silenceSweeper struct {
	master *masterRole
	files  *editapi.API
	clock  *trustedtime.Clock
	log    *slog.Logger
}

func (s *roleRunner) masterSilences(_ context.Context, r *role) (rolePart, error) {
	sweeper := silenceSweeper{master: r.master, files: s.functions.editor(r), clock: s.clock, log: s.taskLog("Ruleset")}
	redate := func(ctx context.Context) error { return s.redateAcceptances(ctx, r.master) }
	return rolePart{lateTasks: []task{{"expiry of silences", sweeper.run}, {"expiry of acceptances", redate}}}, nil
}

func (s silenceSweeper) run(ctx context.Context) error {
	changed := make(chan struct{}, 1)
	unsubscribe := s.master.files.Subscribe(changed)
	defer unsubscribe()
	var failures logging.Recurring
	for lifecycle.Sleep(ctx, minSweepPause) {
		next, err := s.sweep(ctx)
		pause := maxSweepPause
		if !next.IsZero() {
			pause = min(next.Sub(s.clock.Earliest())-minSweepPause, pause)
		}
		var due <-chan time.Time
		if err != nil || !next.IsZero() {
			due = time.After(pause)
		}
		if err != nil {
			failures.Fail(s.log, slog.LevelWarn,
				"Can't delete expired silences, so they stay in force on nodes that run Wazuh; retrying.",
				slog.Any("error", err))
		}
		wakeup.WaitUntil(ctx, changed, due)
	}
	return nil
}

// sweep deletes the expired silences, and returns the next expiry, or zero.
func (s silenceSweeper) sweep(ctx context.Context) (next time.Time, failure error) {
	if _, isScanned := s.master.files.Accepted(); !isScanned {
		return next, nil // the history would miss the deletion
	}
	redateErr := s.redate(ctx)
	expired, next, failure := s.files.Expired()
	failure = errors.Join(failure, redateErr)
	if len(expired) == 0 {
		return next, failure
	}
	done := s.master.history.Expiring(ctx, "a silence has expired")
	var deleted []string
	for _, silence := range expired {
		if ctx.Err() != nil { // this node may no longer be the master
			break
		}
		switch err := s.files.DeleteExpired(&silence); {
		case err == nil:
			deleted = append(deleted, silence.Path)
			s.log.Info("Deleted an expired silence.", slog.String("file", silence.Path), slog.Int("rule", silence.Rule))
		case !errcode.Has(err, errcode.FileChanged):
			failure = errors.Join(failure, err)
		}
	}
	done(ctx, deleted)
	return next, failure
}

// redate corrects the silences that were made with a wrong clock.
func (s silenceSweeper) redate(ctx context.Context) (failure error) {
	misdated := s.files.Misdated()
	if len(misdated) == 0 {
		return nil
	}
	done := s.master.history.Expiring(ctx, "a silence was made while the clock was wrong")
	var changed []string
	for _, silence := range misdated {
		switch err := s.files.Redate(ctx, &silence); {
		case err == nil:
			changed = append(changed, silence.Path)
			s.log.Info("Moved the expiry of a silence that was made while the clock was wrong.",
				slog.String("file", silence.Path), slog.Time("expires", silence.Expires))
		case !errcode.Has(err, errcode.FileChanged):
			failure = errors.Join(failure, fmt.Errorf("move the expiry of %s: %w", silence.Path, err))
		}
	}
	done(ctx, changed)
	return failure
}
