package forward

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"
)

// maxAheadBytes bounds the alerts that are read beyond the one that the destination refuses.
const maxAheadBytes = 16 << 20

// Ambiguous marks an error of Send that either the destination or the alert may have caused,
// such as an HTTP status 500. Where another error would lose the alert, the Forwarder keeps it
// and tries later alerts. It gives the alert up only if the destination accepts one of them
// and then refuses this alert again. err may be marked as Rejected.
//
// pause lengthens the delay between repetitions, but not the delay of new alerts. A
// destination that sets Group or PerHour must also set Splits. Then pause isn't used, and the
// error counts as Unavailable for suspectTime, and afterwards as Rejected.
func Ambiguous(err error, pause time.Duration) error { return &ambiguousError{err, pause} }

type ambiguousError struct {
	error
	pause time.Duration
}

func (e *ambiguousError) Unwrap() error { return e.error }

// queued is an alert that was read ahead of its turn, by overtake or for a batch.
type queued struct {
	alert *Alert
	from  position // where to resume after a restart
}

// evidence records that a destination refuses some alerts while it accepts others. It is
// discarded when the destination accepts an alert that it has refused before.
//
// The first accepted alert justifies giving up one refused alert, and each further one twice
// as many as the last. So a brief recovery can't cost the backlog, and a flood of offending
// alerts can't hold up the others for long.
type evidence struct {
	refusal string // the error of the alert that was given up last; its retries need no pause
	spare   int    // queued alerts that may be given up after one more refusal
	next    int    // the value of spare after the next accepted alert
}

// confirm records that the destination has refused an alert with err right after accepting another.
func (e *evidence) confirm(err error) { *e = evidence{err.Error(), e.next, 2*e.next + 1} }

// overtake tries alerts that follow the current one, and reports whether the destination
// accepted one. It repeats one queued alert, which may have failed only because of an outage.
// Then it tries each new alert once, which is no more load than usual, for up to the time pause.
func (f *Forwarder) overtake(ctx, sending context.Context, pause time.Duration) bool {
	end := time.Now().Add(pause)
	for isFirst := true; ctx.Err() == nil; isFirst = false {
		at := len(f.ahead)
		if isFirst && at > 0 {
			at = rand.IntN(at) //nolint:gosec // any will do
		} else if !f.readAhead(ctx) {
			if time.Until(end) <= maxPause || f.period != nil { // the caller waits for the rest
				break
			}
			f.wait(ctx, maxPause)
			continue
		}
		a := f.ahead[at].alert
		err := f.d.Send(sending, []*Alert{a})
		f.reportAttempt([]*Alert{a}, err)
		if err == nil {
			f.ahead = slices.Delete(f.ahead, at, at+1)
			f.aheadBytes -= len(a.Record)
			f.hasSent = true
			return true
		}
		if _, isDown := errors.AsType[*unavailableError](err); isDown {
			break
		}
	}
	return false
}

// readAhead queues the next wanted alert. It reports false if there is none, or no room.
func (f *Forwarder) readAhead(ctx context.Context) bool {
	for f.aheadBytes < maxAheadBytes && ctx.Err() == nil {
		from := f.in.at
		if a := f.next(ctx); a != nil {
			f.ahead = append(f.ahead, queued{a, from})
			f.aheadBytes += len(a.Record)
			return true
		} else if f.atEnd {
			break
		}
	}
	return false
}

// nextInTurn is like next, but first returns the queued alerts.
func (f *Forwarder) nextInTurn(ctx context.Context) *Alert {
	if len(f.ahead) == 0 {
		f.evidence.spare, f.evidence.next = 0, 0
		return f.next(ctx)
	}
	a := f.ahead[0].alert
	f.ahead[0] = queued{}
	f.ahead = f.ahead[1:]
	f.aheadBytes -= len(a.Record)
	return a
}

// finished returns the position up to which all alerts were sent or dropped.
func (f *Forwarder) finished() position {
	if len(f.ahead) > 0 {
		return f.ahead[0].from
	}
	return f.in.at
}
