package departure

import (
	"context"
	"encoding/json"
	"errors"
	"sync/atomic"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/platform/logging"
)

// The feature and its command (docs/internals/identities.md#leaving).
const (
	feature      = "leave"
	commandLeave = "t_leave"

	maxObstacle = 400  // in bytes
	maxMessage  = 4096 // bytes of an encoded notice; JSON may escape one byte as six
)

// notice is the request and the reply of commandLeave. A request without an obstacle asks to leave.
// A reply without an obstacle says that the worker has left.
type notice struct {
	Obstacle string `json:"obstacle,omitempty"` // completes "It can't leave, because"
}

func parseNotice(text []byte) (n notice, err error) {
	if len(text) > maxMessage || json.Unmarshal(text, &n) != nil {
		return notice{}, session.PlainError("malformed notice")
	}
	n.Obstacle = logging.Shorten(n.Obstacle, maxObstacle)
	return n, nil
}

func (n notice) encode() []byte {
	n.Obstacle = logging.Shorten(n.Obstacle, maxObstacle)
	text, _ := json.Marshal(n) // can't fail for a string
	return text
}

var (
	errNoMaster  = errors.New("no master is connected")
	errOldMaster = errors.New("the master's release has no ephemeral workers")
)

// Worker is a worker's end of the exchange. The zero value is ready, and may serve several roles in turn.
type Worker struct {
	master atomic.Pointer[session.Session]
}

// Offer implements member.Exchange.
func (w *Worker) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(feature)
	return func(ctx context.Context) {
		w.master.Store(s)
		defer w.master.CompareAndSwap(s, nil)
		<-ctx.Done()
	}
}

func (w *Worker) hasOldMaster() bool {
	s := w.master.Load()
	return s != nil && !s.PeerHas(feature)
}

// tell sends a notice to the master, and returns its reply.
func (w *Worker) tell(ctx context.Context, n notice) (notice, error) {
	s := w.master.Load()
	switch {
	case s == nil:
		return notice{}, errNoMaster
	case !s.PeerHas(feature):
		return notice{}, errOldMaster
	}
	reply, err := s.Request(ctx, commandLeave, n.encode())
	if err != nil {
		return notice{}, err
	}
	return parseNotice(reply)
}
