package dapi

import (
	"bytes"
	"context"
	"errors"
	"strconv"
	"sync"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/logging"
)

// Commands between nodes, with their payloads.
const (
	cmdRequest = "dapi"     // "ID request"
	cmdResult  = "dapi_res" // "ID SID": the answer was sent as the chunked transfer SID
	cmdError   = "dapi_err" // "ID error": the request couldn't be run

	// The following commands are used only between Testudo nodes
	// (docs/internals/extensions.md).
	cmdTimed  = "t_dapi"     // "ID milliseconds request": a request with the time left to answer it
	cmdAnswer = "t_dapi_res" // "ID answer": a whole answer in one frame
	cmdEnd    = "t_dapi_end" // "ID": cancel the request
)

// owedBytes limits the total size of the unanswered requests to one node.
const owedBytes = 64 << 20

// errGone is the error for a request to a node that isn't connected or disconnects.
var errGone = errors.New("the node is not connected")

// link carries requests over one session, in both directions. This file sends requests
// and receives their answers; serve.go answers the peer's requests.
type link struct {
	e *engine
	s *session.Session

	sending    chan struct{} // semaphore for answers being sent
	refusing   chan struct{} // semaphore for "busy" errors being sent
	cancelling chan struct{} // semaphore for cancellations being sent

	mu      sync.Mutex
	owed    map[string]*pending // our requests that the peer hasn't answered, by ID
	bytes   int64               // total size of the requests in owed
	serving map[string]*served  // the peer's requests that it can cancel, by ID
}

// pending is a request that the peer hasn't answered yet.
type pending struct {
	id    string
	asker string // node that the request came from; empty (local) for a program on this node
	size  int64
	done  chan response // buffered; receives at most one value
}

// response is the peer's answer to a pending request, or an error.
type response struct {
	reply
	err error
}

func newLink(e *engine, s *session.Session, mux *session.Mux) *link {
	l := &link{
		e: e, s: s,
		sending: make(chan struct{}, maxSending), refusing: make(chan struct{}, maxNotices), cancelling: make(chan struct{}, maxNotices),
		owed: make(map[string]*pending), serving: make(map[string]*served),
	}
	mux.Handle(cmdRequest, l.handleRequest)
	mux.Offer(session.FeatureReplies)
	e.offerFunctions(mux)
	if e.master && s.PeerIsRestricted() {
		mux.Offer(session.FeatureGuarded)
		mux.Offer(session.FeatureRecords)
	}
	mux.HandleLate(cmdTimed, l.handleTimed)
	mux.Handle(cmdEnd, l.handleEnd)
	mux.Handle(cmdResult, l.handleResult)
	mux.Handle(cmdAnswer, l.handleAnswer)
	mux.Handle(cmdError, l.handleError)
	return l
}

// peer returns the name that identifies the other node in the per-sender request
// limits.
func (l *link) peer() string {
	if l.e.master {
		return l.s.Name()
	}
	return masterName
}

// call is like ask, but translates r for the peer's release and masks the secrets in the
// answer. If a local program sent r, "encoded" holds its original bytes; otherwise it is
// nil.
func (l *link) call(ctx context.Context, asker string, r *Request, encoded []byte, id *string) (reply, error) {
	sent, refusal := l.inPeerDialect(r)
	if refusal != nil {
		return l.refusedByPeer(r, refusal), nil
	}
	if encoded == nil || sent != r {
		encoded = l.encode(sent)
	}
	answer, err := l.ask(ctx, asker, encoded, id)
	answer.raw = l.maskPeers(r, answer.raw)
	return answer, err
}

// ask sends a request to the peer and waits for the answer. It stores the request's ID
// in *id. The error is errGone, the peer's error, a timeout, errcode.Busy or the
// context's cause.
func (l *link) ask(ctx context.Context, asker string, request []byte, id *string) (reply, error) {
	q, err := l.open(asker, len(request))
	if err != nil {
		return reply{}, err
	}
	*id = q.id
	defer l.forget(q)
	first, err := l.send(ctx, q.id, request)
	if err != nil {
		if ctx.Err() != nil {
			l.sendCancel(q.id)
		}
		return reply{}, l.askError(ctx, err)
	}
	if answer, ok := bytes.CutPrefix(first, []byte(answerMark)); ok {
		return l.hold(q, session.Pieces{answer})
	}
	select {
	case end := <-q.done:
		return end.reply, end.err
	case <-l.s.Done():
	case <-ctx.Done():
		l.sendCancel(q.id)
	}
	select {
	case end := <-q.done:
		return end.reply, end.err
	default:
		return reply{}, l.askError(ctx, session.ErrClosed)
	}
}

// hold wraps a received answer in a reply. The answer's size counts against the memory
// limit Config.AnswerBytes until the reply is released.
func (l *link) hold(q *pending, data session.Pieces) (reply, error) {
	release, err := l.e.answers.hold(q.asker, data.Len())
	if err != nil {
		return reply{}, err
	}
	return reply{raw: data, release: release}, nil
}

// askError converts the session's error for a failed request into the error that ask
// returns.
func (l *link) askError(ctx context.Context, err error) error {
	var remote *session.RemoteError
	switch {
	case ctx.Err() != nil && errcode.Has(context.Cause(ctx), errcode.APITimeout):
		return &errcode.Error{Code: errcode.APITimeout, Class: errcode.ClassCluster}
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case errors.As(err, &remote):
		return remote.Numbered
	case errors.Is(err, session.ErrClosed):
		return errGone
	}
	return err
}

// open registers a pending request. It returns errcode.Busy if the peer already has too
// many of our requests to answer.
func (l *link) open(asker string, size int) (*pending, error) {
	q := &pending{id: session.NewID(), asker: asker, size: int64(size), done: make(chan response, 1)}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.owed) >= l.e.cfg.Owed || l.bytes > 0 && l.bytes+q.size > owedBytes {
		return nil, busy("%d requests wait for the other node", len(l.owed))
	}
	l.owed[q.id] = q
	l.bytes += q.size
	return q, nil
}

// forget unregisters a pending request. A later answer is treated as unknown.
func (l *link) forget(q *pending) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.removeLocked(q)
	select {
	case end := <-q.done: // an answer arrived after ask gave up: free its share of the memory limit
		end.done()
	default:
	}
}

// removeLocked removes q from the unanswered requests. The caller holds l.mu.
func (l *link) removeLocked(q *pending) {
	if _, open := l.owed[q.id]; open {
		delete(l.owed, q.id)
		l.bytes -= q.size
	}
}

// deliver passes a response to the caller that waits for the request with the given ID.
// It calls end to build the response. If no such request is pending, it returns false
// without calling end.
func (l *link) deliver(id string, end func(q *pending) response) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	q, waiting := l.owed[id]
	if !waiting {
		return false
	}
	l.removeLocked(q)
	q.done <- end(q)
	return true
}

// send sends a request and returns the peer's immediate reply, which is an
// acknowledgement or already the answer. A Testudo peer is also told the time left
// until the deadline.
func (l *link) send(ctx context.Context, id string, request []byte) ([]byte, error) {
	command, head := cmdRequest, id+" "
	if l.s.PeerHas(session.FeatureCalls) {
		command, head = cmdTimed, id+" "+strconv.FormatInt(millisLeft(ctx), 10)+" "
	}
	payload := make([]byte, 0, len(head)+len(request))
	payload = append(append(payload, head...), request...)
	return l.s.Request(ctx, command, payload)
}

// sendCancel asks a Testudo peer to cancel a request. If too many cancellations are in
// flight it does nothing, and the request runs until its deadline.
func (l *link) sendCancel(id string) {
	if !l.s.PeerHas(session.FeatureCalls) {
		return
	}
	l.tryGo(l.cancelling, func(ctx context.Context) {
		_, _ = l.s.Request(ctx, cmdEnd, []byte(id)) // if this fails, the request still ends at its deadline
	})
}

// maxNotices limits how many "busy" errors can be in flight to one peer. The same limit
// applies separately to cancellations.
const maxNotices = 64

// tryGo takes a slot of the semaphore "kind", and runs send in a goroutine that belongs
// to the session. The slot is freed when send returns. tryGo returns false if no slot
// is free.
func (l *link) tryGo(kind chan struct{}, send func(context.Context)) bool {
	select {
	case kind <- struct{}{}:
	default:
		return false
	}
	started := l.s.Go(func(ctx context.Context) {
		defer func() { <-kind }()
		send(ctx)
	})
	if !started {
		<-kind
	}
	return true
}

// handleResult handles the dapi_res command, which names the chunked transfer that
// holds an answer.
func (l *link) handleResult(_ context.Context, s *session.Session, payload []byte) (session.Reply, error) {
	id, sid, ok := bytes.Cut(payload, []byte{' '})
	if !ok {
		return session.Reply{}, errors.New("id and string expected")
	}
	data, err := s.TakePieces(string(sid))
	if err != nil {
		err = errcode.Wrap(errcode.StringAbsent, nil, err)
	}
	return l.answered(string(id), data, err)
}

// handleAnswer handles the t_dapi_res command, which carries a whole answer in a single
// frame.
func (l *link) handleAnswer(_ context.Context, _ *session.Session, payload []byte) (session.Reply, error) {
	id, data, ok := bytes.Cut(payload, []byte{' '})
	if !ok {
		return session.Reply{}, errors.New("id and answer expected")
	}
	return l.answered(string(id), session.Pieces{bytes.Clone(data)}, nil)
}

func (l *link) answered(id string, data session.Pieces, err error) (session.Reply, error) {
	waited := l.deliver(id, func(q *pending) response {
		if err != nil {
			return response{err: err}
		}
		answer, err := l.hold(q, data)
		return response{answer, err}
	})
	if !waited {
		return l.unknown(id)
	}
	return session.OK("Response forwarded to worker"), nil
}

// unknown builds the reply to an answer that matches no pending request, usually
// because the answer came too late.
func (l *link) unknown(id string) (session.Reply, error) {
	l.s.Log().Debug("Dropped an answer to an unknown or expired request", "id", logging.Cut(id))
	if l.e.master {
		return session.Reply{}, errcode.New(errcode.NoForwarding, nil)
	}
	return session.OK("Response forwarded to worker"), nil
}

// handleError handles the dapi_err command, with which the peer reports why it couldn't
// run a request.
func (l *link) handleError(_ context.Context, _ *session.Session, payload []byte) (session.Reply, error) {
	id, text, ok := bytes.Cut(payload, []byte{' '})
	if !ok {
		return session.Reply{}, errors.New("id and error expected")
	}
	reason := errcode.Parse(text)
	if !l.deliver(string(id), func(*pending) response { return response{err: reason} }) {
		return session.Reply{}, errcode.New(errcode.NoForwarding, logging.Quote(string(id[:min(len(id), maxID)])))
	}
	return session.OK("DAPI error forwarded to worker"), nil
}
