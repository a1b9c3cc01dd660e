package trustedtime

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// change is a jump in the history of a Clock.
type change struct {
	From time.Time     `json:"from"` // the latest time that the clock can have shown before the jump
	To   time.Time     `json:"to"`   // the earliest time that the clock can have shown after the jump
	Size time.Duration `json:"size"`
	// IsStep says that the clock was set. Otherwise the node may just have been down.
	IsStep bool `json:"step,omitempty"`
}

// remember adds a jump to the history. A full history drops its smallest jump.
func (c *Clock) remember(next change) {
	if next.Size.Abs() < minJump {
		return
	}
	if len(c.history) >= maxJumps {
		smallest := slices.MinFunc(c.history, func(a, b change) int { return cmp.Compare(a.Size.Abs(), b.Size.Abs()) })
		i := slices.Index(c.history, smallest)
		c.history = slices.Delete(c.history, i, i+1)
	}
	c.history = append(c.history, next)
}

// changes returns a copy of the history.
func (c *Clock) changes() []change {
	if c == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.advance()
	return slices.Clone(c.history)
}

// Spell is a period in which the wall clock was wrong.
type Spell struct {
	From time.Time     `json:"from,omitzero"` // as the clock showed it; zero if the spell has no known start
	To   time.Time     `json:"to"`            // likewise
	Off  time.Duration `json:"off"`           // positive if the clock was ahead
}

// Spells returns the periods in which the wall clock was wrong, the latest first. lead is how far the
// clock is ahead now. A pause of the machine looks like a clock that was behind until then.
func (c *Clock) Spells(lead time.Duration) (spells []Spell) {
	s := Spell{To: time.Now().Round(0), Off: lead}
	for _, j := range slices.Backward(c.changes()) {
		s.From = j.To
		spells = append(spells, s)
		s = Spell{To: j.From, Off: j.offBefore(s.Off)}
	}
	spells = append(spells, s)
	return slices.DeleteFunc(spells, func(s Spell) bool { return s.Off.Abs() < minJump })
}

// offBefore returns how far the clock was ahead before the jump, given how far it was after it.
func (j change) offBefore(after time.Duration) time.Duration {
	before := after - j.Size
	switch {
	case before.Abs() < j.Size.Abs()/10: // the rest is the time for which the node was down
		return 0
	case j.IsStep:
		return before
	case after > j.Size/2 && before < after/2: // the clock went wrong while the node was down
		return max(before, 0)
	}
	return after
}

// Correction returns how far to move the dates of something that a wrong clock has made, and that is
// meant to last from created to expires. It returns 0 if the dates are right, or nothing shows their error.
// After a clock was behind, it moves only an expiry that the correction has skipped, and none if the clock
// was behind from the node's first start. That can also prolong something from the hours that were repeated.
func (c *Clock) Correction(created, expires time.Time) time.Duration {
	if created.Sub(c.Latest()) > time.Hour {
		return -time.Until(created).Truncate(time.Second)
	}
	for _, s := range c.Spells(0) {
		isMadeIn := !created.Before(s.From.Add(-time.Second)) && !created.After(s.To)
		isSkipped := expires.After(s.To) && expires.Before(s.To.Add(-s.Off)) // the clock's correction has ended it
		if isMadeIn && isSkipped && c.wasSetBack(s) {
			return -s.Off.Truncate(time.Second)
		}
	}
	return 0
}

// wasSetBack reports whether a spell has begun with a step back. Otherwise the machine may have been paused.
func (c *Clock) wasSetBack(s Spell) bool {
	return slices.ContainsFunc(c.changes(), func(j change) bool { return j.To.Equal(s.From) && j.Size < s.Off/2 })
}

// Cutoff returns a time before which all of this node's timestamps are surely older than age. Jumps on
// probation don't count towards the age. A timestamp from a clock that was behind counts from its true time.
func (c *Clock) Cutoff(age time.Duration) time.Time {
	now, _, lead := c.uncertainty()
	limit := now.Add(-age)
	cutoff := limit
	for _, j := range slices.Backward(c.forwardJumps()) {
		if cutoff.Before(j.At) {
			cutoff = cutoff.Add(-j.Size)
		}
	}
	if byOthers := limit.Add(-lead); byOthers.Before(cutoff) {
		cutoff = byOthers
	}
	for _, s := range c.Spells(0) {
		first := limit.Add(s.Off) // what the wrong clock showed at limit
		if first.Before(s.From) {
			first = s.From
		}
		if first.Before(s.To) && first.Before(cutoff) {
			cutoff = first
		}
	}
	return cutoff
}

// StepTimes returns the readings of the wall clock just before and just after each step.
func (c *Clock) StepTimes() (times []time.Time) {
	for _, j := range c.changes() {
		if j.IsStep {
			times = append(times, j.From, j.To)
		}
	}
	return times
}

// Age returns the least time that has passed since this cluster made a timestamp. A future timestamp
// counts from the time when the clock was ahead, or else from the node's start.
func (c *Clock) Age(stamp time.Time) time.Duration {
	now := time.Now().Round(0)
	age := now.Sub(stamp)
	for _, j := range c.forwardJumps() {
		if stamp.Before(j.At.Add(-minJump)) {
			age -= j.Size
		}
	}
	age = max(age, 0)
	isFuture := stamp.After(now.Add(minJump))
	if isFuture && c != nil {
		age = time.Since(c.started)
	}
	for _, s := range c.Spells(0) {
		if stamp.Before(s.From) || stamp.After(s.To) {
			continue
		}
		corrected := max(now.Sub(stamp)+s.Off, 0)
		if isFuture || corrected < age {
			age = corrected
			isFuture = false
		}
	}
	return age
}

// Describe returns the error of a clock in words, such as "2 days behind".
func Describe(off time.Duration) string {
	const day = 24 * time.Hour
	unit, name := time.Second, "seconds"
	switch size := off.Abs(); {
	case size >= 2*day-time.Hour:
		unit, name = day, "days"
	case size >= 2*time.Hour:
		unit, name = time.Hour, "hours"
	case size >= 2*time.Minute:
		unit, name = time.Minute, "minutes"
	}
	direction := "ahead"
	if off < 0 {
		direction = "behind"
	}
	return fmt.Sprintf("%d %s %s", int64(off.Abs().Round(unit)/unit), name, direction)
}
