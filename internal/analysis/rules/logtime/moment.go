package logtime

import "math"

// Delay holds the seconds by which a line's own time lies before its arrival, and in its lowest bits the
// cause. So it fits beside every remembered event. It is 0 for a line that is on time.
type Delay int32

// The causes of a delay.
const (
	wrongStamp Delay = iota
	undecided        // the line is one of the first late ones of its log
	backlog

	causeBits       = 2
	causeMask Delay = 1<<causeBits - 1
)

func newDelay(seconds int64, cause Delay) Delay {
	return Delay(min(seconds, math.MaxInt32>>causeBits))<<causeBits | cause
}

// Seconds returns the length of the delay.
func (d Delay) Seconds() int64 { return int64(d >> causeBits) }

// IsBacklog reports whether the line has waited. Otherwise a wrong clock could explain the delay too.
func (d Delay) IsBacklog() bool { return d&causeMask == backlog }

// Moment has the two times of a line.
type Moment struct {
	Arrival int64 // Unix seconds
	Delay   Delay
}

// Own returns the line's own time in Unix seconds.
func (m Moment) Own() int64 { return m.Arrival - m.Delay.Seconds() }

// Decided returns the moment with an undecided delay taken for a wrong stamp.
func (m Moment) Decided() Moment {
	m.Delay &^= undecided
	return m
}

// goesByStamps reports whether the arrivals of two lines say nothing about their distance. After an
// outage, the first lines of many logs arrive together.
func (m Moment) goesByStamps(other Moment) bool {
	return m.Delay.IsBacklog() || other.Delay.IsBacklog() || m.Delay&other.Delay&undecided != 0
}

// Distance returns the seconds between two lines for a rule that counts. Unless they have waited, they
// are no further apart than their arrivals. So wrong clocks hide nothing.
func (m Moment) Distance(other Moment) int64 {
	own := distance(m.Own(), other.Own())
	if m.goesByStamps(other) {
		return own
	}
	return min(own, distance(m.Arrival, other.Arrival))
}

// Precedes reports whether the line was certainly written before the other.
func (m Moment) Precedes(other Moment) bool {
	if m.goesByStamps(other) {
		return m.Own() < other.Own()
	}
	return m.Arrival < other.Arrival-Tolerance
}

func distance(a, b int64) int64 { return max(a-b, b-a) }
