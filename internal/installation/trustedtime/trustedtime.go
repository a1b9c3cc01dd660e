// Package trustedtime tells which dates have surely passed, although the wall clock may be wrong
// (docs/reference/settings.md#what-waits-for-a-trusted-date). Code that deletes by date asks a Clock
// in place of time.Now.
//
// A Clock compares the wall clock with the monotonic one. A step of the wall clock, and the time
// between two runs, are both jumps: nothing has measured them. A jump is on probation until the node
// has run for as long as the jump, or for MaxProbation. A jump in the other direction cancels it.
// A jump of less than a minute counts at once. The Clock also remembers its jumps, to tell which stored
// times are wrong (spells.go).
// While the node's clock differs from the other nodes' clocks, the Clock goes by the earlier one.
//
// Some errors can't be known. A clock that is ahead at a start looks like an outage. That it was behind
// before a start shows only by comparison with other nodes or an earlier run.
package trustedtime

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/monotime"
	"testudo/internal/platform/statefile"
)

const (
	// MaxProbation is the longest that a node must run before it trusts a jump.
	MaxProbation = 7 * 24 * time.Hour

	minJump  = time.Minute // a smaller jump, such as a restart, is trusted at once
	maxJumps = 64

	saveInterval = 10 * time.Minute // after a crash, the unsaved time counts as a jump
	version      = 1
)

// jump is a change of the wall clock that is on probation.
type jump struct {
	At   time.Time     `json:"at"`   // the wall clock just after it
	Size time.Duration `json:"size"` // negative if the clock went back
	Wait time.Duration `json:"wait"` // the running time until it is trusted
}

type saved struct {
	Version int       `json:"version"`
	Wall    time.Time `json:"wall"`
	Jumps   []jump    `json:"jumps,omitempty"`
	History []change  `json:"history,omitempty"`

	Lead time.Duration `json:"lead,omitempty"`
}

var file = statefile.File[saved]{Name: layout.TrustedTime, Mode: 0o640, Version: version}

// Clock gives a lower and an upper bound for the true time. A nil Clock trusts the wall clock.
// It is safe for concurrent use.
type Clock struct {
	started time.Time

	mu    sync.Mutex
	read  time.Time     // the last reading of time.Now
	jumps []jump        // the oldest first; all have the same direction
	lead  time.Duration // see SetLead

	history []change      // the oldest first
	stepped time.Duration // the sum of the steps that Run hasn't seen
}

// Load returns the Clock of the home dir. Without a file, the Clock trusts the present date. The Clock is
// never nil; the error only says why the file is unusable, and the last run then ended when the file was written.
func Load(dir string) (*Clock, error) {
	c := &Clock{started: time.Now(), read: time.Now()}
	s, err := statefile.LoadFrom(dir, file)
	if errors.Is(err, fs.ErrNotExist) {
		return c, nil
	}
	if err != nil {
		info, statErr := os.Lstat(filepath.Join(dir, file.Name))
		if statErr != nil {
			return c, err
		}
		s.Wall = info.ModTime()
	}
	c.resume(s)
	return c, err
}

// resume continues an earlier run. The time since its last save is a jump. The jump counts as a step if it goes
// back, or if its size is near the amount by which the clock was behind.
func (c *Clock) resume(s saved) {
	c.jumps = s.Jumps
	c.history = s.History
	size := c.read.Round(0).Sub(s.Wall)
	behind := -min(c.unproven(), s.Lead)
	isCorrection := size > behind/2 && size < 2*behind
	c.remember(change{
		From:   s.Wall.Add(saveInterval),
		To:     c.read.Round(0).Add(-minJump),
		Size:   size,
		IsStep: size < 0 || isCorrection,
	})
	c.add(size)
}

// Earliest returns the earliest that the true time can be. It is time.Now, unless the wall clock may be ahead.
func (c *Clock) Earliest() time.Time {
	now, unproven, lead := c.uncertainty()
	return now.Add(-max(unproven, lead, 0))
}

// Latest returns the latest that the true time can be. It is time.Now, unless the wall clock may be behind.
func (c *Clock) Latest() time.Time {
	now, unproven, lead := c.uncertainty()
	return now.Add(-min(unproven, lead, 0))
}

// HasPassed reports whether t has surely come. The answer changes without a signal, so ask again
// at intervals.
func (c *Clock) HasPassed(t time.Time) bool { return !c.Earliest().Before(t) }

// Unproven returns the sum of the jumps that are on probation.
func (c *Clock) Unproven() time.Duration {
	_, unproven, _ := c.uncertainty()
	return unproven
}

// Lead returns how far the wall clock is ahead of the other nodes' clocks; see SetLead.
func (c *Clock) Lead() time.Duration {
	_, _, lead := c.uncertainty()
	return lead
}

// SetLead says how far the wall clock is ahead of the other nodes' clocks, or 0 if they agree.
// The Clock allows for either side being right.
func (c *Clock) SetLead(lead time.Duration) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.advance()
	c.lead = lead
}

// uncertainty returns the wall clock, the sum of the jumps on probation, and the lead.
func (c *Clock) uncertainty() (now time.Time, unproven, lead time.Duration) {
	if c == nil {
		return time.Now().Round(0), 0, 0
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.advance()
	return c.read.Round(0), c.unproven(), c.lead
}

// forwardJumps returns the jumps ahead that are on probation, the oldest first.
func (c *Clock) forwardJumps() []jump {
	if c == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.advance()
	return slices.DeleteFunc(slices.Clone(c.jumps), func(j jump) bool { return j.Size < 0 })
}

func (c *Clock) unproven() (sum time.Duration) {
	for _, j := range c.jumps {
		sum += j.Size
	}
	return sum
}

// advance reads the clocks. The caller holds c.mu.
func (c *Clock) advance() {
	before := c.read
	c.read = time.Now()
	c.pass(c.read.Sub(before), monotime.Step(before, c.read))
}

// pass accounts for the running time up to c.read, and for a step of the wall clock within it.
func (c *Clock) pass(elapsed, step time.Duration) {
	for i := range c.jumps {
		c.jumps[i].Wait -= elapsed
	}
	c.jumps = slices.DeleteFunc(c.jumps, func(j jump) bool { return j.Wait <= 0 })
	if step.Abs() < minJump {
		return
	}
	now := c.read.Round(0)
	c.remember(change{From: now.Add(-step), To: now.Add(-elapsed), Size: step, IsStep: true})
	c.add(step)
	c.stepped += step
	if c.lead != 0 {
		c.lead += step
	}
}

// add cancels a jump against earlier jumps in the other direction, and puts the remainder on probation.
func (c *Clock) add(size time.Duration) {
	if size.Abs() < minJump {
		return
	}
	for len(c.jumps) > 0 {
		last := c.jumps[len(c.jumps)-1]
		isOpposite := (last.Size < 0) != (size < 0)
		if !isOpposite && len(c.jumps) < maxJumps {
			break
		}
		c.jumps = c.jumps[:len(c.jumps)-1]
		isOutweighed := isOpposite && last.Size.Abs() > size.Abs()
		size += last.Size
		if isOutweighed {
			c.appendJump(size, last.Wait)
			return
		}
	}
	c.appendJump(size, MaxProbation)
}

// appendJump puts a jump on probation for as long as its size, but at most for maxWait. It ignores a small jump.
func (c *Clock) appendJump(size, maxWait time.Duration) {
	if size.Abs() >= minJump {
		c.jumps = append(c.jumps, jump{At: c.read.Round(0), Size: size, Wait: min(size.Abs(), maxWait)})
	}
}

// Run watches the wall clock until ctx ends. It saves the Clock in a home at once, at intervals,
// after a step, and at the end.
func (c *Clock) Run(ctx context.Context, home confine.Dir, log *slog.Logger) error {
	var failures logging.Recurring
	var savedAt time.Time
	for isRunning := true; isRunning; isRunning = lifecycle.WaitTick(ctx, time.Second) {
		step := c.takeStep()
		if step != 0 {
			log.Warn("The system clock was set, or the machine was paused. If the time is wrong now, synchronise it with NTP.",
				slog.Duration("step", step.Round(time.Second)))
		} else if time.Since(savedAt) < saveInterval {
			continue
		}
		savedAt = time.Now()
		if err := c.save(home); err != nil {
			failures.Fail(log, slog.LevelWarn,
				"Can't save the time; after a restart, expired data may be deleted later than usual.", slog.Any("error", err))
		}
	}
	_ = c.save(home) // after a failure, the next run only sees a longer jump
	return nil
}

// takeStep returns how far the wall clock has been set since the last call.
func (c *Clock) takeStep() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.advance()
	step := c.stepped
	c.stepped = 0
	return step
}

func (c *Clock) save(home confine.Dir) error {
	c.mu.Lock()
	c.advance()
	s := saved{Version: version, Wall: c.read.UTC(), Jumps: slices.Clone(c.jumps), History: slices.Clone(c.history), Lead: c.lead}
	c.mu.Unlock()
	if err := atomicfile.MakeDirs(home, path.Dir(file.Name), 0o750); err != nil {
		return err
	}
	return statefile.Save(home, file, s)
}
