package sendsync

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/wakeup"
)

// maxName limits the name of a client, in bytes.
const maxName = 64

// WorkerConfig configures a Worker. A zero field gets the default named in its comment.
type WorkerConfig struct {
	Timeout time.Duration // timeout of a request; default 2 min
	Open    int           // limit on pending requests; default 1024
	Log     *slog.Logger
}

// Worker sends the requests of local programs to the master's daemons.
type Worker struct {
	cfg      WorkerConfig
	log      *slog.Logger
	refusals logging.Refusals

	mu         sync.Mutex
	session    *session.Session // nil while no master is connected
	attached   wakeup.Broadcast // notified when session is set
	open       map[string]chan answer
	lastSuffix uint64 // last suffix used to make a client's name unique
	unanswered bool   // a request has ended without its answer, which may still arrive
}

// answer is the master's response to one request.
type answer struct {
	data []byte
	err  error
}

// NewWorker returns a Worker. It can send requests once Offer has attached it to a
// session.
func NewWorker(cfg WorkerConfig) *Worker {
	cfg.Timeout, cfg.Open = cmp.Or(cfg.Timeout, 2*time.Minute), cmp.Or(cfg.Open, 1024)
	cfg.Log = logging.OrDiscard(cfg.Log)
	return &Worker{cfg: cfg, log: cfg.Log.With(logging.Task("SendSync")), open: make(map[string]chan answer)}
}

// Offer registers the worker's commands on a new session. The returned task makes that
// session the current one until it ends.
func (w *Worker) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	mux.Handle(cmdAnswer, w.handleAnswer)
	mux.Handle(cmdError, w.handleError)
	mux.Handle(cmdInline, w.handleInline)
	mux.Offer(session.FeatureAnswers)
	return func(ctx context.Context) {
		w.mu.Lock()
		w.session = s
		w.attached.Notify()
		w.mu.Unlock()
		<-ctx.Done()
		w.mu.Lock()
		if w.session == s {
			w.session = nil
		}
		w.mu.Unlock()
	}
}

// NextMaster returns a channel that is closed when the next session can take requests.
func (w *Worker) NextMaster() <-chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.attached.Next()
}

// PeerHas reports whether a master is connected and supports the feature.
func (w *Worker) PeerHas(feature string) bool {
	w.mu.Lock()
	s := w.session
	w.mu.Unlock()
	return s != nil && s.PeerHas(feature)
}

// Ask sends a local client's request, {"daemon_name": …, "message": …}, to the master
// and returns the daemon's answer. It returns errcode.NotConnected (3023) if no master is
// connected or the connection is lost. A failure that the master reports is a
// session.PlainError.
func (w *Worker) Ask(ctx context.Context, client string, request []byte) ([]byte, error) {
	s, id, reply, err := w.enter(client)
	if err != nil {
		return nil, err
	}
	defer w.leave(id, reply)
	ctx, cancel := context.WithTimeoutCause(ctx, w.cfg.Timeout, errcode.New(errcode.RequestTimeout, cmdAsk))
	defer cancel()
	payload := append(append(make([]byte, 0, len(id)+1+len(request)), id...), ' ')
	if _, err := s.Request(ctx, cmdAsk, append(payload, request...)); err != nil {
		return nil, wrapClosed(err)
	}
	select {
	case a := <-reply:
		return a.data, a.err
	case <-s.Done():
		return nil, errcode.New(errcode.NotConnected, nil)
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// wrapClosed turns the error of a closed session into errcode.NotConnected.
func wrapClosed(err error) error {
	if errors.Is(err, session.ErrClosed) {
		return errcode.Wrap(errcode.NotConnected, nil, err)
	}
	return err
}

// enter registers a pending request under an id, which the master returns with the
// answer. The id is the client's name, plus a suffix if that name is in use or a late
// answer may arrive for it.
func (w *Worker) enter(client string) (s *session.Session, id string, reply chan answer, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case w.session == nil:
		return nil, "", nil, errcode.New(errcode.NotConnected, nil)
	case len(w.open) >= w.cfg.Open:
		return nil, "", nil, errcode.New(errcode.Busy, nil)
	}
	for id = client; w.open[id] != nil || w.unanswered && id == client; id = client + "." + strconv.FormatUint(w.lastSuffix, 36) {
		w.lastSuffix++
	}
	ch := make(chan answer, 1)
	w.open[id] = ch
	return w.session, id, ch, nil
}

func (w *Worker) leave(id string, reply chan answer) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.open[id] == reply { // a later request may already have reused the id
		delete(w.open, id)
		w.unanswered = true
	}
}

// deliver passes an answer to the waiting request and reports whether there was one.
func (w *Worker) deliver(client string, a answer) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	reply := w.open[client]
	if reply == nil {
		return false
	}
	delete(w.open, client)
	reply <- a
	return true
}

// handleAnswer handles cmdAnswer, whose payload is "CLIENT STRING_ID". The master has
// already uploaded the answer, and STRING_ID identifies that upload.
func (w *Worker) handleAnswer(_ context.Context, s *session.Session, payload []byte) (session.Reply, error) {
	client, id, ok := bytes.Cut(payload, []byte{' '})
	if !ok {
		return session.Reply{}, errors.New("client and string expected")
	}
	var a answer
	a.data, a.err = s.TakeString(string(id))
	switch {
	case a.err == nil:
	case strings.HasPrefix(string(id), "Error "): // a 4.7.5 master sends an error text as the ID if its upload failed
		a.err = session.PlainError(id)
	default:
		a.err = errcode.Wrap(errcode.StringAbsent, nil, a.err)
	}
	if !w.deliver(string(client), a) {
		w.undelivered(s, string(client))
	}
	return session.OK(textForwarded), nil
}

// handleInline handles cmdInline, whose payload is "CLIENT ANSWER".
func (w *Worker) handleInline(_ context.Context, s *session.Session, payload []byte) (session.Reply, error) {
	client, data, ok := bytes.Cut(payload, []byte{' '})
	if !ok {
		return session.Reply{}, errors.New("client and answer expected")
	}
	if !w.deliver(string(client), answer{data: bytes.Clone(data)}) {
		w.undelivered(s, string(client))
	}
	return session.OK(textForwarded), nil
}

// handleError handles cmdError, whose payload is "CLIENT TEXT".
func (w *Worker) handleError(_ context.Context, s *session.Session, payload []byte) (session.Reply, error) {
	client, text, ok := bytes.Cut(payload, []byte{' '})
	if !ok {
		return session.Reply{}, errors.New("client and text expected")
	}
	if !w.deliver(string(client), answer{err: session.PlainError(text)}) {
		w.undelivered(s, string(client))
		return session.Reply{}, fmt.Errorf("no client %.64q", client)
	}
	return session.OK(textErrorForwarded), nil
}

// undelivered logs that an answer couldn't be delivered because its client has stopped
// waiting. The master may have carried out the request without the client knowing.
func (w *Worker) undelivered(s *session.Session, client string) {
	if s.Cause() != nil {
		return // the session's end has ended the wait, and Ask has reported that
	}
	w.refusals.Log(w.log, slog.LevelError, "Error sending sendsync response to local client: it has disconnected or timed out",
		slog.String("client", logging.Cut(client)))
}
