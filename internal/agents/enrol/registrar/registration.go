package registrar

import (
	"context"
	"sync"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/keystore"
)

// Registration is a new key that has yet to be delivered to its agent. The caller
// reports the outcome with Delivered or Lost; only the first call has an effect.
type Registration struct {
	Entry   keystore.Entry
	Address string // address to put in the reply; keeps the requested prefix length

	once      sync.Once
	delivered func()
	lost      func(context.Context)
}

// Answer returns the reply to the agent
// (docs/internals/enrolment-messages.md#the-reply). It contains the key.
func (r *Registration) Answer() []byte {
	return enrolment.Accepted(r.Entry.ID, r.Entry.Name, r.Address, r.Entry.Secret)
}

// Delivered records that the agent has received its key.
func (r *Registration) Delivered() {
	r.once.Do(func() {
		if r.delivered != nil {
			r.delivered()
		}
	})
}

// Lost records that the key didn't reach the agent, and removes the agent again. The
// agent may remain registered if ctx ends first.
func (r *Registration) Lost(ctx context.Context) {
	r.once.Do(func() {
		if r.lost != nil {
			r.lost(ctx)
		}
	})
}
