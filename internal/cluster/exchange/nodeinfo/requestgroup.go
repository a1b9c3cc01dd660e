package nodeinfo

import (
	"context"
	"errors"
	"sync"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
)

// requestGroup combines identical requests to the master. Callers that arrive while a
// request is in flight wait for it to finish, and then share one new request. They
// don't share the one in flight, because its answer may predate their call.
type requestGroup struct {
	mu sync.Mutex
	// inFlight has an entry for each request in flight. The value holds the callers that
	// wait for the next request, or is nil if there are none.
	inFlight map[requestKey]*waiters
}

type requestKey struct {
	master   *session.Session
	command  string
	argument string
}

// waiters holds the result that is shared by all callers waiting for the same request.
// answer and err are valid once done is closed.
type waiters struct {
	done   chan struct{}
	answer []byte
	err    error
}

func (w *waiters) end(answer []byte, err error) {
	w.answer, w.err = answer, err
	close(w.done)
}

// ask returns the master's answer to q. The answer may be shared and must not be
// modified. The error is an *errcode.Error.
func (s *requestGroup) ask(ctx context.Context, q requestKey) ([]byte, error) {
	w := s.join(q)
	select {
	case <-w.done:
		return w.answer, w.err
	case <-ctx.Done():
		return nil, errcode.From(context.Cause(ctx))
	}
}

// join adds the caller to the group that waits for the next answer to q, and starts a
// request if none is in flight.
func (s *requestGroup) join(q requestKey) *waiters {
	s.mu.Lock()
	defer s.mu.Unlock()
	w, onItsWay := s.inFlight[q]
	if w == nil {
		w = &waiters{done: make(chan struct{})}
	}
	if s.inFlight == nil {
		s.inFlight = make(map[requestKey]*waiters)
	}
	s.inFlight[q] = w
	if !onItsWay && !q.master.Go(func(ctx context.Context) { s.work(ctx, q) }) {
		delete(s.inFlight, q)
		w.end(nil, errcode.New(errcode.NotConnected, nil))
	}
	return w
}

// work sends q to the master and gives the answer to the callers that are waiting for
// it. If more callers have arrived in the meantime, it sends q again for them.
func (s *requestGroup) work(ctx context.Context, q requestKey) {
	for {
		s.mu.Lock()
		w := s.inFlight[q]
		if w == nil {
			delete(s.inFlight, q)
			s.mu.Unlock()
			return
		}
		s.inFlight[q] = nil
		s.mu.Unlock()
		w.end(q.request(ctx))
	}
}

// request sends q to the master and returns its answer.
func (q requestKey) request(ctx context.Context) ([]byte, error) {
	answer, err := q.master.Request(ctx, q.command, []byte(q.argument))
	if errors.Is(err, session.ErrClosed) {
		return nil, errcode.Wrap(errcode.NotConnected, nil, err)
	}
	if err != nil {
		return nil, errcode.From(err)
	}
	return answer, nil
}
