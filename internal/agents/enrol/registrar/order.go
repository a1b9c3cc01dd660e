package registrar

import (
	"context"
	"errors"
	"slices"
	"time"

	"testudo/internal/agents/enrol/enrolment"
)

// This file keeps an old request from replacing the unconfirmed key of a newer one. An
// agent sends one request at a time and uses the key from its last request. So a request
// may replace an unconfirmed key only if that key was issued to an earlier request, or to
// an earlier attempt of the same request
// (docs/internals/enrolment-messages.md#the-order-of-requests).
//
// Nodes exchange ages, not timestamps. A message may be delayed for any time, so the age
// that a worker sends can't prove that its request is the newer one. The master therefore
// replies with the age of the unconfirmed key, and the worker compares the two.

// maxOrderChecks limits the messages that askForKey sends in one attempt. Each repetition
// adds a conflicting agent to Arguments.Replaces. There can be several, because a request
// can conflict by name and by address.
const maxOrderChecks = 4

var errAbandoned = errors.New("the client has disconnected, or its request has timed out")

// checkOrder returns nil if the candidate's request is newer than the request behind the
// unconfirmed key h, and so may replace that key. If only the worker can tell, it returns a
// denial that carries the key's age.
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
// master's answer. If the master reports a conflicting unconfirmed key, askForKey asks
// again with permission to replace it, unless that key may belong to a newer request.
func (w *Worker) askForKey(ctx context.Context, m enrolment.Message, origin enrolment.Origin) (data []byte, err error) {
	for range maxOrderChecks {
		if w.cfg.MasterHolds() {
			m.Arguments.Request, m.Arguments.Age = origin.ID, time.Since(origin.Received)
			m.Arguments.Client = origin.Client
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
