package dapi

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strconv"
	"sync/atomic"
	"time"

	"testudo/internal/api/result"
	"testudo/internal/cluster/session"
	"testudo/internal/installation/fault"
	"testudo/internal/platform/logging"
)

const (
	// sendings is how many answers are on their way to one node at once. A node
	// keeps at most 16 unfinished strings of one connection, and the exchanges
	// about agents have some, too.
	sendings = 8
	// inline is the longest answer that travels in one frame between Testudo
	// nodes.
	inline = 256 << 10
	maxID  = 128 // bytes of the id of a request

	// A node that takes no string now is asked again, with growing pauses.
	stringTries = 6
	stringPause = 100 * time.Millisecond
)

// errAskerGone cancels a request whose asker no longer waits for it.
var errAskerGone = errors.New("the asker has gone")

// served is a request of the other node's that it can call off.
type served struct{ cancel context.CancelCauseFunc }

// millisLeft is the time until a context's deadline, at least 1; 0 means that
// it has none.
func millisLeft(ctx context.Context) int64 {
	due, ok := ctx.Deadline()
	if !ok {
		return 0
	}
	return max(1, time.Until(due).Milliseconds())
}

// handleRequest takes a request: "ID request".
func (l *link) handleRequest(_ context.Context, _ *session.Session, payload []byte) (session.Reply, error) {
	id, request, ok := bytes.Cut(payload, []byte{' '})
	if !ok || len(id) == 0 || len(id) > maxID {
		return session.Reply{}, errors.New("id and request expected")
	}
	err := l.accept(string(id), request, 0, nil)
	if fault.Has(err, fault.Busy) && l.refuse(string(id), err) {
		err = nil
	}
	return session.OK(textQueued), err
}

// refuse tells why a request is not answered, as any other answer is told. It is
// false when too many are being told so already.
func (l *link) refuse(id string, why error) bool {
	return l.notice(l.refusing, func(ctx context.Context) { l.reply(ctx, id, nil, why) })
}

// handleTimed takes a request of a Testudo node: "ID milliseconds request".
func (l *link) handleTimed(_ context.Context, _ *session.Session, payload []byte, respond func(session.Reply, error)) {
	id, rest, _ := bytes.Cut(payload, []byte{' '})
	millis, request, ok := bytes.Cut(rest, []byte{' '})
	left, err := strconv.ParseUint(string(millis), 10, 32)
	if !ok || err != nil || len(id) == 0 || len(id) > maxID {
		respond(session.Reply{}, errors.New("id, milliseconds and request expected"))
		return
	}
	first := newFirstReply(respond, l.s.PeerHas(session.FeatureReplies))
	first.accepted(l.accept(string(id), request, time.Duration(left)*time.Millisecond, first))
}

// handleEnd ends a request whose asker has gone.
func (l *link) handleEnd(_ context.Context, _ *session.Session, payload []byte) (session.Reply, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if r := l.serving[string(payload)]; r != nil {
		r.cancel(errAskerGone)
	}
	return session.OK("Thanks"), nil
}

// accept begins to answer a request of the other node's, or says that there are
// too many. payload belongs to the session; first is nil for a 4.7.5 node's.
func (l *link) accept(id string, payload []byte, left time.Duration, first *firstReply) error {
	leave, err := l.e.admit(l.peer(), len(payload))
	if err != nil {
		return err
	}
	request := bytes.Clone(payload)
	started := l.s.Go(func(ctx context.Context) {
		defer leave()
		defer first.queued()
		l.serve(ctx, id, request, left, first)
	})
	if !started {
		leave()
		return session.ErrClosed
	}
	return nil
}

// serve answers a request.
func (l *link) serve(ctx context.Context, id string, request []byte, left time.Duration, first *firstReply) {
	work, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if left > 0 {
		var stop context.CancelFunc
		work, stop = context.WithTimeoutCause(work, left, fault.New(fault.APITimeout, nil))
		defer stop()
	}
	if first != nil {
		r := &served{cancel}
		l.mu.Lock()
		l.serving[id] = r
		l.mu.Unlock()
		defer func() {
			l.mu.Lock()
			defer l.mu.Unlock()
			if l.serving[id] == r {
				delete(l.serving, id)
			}
		}()
	}
	answer, err := l.e.answer(work, id, l.peer(), request)
	defer answer.done()
	if errors.Is(context.Cause(work), errAskerGone) || ctx.Err() != nil {
		return
	}
	if err == nil && first.answer(answer.raw) {
		return
	}
	first.queued()
	l.reply(ctx, id, answer.raw, err)
}

// reply sends an answer, or why there is none. A 4.7.5 master that waits for a
// request of its own understands results only, so a worker answers with one.
func (l *link) reply(ctx context.Context, id string, data session.Pieces, err error) {
	ctx, cancel := context.WithTimeout(ctx, l.e.cfg.Timeout)
	defer cancel()
	if err != nil && l.e.master {
		l.replyError(ctx, id, err)
		return
	}
	if err != nil {
		data = result.Outcome{Err: result.Origin{Node: l.e.cfg.Node, Readable: true}.Blame(err)}.Pieces()
	}
	select {
	case l.sending <- struct{}{}:
		defer func() { <-l.sending }()
	case <-ctx.Done():
		return
	}
	if err = l.sendAnswer(ctx, id, data); err == nil || errors.Is(err, session.ErrClosed) || ctx.Err() != nil {
		return
	}
	l.e.refusals.Log(l.e.cfg.Log, slog.LevelError, "Error sending API response to "+logging.Quote(l.peer())+": "+logging.Quote(err.Error()))
	var remote *session.RemoteError
	refused := errors.As(err, &remote) && remote.Command != cmdNewString // nobody waits for it any more
	if l.e.master && !refused {
		l.replyError(ctx, id, err)
	}
}

const cmdNewString = "new_str"

func (l *link) replyError(ctx context.Context, id string, err error) {
	payload := append([]byte(id+" "), fault.From(err).JSON()...)
	if _, err := l.s.Request(ctx, cmdError, payload); err != nil && ctx.Err() == nil {
		l.e.cfg.Log.Debug("Error sending a DAPI error", "to", logging.Cut(l.peer()), "error", logging.Cut(err.Error()))
	}
}

func (l *link) sendAnswer(ctx context.Context, id string, data session.Pieces) error {
	if size := data.Len(); size <= inline && l.s.PeerHas(session.FeatureCalls) {
		payload := make([]byte, 0, len(id)+1+size)
		payload = data.Reader().Fill(append(append(payload, id...), ' '))
		_, err := l.s.Request(ctx, cmdAnswer, payload)
		return err
	}
	sid, err := l.sendString(ctx, data)
	if err != nil {
		return err
	}
	_, err = l.s.Request(ctx, cmdResult, []byte(id+" "+sid))
	return err
}

// sendString sends a string to a node that may have no room for it yet.
func (l *link) sendString(ctx context.Context, data session.Pieces) (string, error) {
	pause := stringPause
	for try := 1; ; try++ {
		sid, err := l.s.SendString(ctx, data...)
		var remote *session.RemoteError
		if try == stringTries || !errors.As(err, &remote) || remote.Command != cmdNewString {
			return sid, err
		}
		select {
		case <-time.After(pause):
			pause *= 2
		case <-ctx.Done():
			return "", context.Cause(ctx)
		}
	}
}

const (
	// textQueued is the reply to a request whose answer comes later.
	textQueued = "Added request to API requests queue"
	// answerMark begins a reply that is the answer (docs/extensions.md).
	answerMark = "="
	// promptly is how long the reply waits for the answer.
	promptly = 100 * time.Millisecond
)

// firstReply is the reply to a request of a Testudo node: the answer itself when
// that is short and comes at once, else that it comes later. A nil one has been
// given.
type firstReply struct {
	respond func(session.Reply, error)
	given   atomic.Bool
	waiting *time.Timer // for the answer; nil for a node that understands none here
}

func newFirstReply(respond func(session.Reply, error), mayAnswer bool) *firstReply {
	r := &firstReply{respond: respond}
	if mayAnswer {
		r.waiting = time.AfterFunc(promptly, func() { r.give(session.OK(textQueued), nil) })
	}
	return r
}

// accepted is called when the request was, or was not.
func (r *firstReply) accepted(err error) {
	switch {
	case err != nil:
		r.stop()
		r.give(session.Reply{}, err)
	case r.waiting == nil:
		r.queued()
	}
}

// give gives the reply, unless another one was given. It says whether it did.
func (r *firstReply) give(reply session.Reply, err error) bool {
	first := !r.given.Swap(true)
	if first {
		r.respond(reply, err)
	}
	return first
}

// queued replies that the answer comes later.
func (r *firstReply) queued() {
	if r != nil && !r.given.Load() {
		r.stop()
		r.give(session.OK(textQueued), nil)
	}
}

// answer replies with the answer, or says that it must take the other way.
func (r *firstReply) answer(data session.Pieces) bool {
	size := data.Len()
	if r == nil || r.waiting == nil || size > inline || r.given.Load() {
		return false
	}
	r.stop()
	payload := append(make([]byte, 0, len(answerMark)+size), answerMark...)
	return r.give(session.OK(data.Reader().Fill(payload)), nil)
}

func (r *firstReply) stop() {
	if r.waiting != nil {
		r.waiting.Stop()
	}
}
