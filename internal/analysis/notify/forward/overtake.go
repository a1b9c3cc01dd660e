package forward

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
)

const (
	maxAhead  = 256 // alerts that are read beyond the one that the destination refuses
	maxProbes = 16  // later alerts that are tried after one failed attempt
)

// Ambiguous marks an error of Send that either the destination or the alert may have caused,
// such as an HTTP status 500. Where another error would lose the alert, the Forwarder keeps it
// and tries later alerts. It gives the alert up only if the destination accepts one of them
// and then refuses this alert through all its retries. err may be marked as Rejected.
//
// A destination that sets Group or PerHour must not use it.
func Ambiguous(err error) error { return &ambiguousError{err} }

type ambiguousError struct{ error }

func (e *ambiguousError) Unwrap() error { return e.error }

// queued is an alert that overtake has read but couldn't deliver.
type queued struct {
	alert *Alert
	from  position // where to resume after a restart
}

// overtake tries alerts that follow the current one, and reports whether the destination
// accepted one. The others wait in f.ahead for their turn.
func (f *Forwarder) overtake(ctx, sending context.Context) bool {
	for n, isNew := 0, true; n < maxProbes && isNew && ctx.Err() == nil; n++ {
		at := len(f.ahead)
		if from := f.in.at; at < maxAhead {
			if a := f.next(ctx); a != nil {
				f.ahead = append(f.ahead, queued{a, from})
			}
		}
		if isNew = at < len(f.ahead); !isNew {
			if at == 0 || n > 0 {
				break
			}
			at = rand.IntN(at) //nolint:gosec // any will do: it may have failed only because of an outage
		}
		err := f.d.Send(sending, []*Alert{f.ahead[at].alert})
		f.reportSend(1, err)
		if err == nil {
			f.ahead, f.hasSent = slices.Delete(f.ahead, at, at+1), true
			return true
		}
		if _, isDown := errors.AsType[*unavailableError](err); isDown {
			break
		}
	}
	return false
}

// nextInTurn is like next, but first returns the alerts that overtake has queued.
func (f *Forwarder) nextInTurn(ctx context.Context) *Alert {
	if len(f.ahead) == 0 {
		return f.next(ctx)
	}
	a := f.ahead[0].alert
	f.ahead = slices.Delete(f.ahead, 0, 1)
	return a
}

// finished returns the position up to which all alerts were sent or dropped.
func (f *Forwarder) finished() position {
	if len(f.ahead) > 0 {
		return f.ahead[0].from
	}
	return f.in.at
}
