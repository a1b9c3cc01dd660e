package trustedtime

import "time"

// This file makes Clocks with a given past, for the tests of all packages.

// Jumped returns the Clock of a node that starts now, after its wall clock has jumped since the last run.
func Jumped(by time.Duration) *Clock {
	c := &Clock{started: time.Now(), read: time.Now()}
	c.resume(saved{Wall: c.read.Round(0).Add(-by)})
	return c
}

// Stepped returns the Clock of a running node whose wall clock was wrong by off for the time lasted,
// and has just been corrected. off is positive if the clock was ahead.
func Stepped(off, lasted time.Duration) *Clock {
	c := &Clock{started: time.Now(), read: time.Now().Round(0).Add(off - lasted)}
	c.pass(0, off)
	c.read = time.Now()
	c.pass(0, -off)
	return c
}
