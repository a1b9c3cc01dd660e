// Package steady stores readings of the monotonic clock in single words.
//
// time.Time.UnixNano drops the monotonic reading. A timeout that is measured from such
// a number expires at once, or hours late, when somebody sets the clock.
package steady

import (
	"sync/atomic"
	"time"
)

// origin lies before every reading, so that 0 can stand for none.
var origin = time.Now().Add(-time.Second)

// Seconds returns a reading in seconds. Only the difference of two has a meaning.
func Seconds() int32 { return int32(time.Since(origin) / time.Second) }

// Time is a moment that many goroutines may store and load. The zero value holds none.
type Time struct{ sinceOrigin atomic.Int64 }

// Store keeps a time that derives from time.Now.
func (t *Time) Store(at time.Time) { t.sinceOrigin.Store(int64(at.Sub(origin))) }

// Load returns the stored moment, or the zero time. Compare it, don't show it: its date
// is that of a clock that nobody has set since the process started.
func (t *Time) Load() time.Time {
	if d := t.sinceOrigin.Load(); d != 0 {
		return origin.Add(time.Duration(d))
	}
	return time.Time{}
}

// Step returns how far the wall clock was set forward between two results of time.Now.
// It is negative if the clock was set back.
func Step(from, to time.Time) time.Duration { return to.Round(0).Sub(from.Round(0)) - to.Sub(from) }
