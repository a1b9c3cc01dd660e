package logtime

import (
	"fmt"
	"time"
)

const (
	secondsPerDay = 24 * 60 * 60
	// maxAhead is how far a stamp may lie after its file's last change. Time zones and wrong
	// clocks explain that much.
	maxAhead = 2 * secondsPerDay
	// maxBack is how far a stamp without a year may lie before the previous one. An earlier date
	// belongs to the next year.
	maxBack = 90 * secondsPerDay
)

// Clock supplies the years and time zones that the stamps of one log leave out
// (docs/reference/rule-tools.md#years-and-time-zones).
type Clock struct {
	zone    *time.Location
	start   time.Time // see NewClock
	written int64     // when the log was last changed, in Unix seconds

	last int64 // time of the previous stamp, in Unix seconds; 0 before the first
	year int   // year of the previous stamp

	day           int64 // the day for which offsets is valid, counted from 1970
	before, after int   // the zone's offsets shortly before and after that day
}

// NewClock returns the clock of a log that was last changed at the time written. Unless start is
// zero, a first stamp without a year lies in the twelve months from start.
func NewClock(zone *time.Location, start, written time.Time) Clock {
	return Clock{zone: zone, start: start, written: written.Unix()}
}

// IsAhead reports whether the clock has had to guess the years, and the previous stamp lies well
// after the log's last change.
func (c *Clock) IsAhead() bool { return c.start.IsZero() && c.last > c.written+maxAhead }

// Time returns the instant of the log's next stamp. It fails for a 29 February that the year
// doesn't have.
func (c *Clock) Time(s Stamp) (time.Time, error) {
	if s.year == 0 {
		s.year = c.inferYear(s)
	}
	if !s.existsIn(s.year) {
		return time.Time{}, fmt.Errorf("the year seems to be %d, which has no 29 February; give the year in which the file begins with --year", s.year)
	}
	wall := s.wall(s.year)
	if !s.hasOffset {
		s.offset = c.offset(wall)
	}
	c.last, c.year = wall-int64(s.offset), s.year
	return time.Unix(c.last, int64(s.nano)), nil
}

// wall returns the Unix time that the stamp would have in a year, if its zone were UTC.
func (s Stamp) wall(year int) int64 {
	return time.Date(year, time.Month(s.month), s.day, 0, 0, s.second, 0, time.UTC).Unix()
}

func (c *Clock) inferYear(s Stamp) (year int) {
	switch {
	case c.last != 0:
		if year = c.year; s.wall(year) < c.last-maxBack {
			year++
		} else if s.wall(year) >= c.last-maxBack+365*secondsPerDay {
			year--
		}
	case !c.start.IsZero():
		year = c.start.Year()
		if time.Month(s.month) < c.start.Month() {
			year++
		}
	default:
		year = time.Unix(c.written+maxAhead, 0).UTC().Year()
		for s.wall(year) > c.written+maxAhead || !s.existsIn(year) {
			year--
		}
	}
	return min(max(year, minYear), MaxYear)
}

// offset returns the zone's offset at a local time. In the hour that repeats when summer time ends,
// the second pass begins where the log's stamps jump back.
func (c *Clock) offset(wall int64) int {
	if c.zone == time.UTC {
		return 0
	}
	at := func(unix int64) int {
		_, offset := time.Unix(unix, 0).In(c.zone).Zone()
		return offset
	}
	if day := wall / secondsPerDay; day != c.day {
		c.day, c.before, c.after = day, at((day-1)*secondsPerDay), at((day+2)*secondsPerDay)
	}
	const jitter = 60
	first, second := wall-int64(c.before), wall-int64(c.after)
	if c.before != c.after && at(second) == c.after && (at(first) != c.before || first < c.last-jitter && c.last <= second+jitter) {
		return c.after
	}
	return c.before
}

// Span measures the time that log lines cover. The zero value is ready to use.
type Span struct {
	clock       Clock
	first, last time.Time
}

// Add notes the time stamp of a line, if it has one.
func (s *Span) Add(line string) {
	found, ok := Find(line)
	if !ok {
		return
	}
	if s.clock.zone == nil {
		s.clock = Clock{zone: time.Local, written: time.Now().Unix()}
	}
	at, err := s.clock.Time(found)
	if err != nil {
		return
	}
	if s.first.IsZero() || at.Before(s.first) {
		s.first = at
	}
	if at.After(s.last) {
		s.last = at
	}
}

// Duration returns the time between the earliest and the latest stamp.
func (s *Span) Duration() time.Duration { return s.last.Sub(s.first) }
