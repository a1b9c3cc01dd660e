package trustedtime

import (
	"cmp"
	"slices"
	"time"
)

// change is a jump in the history of a Clock.
type change struct {
	From time.Time     `json:"from"` // the latest time that the clock can have shown before it
	To   time.Time     `json:"to"`   // the earliest time that it can have shown after it
	Size time.Duration `json:"size"`
	// IsStep says that the clock was set. Otherwise the node may just have been down.
	IsStep bool `json:"step,omitempty"`
}

// remember adds a jump to the history. A full history forgets its smallest one.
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

// Spell is a stretch in which the wall clock was wrong.
type Spell struct {
	From, To time.Time     // as the clock showed them; From is zero if the spell has no known start
	Off      time.Duration // positive if the clock was ahead
}

// Spells returns the stretches in which the wall clock was wrong, the latest first. lead is how far
// it is ahead now. After a pause of its machine, a node can't tell that its clock wasn't behind.
func (c *Clock) Spells(lead time.Duration) (spells []Spell) {
	var history []change
	if c != nil {
		c.mu.Lock()
		c.advance()
		history = slices.Clone(c.history)
		c.mu.Unlock()
	}
	s := Spell{To: time.Now().Round(0), Off: lead}
	for _, j := range slices.Backward(history) {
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

// Cutoff returns a time before which all of this node's stamps are surely older than age. It is
// earlier than Earliest minus age while stamps from a clock that was behind may be younger than they look.
func (c *Clock) Cutoff(age time.Duration) time.Time {
	cutoff := c.Earliest().Add(-age)
	limit := time.Now().Round(0).Add(-age)
	for _, s := range c.Spells(0) {
		first := limit.Add(s.Off) // the spell's stamp for limit
		if first.Before(s.From) {
			first = s.From
		}
		if first.Before(s.To) && first.Before(cutoff) {
			cutoff = first
		}
	}
	return cutoff
}
