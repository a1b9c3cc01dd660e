// Package monotime stores readings of the monotonic clock in single integers.
//
// The obvious way, time.Time.UnixNano, drops the monotonic reading. If the system clock
// is then changed, a timeout measured from that number expires at once or hours late.
package monotime

import (
	"sync/atomic"
	"time"
)

// origin is the time from which readings are measured. It is earlier than every reading, so
// that 0 can mean "not set".
var origin = time.Now().Add(-time.Second)

// Seconds returns a monotonic reading in seconds. Only differences between readings are
// meaningful.
func Seconds() int32 { return int32(time.Since(origin) / time.Second) }

// Time is a time that can be stored and loaded atomically. The zero value is unset.
type Time struct{ sinceOrigin atomic.Int64 }

// Store stores at, which must be derived from time.Now so that it has a monotonic
// reading.
func (t *Time) Store(at time.Time) { t.sinceOrigin.Store(int64(at.Sub(origin))) }

// Load returns the stored time, or the zero time. Use it for comparisons, not for
// display: its date ignores any change of the system clock since the process started.
func (t *Time) Load() time.Time {
	if d := t.sinceOrigin.Load(); d != 0 {
		return origin.Add(time.Duration(d))
	}
	return time.Time{}
}

// Age returns the time since the stored one, or since the start of the process if none is stored.
func (t *Time) Age() time.Duration { return time.Since(origin) - time.Duration(t.sinceOrigin.Load()) }

// Step returns how far the wall clock jumped between two results of time.Now, not
// counting the time that really elapsed. It is negative if the clock was set back.
func Step(from, to time.Time) time.Duration { return to.Round(0).Sub(from.Round(0)) - to.Sub(from) }
