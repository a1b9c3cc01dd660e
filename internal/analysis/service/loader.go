package service

import (
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"testudo/internal/analysis/ruleset"
	"testudo/internal/platform/logging"
)

const (
	// settleTime is how long the files of the ruleset must stay as they are before
	// they are loaded.
	settleTime = 200 * time.Millisecond
	// maxSettling bounds that wait, so that a list which a script keeps replacing
	// doesn't hold up all changes. There is no bound while a file is being written.
	maxSettling = time.Second
	// lookTime is the time between two looks at the files. It bounds the delay of a
	// change that Config.Watch misses.
	lookTime = 5 * time.Second
)

// loader loads the ruleset, and again whenever its files have changed.
type loader struct {
	c       *Config
	log     *slog.Logger
	quiet   time.Duration // settleTime
	changed chan struct{} // told by Config.Watch

	settings ruleset.Settings
	read     ruleset.FileStamp // ossec.conf when settings were read

	seen          files     // at the last look
	seenAt        time.Time // when a look first saw this state
	changingSince time.Time // of the first change since the last load; zero if none
	tried         *files    // of the last ruleset, whether broken or not; nil before the first

	broken       string          // why the files can't be loaded, as logged; "" if they can
	warned       map[string]bool // warnings about the ruleset in use; nil until the files have been good once
	unsaved      *ruleset.Source // of the ruleset in use, until it is on the disk
	saveFailures logging.Recurring
	state        atomic.Pointer[RulesetState]
}

// files is the state of everything that a ruleset is made of.
type files struct {
	conf  ruleset.FileStamp // ossec.conf
	rules ruleset.Stamp
}

func (f files) equal(other files) bool { return f.conf.Equal(other.conf) && f.rules.Equal(other.rules) }

// candidate is the result of compiling one state of the files.
type candidate struct {
	source   *ruleset.Source
	rules    *ruleset.Ruleset
	problems []*ruleset.Problem
	err      error
}

func newLoader(c *Config, log *slog.Logger) *loader {
	l := &loader{
		c: c, log: log.With(logging.Task("Ruleset")), quiet: settleTime, settings: RulesetSettings(c.Settings),
		changed: make(chan struct{}, 1),
	}
	l.state.Store(&RulesetState{})
	l.seen = l.stamp()
	l.read = l.seen.conf
	return l
}

func (l *loader) stamp() files {
	return files{ruleset.NewFileStamp(l.c.ConfFile), ruleset.NewStamp(l.c.Home, l.settings)}
}

// watch hears of changed files until ctx ends.
func (l *loader) watch(ctx context.Context) {
	if l.c.Watch == nil {
		return
	}
	if err := l.c.Watch(ctx, l.changed); err != nil && ctx.Err() == nil {
		l.log.Warn(fmt.Sprintf("The ruleset is not watched; changes are found within %v", lookTime), slog.Any("error", err))
	}
}

// next waits for a ruleset that differs from the last one. It returns nil when ctx
// ends.
func (l *loader) next(ctx context.Context) *ruleset.Ruleset {
	for {
		l.save()
		rules, changing := l.look()
		if rules != nil {
			return rules
		}
		wait := lookTime
		if changing {
			wait = max(l.quiet-time.Since(l.seenAt), l.quiet/4)
		}
		select {
		case <-l.changed:
		case <-time.After(wait):
		case <-ctx.Done():
			return nil
		}
	}
}

// look loads the ruleset if its files have changed. While they are changing it
// returns true instead.
func (l *loader) look() (rules *ruleset.Ruleset, changing bool) {
	now := l.stamp()
	settled := l.observe(now)
	switch {
	case l.tried != nil && now.equal(*l.tried):
		l.changingSince = time.Time{}
		return nil, false
	// The order matters: a replacement that begins behind this line changes the stamp.
	case !settled, l.c.Replacing != nil && l.c.Replacing():
		return nil, true
	case !now.conf.Equal(l.read):
		a, err := l.c.Reload()
		if err != nil {
			l.tried, l.changingSince = nil, time.Time{} // the reason may be in another file of the configuration
			return l.fallBack([]*ruleset.Problem{{Text: err.Error()}}), false
		}
		l.settings, l.read = RulesetSettings(a), now.conf
		return nil, true // perhaps these are other files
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

// observe notes the state of the files and returns whether to stop waiting for more
// changes.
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

// compile returns the ruleset of a state of the files. It returns nil if they changed
// while it read them.
func (l *loader) compile(now files) *candidate {
	c := &candidate{}
	c.source, c.err = ruleset.Read(l.c.Home, l.settings)
	if !l.stamp().equal(now) {
		return nil
	}
	if c.err == nil {
		c.rules, c.problems, c.err = c.source.Compile()
	}
	return c
}
