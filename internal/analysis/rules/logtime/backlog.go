package logtime

import (
	"maps"
	"time"
)

// Tolerance is the delay in seconds up to which a line is on time.
const Tolerance = 60

const (
	maxBacklog   = 7 * secondsPerDay // older stamps are taken for wrong
	maxDisorder  = 15 * 60           // seconds by which a line of a backlog may lie before an earlier line
	maxRewinds   = 3                 // times that a log may jump further back, before its stamps are taken for wrong
	minRun       = 8                 // lines in order after which such a jump begins another file, and doesn't count
	maxUndecided = 2                 // late lines after which a log that doesn't gain has a wrong clock

	// MinPause tells a rush, in which a backlog comes, from a slow sender. One that pauses so long after
	// fewer than minRush lines has nothing waiting.
	MinPause = 200 * time.Millisecond
	minRush  = 16

	maxLogs   = 1 << 16          // late logs that are followed; the lines of further logs are no backlog
	idleTime  = 10 * time.Minute // after which a log without late lines is forgotten
	gainsTime = time.Minute      // how long a log counts as catching up after it has gained on the clock
)

// Backlogs tells the logs that catch up from those with wrong stamps. The delay of a backlog shrinks
// from line to line, while that of a wrong clock stays. The zero value is ready to use.
type Backlogs struct {
	logs  map[uint64]*lateLog
	swept time.Time
}

// lateLog is a log that has recently delivered a late line.
type lateLog struct {
	lastLine, lastLate time.Time // arrivals
	rush               int       // lines since the last pause
	isTrickling        bool      // the last line came after a pause that no backlog explains

	delay   int64 // the baseline for later delays, in seconds
	newest  int64 // the latest own time
	gained  time.Time
	run     int // late lines since the stamps last jumped back
	rewinds int
	rewound time.Time
}

// IsEmpty reports whether no log is late, so that Arrive has nothing to do.
func (b *Backlogs) IsEmpty() bool { return len(b.logs) == 0 }

// Arrive notes a line of a log, whether or not its stamp is read. log is a hash that identifies the log.
func (b *Backlogs) Arrive(log uint64, arrival time.Time) {
	if arrival.Sub(b.swept).Abs() > idleTime {
		b.swept = arrival
		maps.DeleteFunc(b.logs, func(_ uint64, l *lateLog) bool { return arrival.Sub(l.lastLate).Abs() > idleTime })
	}
	l := b.logs[log]
	if l == nil {
		return
	}
	if arrival.Sub(l.lastLine) >= MinPause {
		l.isTrickling = l.rush < minRush
		l.rush = 0
	}
	l.rush++
	l.lastLine = arrival
}

// Delay returns the delay of the line that was last passed to Arrive. isRecorded means that the
// journal has noted the time, so that even a very old one is credible.
func (b *Backlogs) Delay(log uint64, arrival, written time.Time, isRecorded bool) Delay {
	delay := arrival.Unix() - written.Unix()
	if delay <= Tolerance {
		return 0
	}
	if delay > maxBacklog && !isRecorded {
		return newDelay(delay, wrongStamp)
	}
	l := b.logs[log]
	if l == nil {
		b.add(log, &lateLog{lastLine: arrival, lastLate: arrival, rush: 1, run: 1, delay: delay, newest: written.Unix()})
		return newDelay(delay, undecided)
	}
	l.advance(arrival, delay)
	switch {
	case l.rewinds >= maxRewinds:
		return newDelay(delay, wrongStamp)
	case arrival.Sub(l.gained) < gainsTime:
		return newDelay(delay, backlog)
	case l.run <= maxUndecided:
		return newDelay(delay, undecided)
	}
	return newDelay(delay, wrongStamp)
}

// Decide returns a delay, taken for a wrong stamp if it is undecided and its sender delivers such lines
// one by one. Otherwise a new host name in each line would keep a live attack undecided. sender is a
// hash that no log has.
func (b *Backlogs) Decide(sender uint64, arrival time.Time, d Delay) Delay {
	if d&causeMask != undecided {
		return d
	}
	l := b.logs[sender]
	if l == nil {
		b.add(sender, &lateLog{lastLate: arrival})
		return d
	}
	followsPause := arrival.Sub(l.lastLate) >= MinPause
	l.lastLate = arrival
	if followsPause {
		l.run++
	}
	if followsPause && l.run >= maxUndecided {
		return newDelay(d.Seconds(), wrongStamp)
	}
	return d
}

func (b *Backlogs) add(log uint64, l *lateLog) {
	if b.logs == nil {
		b.logs = make(map[uint64]*lateLog)
	}
	if len(b.logs) < maxLogs {
		b.logs[log] = l
	}
}

// advance compares a late line with the log's earlier ones.
func (l *lateLog) advance(arrival time.Time, delay int64) {
	own := arrival.Unix() - delay
	if arrival.Sub(l.rewound) > idleTime {
		l.rewinds = 0
	}
	switch {
	case own < l.newest-maxDisorder:
		if l.run < minRun {
			l.rewinds++
			l.rewound = arrival
		}
		l.run = 0
		l.newest = own
		l.gained = time.Time{}
	case l.isTrickling && l.rush < minRush:
		l.delay = delay
		l.gained = time.Time{}
	case delay < l.delay-Tolerance:
		l.delay = delay
		l.gained = arrival
	}
	l.delay = max(l.delay, delay)
	l.newest = max(l.newest, own)
	l.lastLate = arrival
	l.run++
	l.isTrickling = false
}
