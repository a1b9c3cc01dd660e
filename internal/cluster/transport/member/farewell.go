package member

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/cluster/transport/session"
)

// A node that an operator stops or restarts says so first, so that its peers can tell that from a
// crash (docs/internals/extensions.md#health).
const (
	farewellCommand = "t_farewell"
	farewellTime    = 500 * time.Millisecond // the longest that a silent peer delays the stop
)

// Parting says how a peer has left.
type Parting int

// The values of Parting.
const (
	NeverMet    Parting = iota // it has had no session since this role began
	Announced                  // it has said that it stops
	Unannounced                // it would have announced a stop, so it has crashed or is cut off
	Unexplained                // it runs Wazuh, which never announces a stop
)

// farewell tracks whether the peer of one session has announced its stop.
type farewell struct {
	session *session.Session
	heard   atomic.Bool
}

func offerFarewell(s *session.Session, mux *session.Mux) *farewell {
	f := &farewell{session: s}
	mux.Offer(session.FeatureFarewell)
	mux.HandleControl(farewellCommand, func(context.Context, *session.Session, []byte) (session.Reply, error) {
		f.heard.Store(true)
		return session.OK(""), nil
	})
	return f
}

// parting returns what the end of the session means. f may be nil.
func (f *farewell) parting() Parting {
	switch {
	case f == nil:
		return NeverMet
	case f.heard.Load():
		return Announced
	case f.session.PeerHas(session.FeatureFarewell):
		return Unannounced
	}
	return Unexplained
}

func sayFarewell(ctx context.Context, s *session.Session) {
	if !s.PeerHas(session.FeatureFarewell) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, farewellTime)
	defer cancel()
	_, _ = s.RequestControl(ctx, farewellCommand, nil) // after an error, the peer takes the stop for a crash
}

// AnnounceStop tells all workers that this node stops on purpose.
func (m *Master) AnnounceStop(ctx context.Context) {
	var telling sync.WaitGroup
	for _, w := range m.members.all() {
		telling.Go(func() { sayFarewell(ctx, w.session) })
	}
	telling.Wait()
}

// AnnounceStop tells the master that this node stops on purpose.
func (w *Worker) AnnounceStop(ctx context.Context) {
	if f := w.farewell.Load(); f != nil {
		sayFarewell(ctx, f.session)
	}
}

// MasterParting returns how the master of the latest session has left, if it has.
func (w *Worker) MasterParting() Parting { return w.farewell.Load().parting() }
