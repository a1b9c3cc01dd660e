// Package sigmarefresh lets the master keep a directory of Sigma rules equal to the release at a URL
// (docs/reference/files.md#sigma-rules-from-a-url). It only writes the files, which then reach the
// workers like any others.
//
// This file decides when to check. update.go downloads, judges and installs a release. state.go has what
// the next master must know, rollback.go respects a rollback, and status.go reports.
package sigmarefresh

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/http"
	"path/filepath"
	"sync"
	"time"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/installation/config"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/retry"
	"testudo/internal/platform/status"
)

// retries spaces the attempts after a failure.
var retries = retry.Policy{First: time.Minute, Max: time.Hour}

// Settings are the settings that concern the release.
type Settings struct {
	config.SigmaSource
	Ruleset ruleset.Settings
}

// digest returns a hash of the settings that select the rules. It leaves out the home's path, so
// that it stays the same after a failover.
func (s Settings) digest() string {
	text := fmt.Appendf(nil, "%q %q %q %q %q %d %q",
		s.URL.Reveal(), filepath.Base(s.URLFile), s.Name, s.Level, s.Status, s.MinRules, s.Ruleset.RuleExcludes)
	return fmt.Sprintf("%x", sha256.Sum256(text))
}

// Config configures a Refresher.
type Config struct {
	Home     confine.Dir
	Store    *ledger.Store // of Table
	Settings func() Settings
	// Announce tells the history of a change that is about to begin; done gets the changed paths.
	Announce  func(ctx context.Context, note string) (done func(ctx context.Context, paths []string))
	Transport http.RoundTripper // may be nil
	Health    *status.Board
	Log       *slog.Logger
}

// Refresher keeps the release current during one term of a master.
type Refresher struct {
	cfg Config

	// Only Run uses these fields.
	archive    archive
	attempt    attempt
	hasChecked bool // in this term
	failures   logging.Recurring

	writing sync.Mutex // held while an update or a rollback changes the directory
	saving  sync.Mutex // held while the state is loaded or committed

	mu       sync.Mutex // guards the fields below, and is never held while the disk works
	state    state
	isLoaded bool
	failure  error // of the last check
}

// attempt describes the last check, if that has failed.
type attempt struct {
	at       time.Time
	settings string // their digest
	failed   int    // the number of failures in a row with these settings
}

// New returns a Refresher that hasn't loaded its state yet.
func New(cfg Config) *Refresher { return &Refresher{cfg: cfg} }

// Run keeps the release current until ctx ends.
func (r *Refresher) Run(ctx context.Context) error {
	for {
		r.round(ctx, time.Now())
		if !lifecycle.WaitTick(ctx, time.Second) {
			return nil
		}
	}
}

// round follows the settings, and checks the URL if that is due.
func (r *Refresher) round(ctx context.Context, now time.Time) {
	settings := r.cfg.Settings()
	if !settings.IsUsed() && !r.isStoreOpen() { // a new master has more urgent work
		return
	}
	if r.load(ctx) != nil { // an update could undo a rollback; the store raises a condition
		return
	}
	if !settings.IsUsed() {
		r.retire(ctx)
		return
	}
	if !r.isDue(settings, now) {
		return
	}

	checking, stop := r.whileUnchanged(ctx, settings)
	defer stop()
	err := r.check(checking, settings, now)
	if err != nil && checking.Err() != nil {
		return
	}
	r.hasChecked = true
	r.inspect(ctx)
	if err != nil {
		r.fail(settings, now, err)
		return
	}
	r.failures.Recovered(r.cfg.Log, "The master can update the Sigma rules again.")
	r.forgetFailure()
}

// isDue reports whether to check now. A check in the future means that a clock is or was wrong.
func (r *Refresher) isDue(settings Settings, now time.Time) bool {
	digest := settings.digest()
	if last := r.attempt; last.failed > 0 {
		return last.settings != digest || now.Sub(last.at) >= min(retries.Pause(last.failed), settings.Every)
	}
	s := r.current()
	age := now.Sub(s.Checked)
	needsRepair := s.isEdited() && !r.hasChecked // once, so that another writer can't cause a download each second
	return s.Settings != digest || age < 0 || age >= settings.Every || needsRepair
}

// whileUnchanged returns a context that ends when the settings change, so that a server that hangs
// doesn't delay a reload.
func (r *Refresher) whileUnchanged(ctx context.Context, settings Settings) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	digest := settings.digest()
	var watching sync.WaitGroup
	watching.Go(func() {
		for lifecycle.WaitTick(ctx, time.Second) {
			if r.cfg.Settings().digest() != digest {
				cancel()
			}
		}
	})
	return ctx, func() {
		cancel()
		watching.Wait()
	}
}

func (r *Refresher) forgetFailure() {
	r.attempt = attempt{}
	r.setFailure(nil)
	r.cfg.Health.Clear(condStale)
}

// fail reports a failed check, and schedules the next. It raises the condition at once if the settings
// have never worked or the files need repair, and otherwise after two periods.
func (r *Refresher) fail(settings Settings, now time.Time, err error) {
	digest := settings.digest()
	if r.attempt.settings != digest {
		r.attempt = attempt{settings: digest}
	}
	r.attempt.at = now
	r.attempt.failed++
	r.setFailure(err)
	r.failures.Fail(r.cfg.Log, slog.LevelWarn, "Can't update the Sigma rules, so they stay as they are; retrying.", slog.Any("error", err))

	s := r.current()
	age := now.Sub(s.Checked)
	if s.Settings != digest || age < 0 || age >= 2*settings.Every || s.isEdited() {
		detail := fmt.Sprintf("Can't update the Sigma rules: %s. %s", printable(err), r.Status().inUse(now))
		r.cfg.Health.Raise(condStale, detail, remedyFor(err))
	}
}

// retire leaves the directory to the operator once the setting is gone. The state stays for as long as
// the downloaded rules do, so that the status can say that they age.
func (r *Refresher) retire(ctx context.Context) {
	if r.attempt.failed > 0 {
		r.forgetFailure()
	}
	r.archive = archive{}
	s := r.current()
	if s.Dir == "" {
		return
	}
	_, err := r.cfg.Home.Stat(s.Dir)
	// The store reports a failed commit, and the next round repeats it.
	switch {
	case errors.Is(err, fs.ErrNotExist) || s.onDisk == "" || s.Checked.IsZero() || s.isEdited():
		_ = r.change(ctx, func(s *state) { *s = state{} })
	case s.Settings != "":
		if r.change(ctx, (*state).turnOff) == nil {
			r.cfg.Log.Info(retiredText(s.Dir, s.Checked))
		}
	}
}
