package dapi

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strconv"
	"sync/atomic"
	"time"

	"testudo/internal/api/call/result"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/retry"
)

const (
	// maxSending limits the answers in flight to one node. A node accepts at most 16
	// unfinished chunked transfers per connection, and agent synchronisation needs some
	// of them.
	maxSending = 8
	// maxInline is the size of the largest answer that Testudo nodes send in one frame.
	maxInline = 256 << 10
	maxID     = 128 // maximum length of a request ID

	// If the peer refuses a chunked transfer, it is tried up to stringTries times.
	stringTries = 6
)

// errAskerGone is the cancellation cause for a request whose sender no longer waits for
// the answer.
var errAskerGone = errors.New("the caller cancelled the request")

// served is a request from the peer that is running on this node. The peer can cancel
// it.
type served struct{ cancel context.CancelCauseFunc }

// millisLeft returns the milliseconds until the deadline of ctx, at least 1, or 0 if
// ctx has no deadline.
func millisLeft(ctx context.Context) int64 {
	due, ok := ctx.Deadline()
	if !ok {
		return 0
	}
	return max(1, time.Until(due).Milliseconds())
}

// handleRequest handles the "dapi" command, which carries a request in Wazuh's format.
func (l *link) handleRequest(_ context.Context, _ *session.Session, payload []byte) (session.Reply, error) {
	id, request, ok := bytes.Cut(payload, []byte{' '})
	if !ok || len(id) == 0 || len(id) > maxID {
		return session.Reply{}, errors.New("id and request expected")
	}
	err := l.accept(string(id), request, 0, nil)
	if errcode.Has(err, errcode.Busy) && l.refuse(string(id), err) {
		err = nil
	}
	return session.OK(textQueued), err
}

// refuse sends an error as the answer to a request, in the background. It returns false
// if too many such errors are in flight.
func (l *link) refuse(id string, why error) bool {
	return l.tryGo(l.refusing, func(ctx context.Context) { l.reply(ctx, id, nil, why) })
}

// handleTimed handles the t_dapi command, with which a Testudo node sends a request
// that has a deadline.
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

// handleEnd handles t_dapi_end by cancelling the request.
func (l *link) handleEnd(_ context.Context, _ *session.Session, payload []byte) (session.Reply, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if r := l.serving[string(payload)]; r != nil {
		r.cancel(errAskerGone)
	}
	return session.OK("Thanks"), nil
}

// accept starts serving a request from the peer, or returns errcode.Busy. It copies
// payload, because the session reuses that buffer. The parameter "first" is nil if the
// peer is a Wazuh 4.7.5 node.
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

// serve runs a request from the peer and sends the answer, unless the peer has
// cancelled the request. The parameter "left" is the time until the peer's deadline, or
// 0 if there is none.
func (l *link) serve(ctx context.Context, id string, request []byte, left time.Duration, first *firstReply) {
	work, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if left > 0 {
		var stop context.CancelFunc
		work, stop = context.WithTimeoutCause(work, left, errcode.New(errcode.APITimeout, nil))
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
	answer, err := l.e.answer(work, id, l.peer(), l.e.viaOf(l.s), request)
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

// reply sends an answer, or err if that is set. A worker sends the error like a normal
// answer instead of using dapi_err, because a Wazuh 4.7.5 master doesn't understand
// dapi_err for its own requests.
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
	refused := errors.As(err, &remote) && remote.Command != cmdNewString // the peer rejected the answer, so it no longer waits
	if l.e.master && !refused {
		l.replyError(ctx, id, err)
	}
}

const cmdNewString = "new_str"

func (l *link) replyError(ctx context.Context, id string, err error) {
	payload := append([]byte(id+" "), errcode.From(err).JSON()...)
	if _, err := l.s.Request(ctx, cmdError, payload); err != nil && ctx.Err() == nil {
		l.e.cfg.Log.Debug("Error sending a DAPI error", "to", logging.Cut(l.peer()), "error", logging.Cut(err.Error()))
	}
}

func (l *link) sendAnswer(ctx context.Context, id string, data session.Pieces) error {
	if size := data.Len(); size <= maxInline && l.s.PeerHas(session.FeatureCalls) {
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

// sendString sends data as a chunked transfer and returns the transfer's ID. It retries
// if the peer has no room for another transfer.
func (l *link) sendString(ctx context.Context, data session.Pieces) (string, error) {
	backoff := retry.Policy{First: 100 * time.Millisecond, Max: 2 * time.Second}.Start()
	for try := 1; ; try++ {
		sid, err := l.s.SendString(ctx, data...)
		var remote *session.RemoteError
		if try == stringTries || !errors.As(err, &remote) || remote.Command != cmdNewString {
			return sid, err
		}
		if !backoff.Wait(ctx) {
			return "", context.Cause(ctx)
		}
	}
}

const (
	// textQueued acknowledges a request whose answer will follow in a separate message.
	textQueued = "Added request to API requests queue"
	// answerMark is the prefix of an immediate reply that carries the API result
	// instead of an acknowledgement (docs/internals/extensions.md).
	answerMark = "="
	// replyWait is how long the acknowledgement is held back, so that a quick answer can be
	// sent instead.
	replyWait = 100 * time.Millisecond
)

// firstReply sends the immediate, protocol-level reply to a t_dapi request. Normally
// that reply is only the acknowledgement textQueued, and the API result follows in a
// separate message. If the result is short and ready within replyWait, the reply
// carries it instead, which saves a round trip. A nil *firstReply behaves as if the
// reply had been sent.
type firstReply struct {
	respond func(session.Reply, error)
	sent    atomic.Bool
	timer   *time.Timer // sends textQueued after replyWait; nil if the reply can't carry the result
}

func newFirstReply(respond func(session.Reply, error), mayAnswer bool) *firstReply {
	r := &firstReply{respond: respond}
	if mayAnswer {
		r.timer = time.AfterFunc(replyWait, func() { r.send(session.OK(textQueued), nil) })
	}
	return r
}

// accepted must be called with the error that link.accept returned. If that isn't nil,
// accepted sends it as the reply. Otherwise, if the peer can't receive the API result
// in the reply, accepted sends the acknowledgement at once.
func (r *firstReply) accepted(err error) {
	switch {
	case err != nil:
		r.stop()
		r.send(session.Reply{}, err)
	case r.timer == nil:
		r.queued()
	}
}

// send sends the reply unless one has been sent already, and reports whether it did.
func (r *firstReply) send(reply session.Reply, err error) bool {
	first := !r.sent.Swap(true)
	if first {
		r.respond(reply, err)
	}
	return first
}

// queued sends the acknowledgement textQueued, unless a reply has been sent already.
func (r *firstReply) queued() {
	if r != nil && !r.sent.Load() {
		r.stop()
		r.send(session.OK(textQueued), nil)
	}
}

// answer tries to send the API result in the immediate reply, in place of the
// acknowledgement. If it returns false, the caller must send the result in a separate
// message.
func (r *firstReply) answer(data session.Pieces) bool {
	size := data.Len()
	if r == nil || r.timer == nil || size > maxInline || r.sent.Load() {
		return false
	}
	r.stop()
	payload := append(make([]byte, 0, len(answerMark)+size), answerMark...)
	return r.send(session.OK(data.Reader().Fill(payload)), nil)
}

func (r *firstReply) stop() {
	if r.timer != nil {
		r.timer.Stop()
	}
}
