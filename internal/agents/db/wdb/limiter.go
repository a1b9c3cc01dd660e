package wdb

import (
	"context"
	"sync/atomic"
	"time"

	"testudo/internal/platform/admit"
	"testudo/internal/platform/unixsock"
)

// limiter limits how many requests of one kind run at once, in total and per client
// process. The per-process limit keeps one process with many slow requests from taking
// all slots.
type limiter struct {
	slots   *admit.Slots[int64]         // keyed by the client's process id
	peer    func(context.Context) int32 // returns the id of the client process; 0 if unknown
	unknown atomic.Int64                // source of unique negative ids for clients whose pid is unknown
}

// newLimiter returns a limiter that lets total requests run at once. One process may
// use about three quarters of these slots, and never all of them unless total is 1. A
// request waits for at most maxWait; 0 means until its context ends.
func newLimiter(total int, maxWait time.Duration) *limiter {
	cfg := admit.SlotsConfig{Total: total, PerClient: max(total-max(total/4, 1), 1), MaxWait: maxWait}
	return &limiter{slots: admit.NewSlots[int64](cfg), peer: peerPID}
}

func peerPID(ctx context.Context) int32 {
	if conn := unixsock.ConnOf(ctx); conn != nil {
		if peer, err := conn.Peer(); err == nil {
			return peer.PID
		}
	}
	return 0
}

// acquire waits for a slot and holds it until release is called. If the client's
// process id is unknown, the per-process limit doesn't apply.
func (t *limiter) acquire(ctx context.Context) (release func(), err error) {
	client := int64(t.peer(ctx))
	if client == 0 {
		client = t.unknown.Add(-1)
	}
	return t.slots.Acquire(ctx, client, "")
}
