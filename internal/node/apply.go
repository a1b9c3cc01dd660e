package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/lastgood"
	"testudo/internal/node/services"
	"testudo/internal/node/statusview"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/retry"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

// This file applies changed settings to a running node (docs/internals/paths.md#a-changed-setting).

// applier applies changed settings to one part of a node.
type applier struct {
	name string           // names the part in errors
	owns config.Selection // the settings that count as applied once apply has succeeded; may be nil
	// apply is called in each reload, even if no setting has changed, because a file may have.
	// next has the new values of owns, and of the settings of earlier appliers. After an error
	// the part must work as before. apply is nil if the part always asks base.current.
	apply applyFunc
}

type applyFunc func(ctx context.Context, next *config.Config) error

// applies adds an applier. A setting that no applier owns needs a restart.
func (s *service) applies(name string, owns config.Selection, apply applyFunc) {
	s.appliers = append(s.appliers, applier{name, owns, apply})
}

// onChange wraps apply, so that it is called only if the selected settings have changed since
// its last success.
func (b *base) onChange(reads config.Selection, apply applyFunc) applyFunc {
	applied := b.cfg
	return func(ctx context.Context, next *config.Config) (err error) {
		if config.Same(reads(applied), reads(next)) {
			return nil
		}
		if err = apply(ctx, next); err == nil {
			applied = next
		}
		return err
	}
}

// reloadState holds the state of Reload.
type reloadState struct {
	running atomic.Pointer[config.Config] // nil until the first reload
	status  atomic.Pointer[statusview.Settings]
	failed  chan struct{} // wakes retryChanges

	mu       sync.Mutex       // held during a reload
	appliers []applier        // nil while the node is being built, and once it stops
	wanted   *config.Config   // the last valid settings on disk
	files    lastgood.Files   // the files from which wanted was read
	warnings []config.Problem // already logged
}

// current returns the settings that are in force. Settings without an applier keep their values
// from b.cfg.
func (b *base) current() *config.Config {
	return cmp.Or(b.live.running.Load(), b.cfg)
}

// currentPlan is like b.plan, but knows that enrolment and syslog can be turned on and off.
func (b *base) currentPlan() services.Plan {
	if cfg := b.live.running.Load(); cfg != nil {
		return b.plan.For(cfg)
	}
	return b.plan
}

// settingsFailed means that a change failed during a reload
// (docs/reference/configuration.md#reload).
var settingsFailed = status.Declaration{
	Name:     "settings-not-applied",
	Severity: status.Warning,
	Title:    "A change of settings can't be applied",
	Shared:   true,
}

// restartNeeded means that a changed setting isn't in force after a reload
// (docs/reference/configuration.md#reload).
var restartNeeded = status.Declaration{
	Name:      "restart-needed",
	Severity:  status.Warning,
	Title:     "Changed settings aren't in force yet",
	CoveredBy: []string{"last-good-settings", "restart-refused"},
	Planned:   true,
	Shared:    true,
}

var errNotRunning = errors.New("apply the settings: the node is starting or stopping")

// Reload reads the home's files again, checks them and applies the settings that can change
// while the node runs. NeedsRestart then lists the rest. If the files have errors, Reload
// returns them, wrapping config.ErrInvalid, and changes nothing. Any other error names the
// changes that failed; the node retries them, and has applied all other changes. Reload logs
// its errors.
//
// Tasks and requests may call Reload, also concurrently. A builder must not call it.
func (b *base) Reload(ctx context.Context) error {
	l, log := &b.live, b.taskLog("Settings")
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.appliers == nil {
		return errNotRunning
	}
	defer b.recheck() // it raises the condition for invalid files
	files := lastgood.Read(b.cfg)
	wanted, problems := files.Parse(b.cfg)
	if err := config.Error(problems); err != nil {
		problems = slices.DeleteFunc(problems, func(p config.Problem) bool { return p.Severity != config.SeverityError })
		for _, p := range problems {
			log.Error("The settings have an error, so the running ones stay in force: " + p.String())
		}
		return err
	}
	l.files, l.wanted, l.warnings = files, wanted, config.LogNew(log, l.warnings, problems)
	err := b.applyLocked(ctx)
	if err != nil {
		wakeup.Notify(l.failed)
	}
	return err
}

// NeedsRestart returns the sorted names of the settings that the last Reload found changed and
// didn't apply.
func (b *base) NeedsRestart() []string { return slices.Clone(b.settingsStatus().NeedsRestart) }

func (b *base) settingsStatus() statusview.Settings {
	if s := b.live.status.Load(); s != nil {
		return *s
	}
	return statusview.Settings{NeedsRestart: []string{}}
}

// applyLocked calls the appliers with b.live.wanted, and reports the outcome.
func (b *base) applyLocked(ctx context.Context) error {
	l, log, before := &b.live, b.taskLog("Settings"), b.withCurrentKey() // a rotation changes the key and the file by itself
	l.running.Store(before)
	var failures []error
	now := statusview.Settings{ReloadedAt: time.Now()}
	for _, a := range l.appliers {
		next := b.current()
		if a.owns != nil {
			next = next.With(l.wanted, a.owns)
		}
		if a.apply != nil {
			if err := a.apply(ctx, next); err != nil {
				err = fmt.Errorf("%s: %w%s", a.name, err, lowPortHint(err))
				failures, now.Failures = append(failures, err), append(now.Failures, err.Error())
				continue
			}
		}
		l.running.Store(next)
	}
	now.NeedsRestart = append([]string{}, b.current().Changes(l.wanted)...)
	earlier := b.settingsStatus()
	l.status.Store(&now)
	b.restarts.Reloaded(l.files, failures == nil && len(now.NeedsRestart) == 0)
	if failures == nil {
		b.checks.Reloaded()
	}
	if applied := before.Changes(b.current()); applied != nil {
		log.Info("Applied the changed settings: " + strings.Join(applied, ", "))
	}
	b.reportSettings(settingsFailed, earlier.Failures, now.Failures, "Can't apply a change, so the old settings stay in force: ", "; ",
		"Remove the cause; the node then applies the change by itself. Or undo the change and run 'testudo reload'.")
	b.reportSettings(b.restartConditionLocked(), earlier.NeedsRestart, now.NeedsRestart, "These changed settings aren't in force: ", ", ",
		"Run 'testudo restart', or undo the change and run 'testudo reload'.")
	return errors.Join(failures...)
}

// restartConditionLocked returns the condition for changed settings that aren't in force. If an
// applier owns each of them, they are only left because it failed, and settingsFailed says so.
func (b *base) restartConditionLocked() status.Declaration {
	attainable := b.current()
	for _, a := range b.live.appliers {
		if a.owns != nil {
			attainable = attainable.With(b.live.wanted, a.owns)
		}
	}
	if len(attainable.Changes(b.live.wanted)) > 0 {
		return restartNeeded
	}
	return restartNeeded.Unless(settingsFailed.Name)
}

// reportSettings raises a condition while a list isn't empty, and logs each new list.
func (b *base) reportSettings(condition status.Declaration, earlier, list []string, text, separator, remedy string) {
	if len(list) == 0 {
		b.health.Clear(condition)
		return
	}
	text += strings.Join(list, separator) + "."
	b.health.Raise(condition, text, remedy)
	if !slices.Equal(earlier, list) {
		b.taskLog("Settings").Warn(text + " " + remedy)
	}
}

// newReloads makes Reload work. It must be built after all services that have appliers, so
// that it also stops before them.
func newReloads(b *base, all []*service, reloadUnlessHeld func(context.Context) error) *service {
	s, l := new(service), &b.live
	if set := b.options.SetLogLevel; set != nil {
		set(b.cfg)
		s.applies("log level", func(c *config.Config) []any { return []any{&c.Debug, &c.DebugUnusable} },
			func(_ context.Context, next *config.Config) error {
				set(next)
				return nil
			})
	}
	// The identity and settings.follow need no work here, because their users read the files.
	owns := func(c *config.Config) []any {
		return []any{&c.HasIdentity, &c.Testudo.Follow, &c.Testudo.RefuseSharedKey, &c.Testudo.AutoRebalance, &c.Testudo.Lists, &c.Sigma}
	}
	s.applies("cluster", owns, func(_ context.Context, next *config.Config) error {
		b.key.SetRefuses(next.Testudo.RefuseSharedKey)
		return nil
	})
	s.applies("single sign-on", func(c *config.Config) []any { return []any{&c.SSO} }, nil)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.failed, l.appliers = make(chan struct{}, 1), slices.Clone(s.appliers)
	for _, other := range all {
		l.appliers = append(l.appliers, other.appliers...)
	}
	s.show(snapshotOf("settings", b.settingsStatus))
	s.run("changed settings", func(ctx context.Context) error {
		b.catchUpWithFiles(ctx, reloadUnlessHeld)
		return b.retryChanges(ctx)
	})
	return s
}

// catchUpWithFiles reloads a node that was built from older settings than its files have. If the
// files are broken, it waits until they are mended.
func (b *base) catchUpWithFiles(ctx context.Context, reloadUnlessHeld func(context.Context) error) {
	isBehind := b.options.SteppedAside != nil || b.options.StartFailure != nil
	if !isBehind || b.cfg.ConfFile == "" {
		return
	}
	if err := b.Reload(ctx); !errors.Is(err, config.ErrInvalid) { // it logs its errors
		return
	}
	for lifecycle.WaitTick(ctx, time.Second) {
		if _, problems := lastgood.Reread(b.cfg); !config.HasErrors(problems) {
			_ = reloadUnlessHeld(ctx) // it logs its errors
			return
		}
	}
}

// retryChanges retries failed changes. When ctx ends, it waits for a running reload, and makes
// later calls of Reload fail.
func (b *base) retryChanges(ctx context.Context) error {
	l := &b.live
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-l.failed:
		}
		backoff := retry.Policy{First: 250 * time.Millisecond, Max: 10 * time.Second}.Start()
		for b.settingsStatus().Failures != nil && backoff.Wait(ctx) {
			l.mu.Lock()
			_ = b.applyLocked(ctx) // it reports its errors
			l.mu.Unlock()
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.appliers = nil
	return nil
}

// checkNewlyUnusable returns an error if a change has made a section unusable. A starting node
// skips an unusable section, but a reload must not stop a section that works.
func checkNewlyUnusable(old, next []config.Problem) error {
	for _, p := range next {
		if !slices.ContainsFunc(old, func(known config.Problem) bool { return known.Text == p.Text }) {
			return errors.New(p.String())
		}
	}
	return nil
}
