package service

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/platform/filewatch"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
)

const (
	// settleTime is how long the ruleset files must stay unchanged before they are
	// loaded.
	settleTime = 200 * time.Millisecond
	// maxSettling is the longest time to wait for the files to stop changing. Without
	// it, a script that keeps replacing one list would prevent all reloads. The limit
	// doesn't apply while a file is being written in place.
	maxSettling = time.Second
	// pollInterval is the time between two checks of the files. It bounds the delay for
	// a change that Config.Watch misses.
	pollInterval = 5 * time.Second
	// filesPerPoll is the number of files for which the checks are another pollInterval apart.
	filesPerPoll = 1000
)

// loader loads the ruleset and reloads it whenever its files change.
type loader struct {
	c       *Config
	log     *slog.Logger
	quiet   time.Duration // how long files must stay unchanged; settleTime, except in tests
	changed chan struct{} // signalled by Config.Watch
	asked   chan *reload  // hands the pending reload to each caller of reloadRuleset
	checked chan *reload  // like asked, but unchanged files aren't loaded again
	reload  *reload
	stale   atomic.Bool // the settings may have changed although ossec.conf hasn't
	onIdle  func()      // called when settled files yield no new ruleset

	settings  ruleset.Settings
	confStamp ruleset.FileStamp // state of ossec.conf when the settings above were read from it

	files         *filewatch.Watch // watch of the files in seen
	seen          files            // state of the files at the last poll
	seenAt        time.Time        // when that state was first seen
	changingSince time.Time        // time of the first change since the last load; zero if none
	tried         *files           // state of the files at the last load attempt; nil before the first

	broken       string          // the logged reason why the files can't be loaded; "" if they can
	warned       map[string]bool // warnings about the ruleset in use; nil until the files have loaded once
	findings     []string        // warnings from the last load, or its errors if the files are broken
	dialect      ruleset.Dialect // the dialect that was last logged
	sigmaRules   int             // the number of active Sigma rules that was last logged
	unsaved      *ruleset.Source // source of the ruleset in use; nil once it has been saved to disk
	expiry       expiry
	saveFailures logging.Recurring
	state        atomic.Pointer[RulesetState]
}

// files is a snapshot of all files that determine the ruleset.
type files struct {
	conf  ruleset.FileStamp // ossec.conf
	rules ruleset.Stamp
	extra []ruleset.FileStamp // Config.Extra
}

func (f files) equal(other files) bool {
	return f.conf.Equal(other.conf) && f.rules.Equal(other.rules) && slices.EqualFunc(f.extra, other.extra, ruleset.FileStamp.Equal)
}

// candidate is the result of compiling one version of the ruleset files.
type candidate struct {
	source   *ruleset.Source
	rules    *ruleset.Ruleset
	problems []*ruleset.Problem
	err      error
}

func newLoader(c *Config, log *slog.Logger) *loader {
	l := &loader{
		c:        c,
		log:      log.With(logging.Task("Ruleset")),
		quiet:    settleTime,
		settings: RulesetSettings(c.Settings),
		changed:  make(chan struct{}, 1),
		asked:    make(chan *reload),
		checked:  make(chan *reload),
		reload:   newReload(),
		onIdle:   func() {},
		files:    c.Notifier.Watch(),
	}
	l.state.Store(&RulesetState{})
	l.seen = l.stamp()
	l.confStamp = l.seen.conf
	return l
}

func (l *loader) stamp() files {
	now := files{conf: ruleset.NewFileStamp(l.c.ConfFile), rules: ruleset.NewStamp(l.c.Home, l.settings)}
	for _, path := range l.c.Extra {
		now.extra = append(now.extra, ruleset.NewFileStamp(path))
	}
	return now
}

// watch runs Config.Watch until ctx ends.
func (l *loader) watch(ctx context.Context) {
	if l.c.Watch == nil {
		return
	}
	if err := l.c.Watch(ctx, l.changed); err != nil && ctx.Err() == nil {
		l.log.Warn(fmt.Sprintf("The ruleset is not watched; changes are found within %v", pollInterval), slog.Any("error", err))
	}
}

// next blocks until the files change and yield a usable ruleset, and returns it. It
// returns nil when ctx ends.
func (l *loader) next(ctx context.Context) *ruleset.Ruleset {
	for {
		l.save()
		rules, changing := l.poll()
		if rules == nil {
			rules = l.dropExpired()
		}
		if rules != nil {
			l.reportGeoIP(rules)
			if l.c.Loaded != nil {
				l.c.Loaded(rules)
			}
			return rules
		}
		wait := pollInterval * time.Duration(1+l.seen.rules.Len()/filesPerPoll)
		if changing {
			wait = max(l.quiet-time.Since(l.seenAt), l.quiet/4)
		} else {
			l.finishReload()
			l.onIdle()
		}
		if !l.wait(ctx, wait, changing) {
			return nil
		}
	}
}

// wait pauses until the next poll. It returns false if ctx ends first.
func (l *loader) wait(ctx context.Context, pause time.Duration, changing bool) bool {
	l.files.Set(slices.Concat(l.seen.rules.Paths(l.c.Home), l.c.Extra, []string{l.c.ConfFile})...)
	isSettled := !changing && l.tried != nil && l.unsaved == nil
	for {
		select {
		case l.asked <- l.reload:
			l.tried = nil // load the files even if they look unchanged
		case l.checked <- l.reload:
		case <-l.changed:
		case <-l.expiry.due():
		case <-time.After(lifecycle.Aligned(pause)):
			isUnchanged := isSettled && l.seen.rules.Dialect() == l.settings.Dialect() && !l.files.IsDue()
			if isUnchanged && !l.expiry.HasExpired() {
				continue
			}
		case <-ctx.Done():
			return false
		}
		return true
	}
}

// poll loads the ruleset if its files have changed. If they are still changing, it
// returns changing == true instead.
func (l *loader) poll() (rules *ruleset.Ruleset, changing bool) {
	if l.stale.Swap(false) {
		l.tried, l.confStamp = nil, ruleset.FileStamp{}
	}
	now := l.stamp()
	settled := l.observe(now)
	switch {
	case l.tried != nil && now.equal(*l.tried):
		l.changingSince = time.Time{}
		return nil, false
	// The order matters: l.stamp above runs before Replacing. If a replacement of files
	// begins after Replacing returns, the files differ from the snapshot "now", and
	// compile detects that.
	case !settled, l.c.Replacing != nil && l.c.Replacing():
		return nil, true
	case !now.conf.Equal(l.confStamp):
		a, err := l.c.Reload()
		if err != nil {
			l.tried, l.changingSince = nil, time.Time{} // retry at every poll: the error may be in a file that isn't watched
			return l.fallBack([]*ruleset.Problem{{Text: err.Error()}}), false
		}
		l.settings, l.confStamp = RulesetSettings(a), now.conf
		if l.c.Responses != nil {
			l.c.Responses.Use(a)
		}
		return nil, true // poll again: the new settings may name other ruleset files
	}
	if l.c.Held != nil {
		if err := l.c.Held(); err != nil {
			l.tried, l.changingSince = nil, time.Time{}
			return l.fallBack([]*ruleset.Problem{{Text: err.Error()}}), false
		}
	}
	c := l.compile(now)
	if c == nil {
		return nil, true
	}
	l.tried, l.changingSince = &now, time.Time{}
	if faults := l.faults(c); faults != nil {
		return l.fallBack(faults), false
	}
	l.accept(c)
	return c.rules, false
}

// observe records the state of the files and reports whether they have settled enough
// to be loaded.
func (l *loader) observe(now files) (settled bool) {
	if now.equal(l.seen) {
		return time.Since(l.seenAt) >= l.quiet
	}
	if l.changingSince.IsZero() || now.rules.HasWritesSince(l.seen.rules) {
		l.changingSince = time.Now()
	}
	l.seen, l.seenAt = now, time.Now()
	return l.seenAt.Sub(l.changingSince) >= maxSettling
}

// compile reads and compiles the ruleset. It returns nil if the files have changed
// since the given snapshot was taken.
func (l *loader) compile(now files) *candidate {
	c := &candidate{}
	c.source, c.err = ruleset.Read(l.c.Home, l.settings)
	if !l.stamp().equal(now) {
		return nil
	}
	if c.err == nil {
		c.rules, c.problems, c.err = c.source.Compile()
	}
	if c.err == nil {
		l.keepGoodSigma(c)
	}
	return c
}
