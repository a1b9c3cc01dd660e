package registrar

import (
	"context"
	"errors"
	"slices"
	"time"

	"testudo/internal/agents/enrol/enrolment"
)

// An agent sends one request at a time, and uses the key of its last one. So a request may
// replace a held key only if that key was issued to an earlier request, or to an earlier
// attempt of the same request (docs/internals/extensions.md#the-order-of-requests).
//
// Nodes exchange only durations. A message may wait in a queue for any time, so the age
// that a worker sends proves that its request is old, but never that it is new. The worker
// decides that itself, from the age of the hold.

// maxOrderChecks limits how often a worker repeats one attempt with another held key in
// Arguments.Replaces. A request can conflict by its name and by its address.
const maxOrderChecks = 4

var errAbandoned = errors.New("the client has disconnected, or its request has timed out")

// checkOrder returns nil if the candidate may replace the held key as far as the order of
// their requests is concerned.
func checkOrder(w candidate, h *hold) *denial {
	own := enrolment.IssuedTo(h.entry.Secret, w.origin.ID)
	switch {
	case slices.Contains(w.replaces, h.entry.ID):
		return nil
	case !own && w.origin.Received.Before(h.requested):
		return superseded(h.entry.ID)
	case w.fromWorker && w.origin.ID != "":
		return &denial{code: enrolment.CodeSuperseded, held: &enrolment.HeldKey{ID: h.entry.ID, Age: time.Since(h.requested), Own: own}}
	}
	return nil
}

// askForKey sends an "add" message for the request with the given origin, and returns the
// master's answer. If a held key is in the way, it asks again unless that key may belong
// to a later request.
func (w *Worker) askForKey(ctx context.Context, m enrolment.Message, origin enrolment.Origin) (data []byte, err error) {
	for range maxOrderChecks {
		if w.cfg.MasterOrders() {
			m.Arguments.Request, m.Arguments.Age = origin.ID, time.Since(origin.Received)
		}
		if data, err = w.ask(ctx, m); err != nil {
			return nil, err
		}
		answer, _ := enrolment.ParseAnswer(data) // the caller reports a malformed answer
		held := answer.Held
		if held == nil || !held.Own && held.Age < time.Since(origin.Received) || origin.Abandoned() {
			break
		}
		m.Arguments.Replaces = append(m.Arguments.Replaces, held.ID)
	}
	return data, nil
}
