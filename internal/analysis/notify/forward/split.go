package forward

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// After freeRefusals in one group, each further refusal is followed by a pause. Otherwise a
// flood of offending alerts would cause thousands of attempts at once.
const (
	freeRefusals = 256
	refusalPause = time.Second
)

// suspectTime is how long a group must fail with Ambiguous errors before they count as refusals.
const suspectTime = 10 * time.Minute

const refusedMessage = "A destination didn't accept an alert; it is not sent again."

// deliverInParts is deliver for a destination that sets Splits. It gives up only alerts that
// are too old, or whose notice the destination has accepted.
func (f *Forwarder) deliverInParts(ctx, sending context.Context, alerts []*Alert) bool {
	var split splitter
	backoff := sendRetries.Start()
	for ctx.Err() == nil {
		if alerts = slices.DeleteFunc(alerts, f.skipIfOld); len(alerts) == 0 {
			return true
		}
		f.setOldest(alerts[0].Time, alerts[0].File, alerts[0].Offset)
		part := split.next(alerts)
		err := f.sendOnce(sending, part, part[len(part)-1].end)
		switch {
		case err == nil:
			f.settle(part, split.cause)
			split.accepted(part)
			alerts = alerts[len(part):]
			backoff.Reset()
		case ctx.Err() != nil:
		case !split.isRefusal(err) || !split.refused(part, err):
			if IsRejected(err) {
				err = fmt.Errorf("even a notice without any log is refused: %w", err)
			}
			if split.isSuspect() {
				f.reportAttempt(alerts, err)
			} else {
				f.reportSend(0, err)
			}
			f.wait(ctx, backoff.Next())
		case split.refusals > freeRefusals:
			f.wait(ctx, refusalPause)
		}
	}
	return len(alerts) == 0
}

// settle records that the destination has accepted part, so that not even a restart repeats
// it. Withheld alerts count as failed, with the given cause.
func (f *Forwarder) settle(part []*Alert, cause error) {
	withheld := countWithheld(part)
	if withheld > 0 {
		f.loseAlerts(&f.status.Failed, part[:withheld], refusedMessage, cause.Error())
	}
	f.reportSend(len(part)-withheld, nil)
	f.reportCuts(part[withheld:])
	f.state.position = part[len(part)-1].end
	f.markSent()
	f.countDelivery(part)
	f.saveIfDue()
}

// splitter bisects a group of alerts that a destination refuses, until only the offending
// alerts are left (see Destination.Splits). The parts go out in order, so one position
// records the progress.
type splitter struct {
	sizes        []int // a stack of the next parts' sizes, without withheld alerts; if empty, all alerts form one part
	refusals     int
	noticed      int       // withheld alerts whose notice the destination has accepted
	cause        error     // why the latest alert was withheld
	suspectSince time.Time // when the current series of Ambiguous errors began, or zero
}

// countWithheld returns the number of withheld alerts, which always come first.
func countWithheld(alerts []*Alert) int {
	if i := slices.IndexFunc(alerts, func(a *Alert) bool { return !a.Withheld }); i >= 0 {
		return i
	}
	return len(alerts)
}

// next returns the first alerts, which form the next part.
func (s *splitter) next(alerts []*Alert) []*Alert {
	if len(s.sizes) == 0 {
		return alerts
	}
	return alerts[:min(len(alerts), max(countWithheld(alerts)+s.sizes[len(s.sizes)-1], 1))]
}

func (s *splitter) pop() { s.sizes = s.sizes[:max(len(s.sizes)-1, 0)] }

// accepted moves on to the next part.
func (s *splitter) accepted(part []*Alert) {
	s.pop()
	s.noticed += countWithheld(part)
}

// isRefusal reports whether to look for the cause of err among the alerts.
func (s *splitter) isRefusal(err error) bool {
	if _, isAmbiguous := errors.AsType[*ambiguousError](err); !isAmbiguous {
		s.suspectSince = time.Time{}
		return IsRejected(err)
	}
	if s.suspectSince.IsZero() {
		s.suspectSince = time.Now()
	}
	return time.Since(s.suspectSince) >= suspectTime
}

// isSuspect reports whether the latest error was Ambiguous, and may yet turn out to be a refusal.
func (s *splitter) isSuspect() bool { return !s.suspectSince.IsZero() }

// refused halves a part that the destination has refused with err, or withholds its only
// alert. It reports false if the part was a mere notice: then the alerts aren't at fault.
func (s *splitter) refused(part []*Alert, err error) bool {
	s.pop()
	s.refusals++
	switch n := len(part) - countWithheld(part); n {
	case 0:
		for _, a := range part {
			a.Withheld = false
		}
		*s = splitter{sizes: []int{1}} // retry with one alert, instead of bisecting again
		return false
	case 1:
		part[len(part)-1].Withheld = true
		s.cause = err
		// The notice alone shows whether the destination has begun to refuse everything, as
		// at the end of a quota. In a flood, each notice stands for twice as many alerts.
		if len(part) > s.noticed {
			s.sizes = append(s.sizes, 0)
		}
	default:
		s.sizes = append(s.sizes, n-n/2, n/2)
	}
	return true
}

// IsRejected reports whether err is marked as Rejected.
func IsRejected(err error) bool {
	_, ok := errors.AsType[*rejectedError](err)
	return ok
}
