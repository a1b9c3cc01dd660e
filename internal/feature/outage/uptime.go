package outage

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"slices"
	"sync"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/statefile"
	"testudo/internal/platform/timeorder"
	"testudo/internal/platform/wakeup"
)

const (
	// minOutage is the shortest outage that is recorded. Agents buffer their events during a shorter one.
	minOutage = 2 * time.Minute
	// tolerance is how far two clocks, or two times of one event, may differ.
	tolerance = time.Minute

	observeInterval = time.Second
	saveInterval    = 30 * time.Second // after a crash, a downtime begins up to this much too early

	// pauseTime is how late an observation must be before a jump of the wall clock counts as a pause of
	// the machine, and not as a step of the clock.
	pauseTime = 2500 * time.Millisecond
	// syncTime is how long after a boot the clock may still show the time of the shutdown.
	syncTime = 10 * time.Minute

	// maxSpans bounds a node's past uptimes, and also its downtimes that no master has seen.
	maxSpans = 64
)

// span is a period in which a node was up, or down.
type span struct {
	From  time.Time `json:"from"`
	Until time.Time `json:"until"`
	// IsPlanned is set if an uptime has ended, or a downtime has begun, with a clean stop.
	IsPlanned bool `json:"planned,omitempty"`
	// IsUnsure is set for a downtime in which the node may have run without recording it.
	IsUnsure bool `json:"unsure,omitempty"`
}

func (s span) length() time.Duration { return s.Until.Sub(s.From) }

// history is the content of layout.Uptime.
type history struct {
	Version int       `json:"version"`
	Since   time.Time `json:"since"` // from when Uptimes is complete
	Last    time.Time `json:"last"`  // the last sign of life
	// Setback is how far the wall clock has been set back before Last. It is negative after a jump
	// forward, so that undoing the jump doesn't count.
	Setback   time.Duration `json:"setback,omitempty"`
	IsStopped bool          `json:"stopped,omitempty"` // the node has stopped cleanly at Last
	Boot      string        `json:"boot,omitempty"`

	Uptimes   []span `json:"uptimes,omitempty"`   // in the order in which they happened
	Downtimes []span `json:"downtimes,omitempty"` // those that no master has seen
}

var uptimeFile = statefile.File[history]{Name: layout.Uptime, Mode: 0o640, Version: 1}

func newHistory(now time.Time) history {
	return history{Version: uptimeFile.Version, Since: now, Last: now, IsStopped: true}
}

// EmptyUptime returns the content of layout.Uptime for a home that knows nothing of the time before now.
func EmptyUptime() ([]byte, error) { return statefile.Encode(uptimeFile, newHistory(time.Now().UTC())) }

// UptimeConfig configures an Uptime. Its functions must not block.
type UptimeConfig struct {
	Home       confine.Dir
	IsUp       func() bool // reports whether the node analyses events
	IsStopping func() bool // reports whether the node stops on purpose
	// NewestAlert returns the time of the home's newest alert within a period, or the zero time.
	NewestAlert func(from, until time.Time) time.Time
	Log         *slog.Logger
}

// Uptime records when this node analyses events. A nil Uptime, as for an external analysis, knows
// nothing. It is safe for concurrent use.
type Uptime struct {
	cfg     UptimeConfig
	clock   func() reading
	boot    string
	changed chan struct{} // asks for a save

	mu      sync.Mutex
	history history // without the present uptime
	seen    reading // the last observation
	isUp    bool
	began   reading // of the present uptime
	before  span    // the downtime that ended then

	isLastOwn bool // history.Last is from this run
	isUnsure  bool // see span.IsUnsure
	isBehind  bool // the clock has shown a time before the last sign of life
	hasBooted bool // the machine has booted since the last sign of life
}

// OpenUptime reads the node's history. Call it before the analysis starts. Without a usable file, as
// after an upgrade from 0.4, the history begins now.
func OpenUptime(cfg UptimeConfig) *Uptime { return openUptime(cfg, systemClock(), bootID()) }

func openUptime(cfg UptimeConfig, clock func() reading, boot string) *Uptime {
	u := &Uptime{cfg: cfg, clock: clock, boot: boot, changed: make(chan struct{}, 1), seen: clock()}
	now := u.seen.wall
	var err error
	u.history, err = statefile.Load(cfg.Home, uptimeFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		cfg.Log.Warn("Can't read when this node last ran, so an outage before this start goes unreported.", "error", err)
	}
	if err != nil || u.history.Last.IsZero() {
		u.history = newHistory(now)
		u.isLastOwn = true
		wakeup.Notify(u.changed)
		return u
	}
	last := u.lastSign(now)
	if now.Sub(last) < minOutage {
		return u
	}
	// Release 0.4 may have run since, or the file couldn't be saved.
	if newest := cfg.NewestAlert(last.Add(tolerance), now); !newest.IsZero() {
		unseen := u.history.Downtimes
		u.history = newHistory(newest.UTC())
		u.history.Downtimes = unseen
		u.isUnsure = true
	}
	return u
}

// Run keeps the history and its file current until ctx ends.
func (u *Uptime) Run(ctx context.Context) error {
	var saver sync.WaitGroup
	saver.Go(func() { u.keepSaving(ctx) }) // apart, or a slow disk would look like a pause
	for isRunning := true; isRunning; isRunning = lifecycle.WaitTick(ctx, observeInterval) {
		u.observe()
	}
	saver.Wait()
	u.observe()
	if err := u.save(); err != nil {
		u.cfg.Log.Warn("Can't save when this node has stopped; its next start may take the stop for a crash.", "error", err)
	}
	return nil
}

func (u *Uptime) keepSaving(ctx context.Context) {
	var failures logging.Recurring
	for {
		wakeup.WaitUntil(ctx, u.changed, lifecycle.Tick(saveInterval))
		if ctx.Err() != nil {
			return
		}
		if err := u.save(); err != nil {
			failures.Fail(u.cfg.Log, slog.LevelWarn,
				"Can't save that this node runs; after a crash it may report too long an outage.", slog.Any("error", err))
		}
	}
}

func (u *Uptime) save() error {
	u.mu.Lock()
	h := u.history
	h.Downtimes = slices.Clone(h.Downtimes)
	if u.isUp {
		h = h.withUptime(u.present())
	}
	isNews := u.isLastOwn
	u.mu.Unlock()
	if !isNews {
		return nil
	}
	return statefile.Save(u.cfg.Home, uptimeFile, h)
}

// withUptime returns a copy with a further uptime. One that follows a short break extends the last.
func (h history) withUptime(s span) history {
	h.Uptimes = slices.Clone(h.Uptimes)
	if n := len(h.Uptimes); n > 0 && s.From.Sub(h.Uptimes[n-1].Until).Abs() < minOutage {
		s.From = h.Uptimes[n-1].From
		h.Uptimes = h.Uptimes[:n-1]
	}
	h.Uptimes = append(h.Uptimes, s)
	if surplus := len(h.Uptimes) - maxSpans; surplus > 0 {
		h.Since = h.Uptimes[surplus-1].Until
		h.Uptimes = h.Uptimes[surplus:]
	}
	return h
}

// observe brings the history up to date.
func (u *Uptime) observe() {
	u.mu.Lock()
	defer u.mu.Unlock()
	now := u.clock()
	passed := now.elapsed - u.seen.elapsed
	advance := now.wall.Sub(u.seen.wall)
	if passed > pauseTime && advance >= minOutage {
		u.end(false)
	} else if step := advance - passed; step.Abs() > tolerance {
		u.noteStep(now, step)
	}
	if u.cfg.IsUp() {
		u.begin(now)
		u.history.Last = now.wall
	} else {
		u.end(u.cfg.IsStopping())
	}
	u.seen = now
}

// begin starts an uptime, unless the node is up. The caller holds u.mu.
func (u *Uptime) begin(now reading) {
	if u.isUp {
		return
	}
	h := &u.history
	u.before = span{From: u.lastSign(now.wall), Until: now.wall, IsPlanned: h.IsStopped, IsUnsure: u.isUnsure}
	u.correctDowntimes(now.wall, now.wall.Sub(h.Last))
	u.addDowntime(u.before)
	u.isBehind = u.before.length() < -tolerance
	u.hasBooted = h.Boot != "" && h.Boot != u.boot
	h.Setback = max(h.Setback, 0) - now.wall.Sub(h.Last)
	h.Boot = u.boot
	h.IsStopped = false

	u.began = now
	u.isUp = true
	u.isLastOwn = true
	u.isUnsure = false
	wakeup.Notify(u.changed)
}

// end closes the present uptime at the last observation, if the node is up. The caller holds u.mu.
func (u *Uptime) end(isPlanned bool) {
	if !u.isUp {
		return
	}
	s := u.present()
	s.IsPlanned = isPlanned
	u.history = u.history.withUptime(s)
	u.history.IsStopped = isPlanned
	u.isUp = false
	wakeup.Notify(u.changed)
}

// present returns the present uptime. It includes the time that a step forward has skipped.
func (u *Uptime) present() span {
	return span{From: timeorder.Earlier(u.began.wall, u.measuredStart(u.seen)), Until: u.seen.wall}
}

// measuredStart returns when the present uptime began, if the wall clock is right now.
func (u *Uptime) measuredStart(now reading) time.Time {
	return now.wall.Add(u.began.elapsed - now.elapsed)
}

// lastSign returns the time of the last sign of life. If the time since then equals the clock's
// setback within a hundredth, the clock was wrong and has been corrected meanwhile.
func (u *Uptime) lastSign(now time.Time) time.Time {
	h := &u.history
	corrected := h.Last.Add(h.Setback)
	if h.Setback > 0 && now.Sub(corrected).Abs() < h.Setback/100 {
		return timeorder.Earlier(corrected, now)
	}
	return h.Last
}

// noteStep accounts for a step of the wall clock. A step is no downtime, unless it corrects a clock
// that was behind at the start, and so has hidden one. The caller holds u.mu.
func (u *Uptime) noteStep(now reading, step time.Duration) {
	if !u.isLastOwn {
		return
	}
	u.history.Last = u.history.Last.Add(step)
	u.history.Setback -= step
	u.correctDowntimes(now.wall, step)
	wakeup.Notify(u.changed)

	isFirstSync := u.isBehind || u.hasBooted && now.elapsed-u.began.elapsed < syncTime
	if !u.isUp || step < 0 || !isFirstSync {
		return
	}
	u.began.wall = u.measuredStart(now)
	u.before.Until = u.began.wall
	u.addDowntime(u.before)
	u.isBehind = u.before.length() < -tolerance
	u.hasBooted = false
}

func (u *Uptime) addDowntime(s span) {
	if s.length() < minOutage {
		return
	}
	h := &u.history
	h.Downtimes = append(h.Downtimes, s)
	h.Downtimes = h.Downtimes[max(len(h.Downtimes)-maxSpans, 0):]
}

// correctDowntimes applies a step back to the downtimes that now end in the future. Otherwise a standby
// that has once started with a clock that was ahead would later, as the master, hide a real outage
// behind a false one. The caller holds u.mu.
func (u *Uptime) correctDowntimes(now time.Time, step time.Duration) {
	unseen := u.history.Downtimes
	u.history.Downtimes = nil
	for _, s := range unseen {
		if s.Until.Sub(now) > tolerance {
			s.Until = s.Until.Add(step)
		}
		u.addDowntime(s)
	}
}

// downtimes returns the node's downtimes that no master has seen.
func (u *Uptime) downtimes() []span {
	if u == nil {
		return nil
	}
	u.observe()
	u.mu.Lock()
	defer u.mu.Unlock()
	return slices.Clone(u.history.Downtimes)
}

// forget drops downtimes that a master has seen.
func (u *Uptime) forget(seen []span) {
	if len(seen) == 0 {
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.history.Downtimes = slices.DeleteFunc(u.history.Downtimes, func(s span) bool { return slices.Contains(seen, s) })
	wakeup.Notify(u.changed)
}

// report returns the node's uptimes.
func (u *Uptime) report() report {
	if u == nil {
		now := time.Now().UTC()
		return report{Now: now, Since: now}
	}
	u.observe()
	u.mu.Lock()
	defer u.mu.Unlock()
	r := report{Now: u.seen.wall, Since: u.history.Since, Uptimes: slices.Clone(u.history.Uptimes)}
	if u.isUp {
		r.Uptimes = append(r.Uptimes, u.present())
		r.UpFor = u.seen.elapsed - u.began.elapsed
	}
	limit := r.Now // an uptime that has ended by a clock that was ahead must not cover later ones
	for i := range slices.Backward(r.Uptimes) {
		s := &r.Uptimes[i]
		s.Until = timeorder.Earlier(s.Until, limit)
		limit = timeorder.Earlier(s.From, limit)
	}
	r.Uptimes = slices.DeleteFunc(r.Uptimes, func(s span) bool { return s.length() < 0 })
	return r
}
