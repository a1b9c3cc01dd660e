package session

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// Command names of replies (docs/internals/wire.md#requests-and-replies). Such a frame
// is never answered, or two peers could answer each other's errors for ever.
const (
	replyOK     = "ok"
	replyErr    = "err"
	replyError  = "error" // later Wazuh releases use it to refuse an oversized payload
	replyMaster = "ok-m"
	replyWorker = "ok-c"
)

// IsReply reports whether command is the name of a reply.
func IsReply(command string) bool {
	switch command {
	case replyOK, replyErr, replyError, replyMaster, replyWorker:
		return true
	}
	return false
}

// Reply is a handler's response to a request.
type Reply struct {
	Command string
	Payload []byte
}

// OK returns an "ok" reply with the payload.
func OK[T string | []byte](payload T) Reply { return Reply{replyOK, []byte(payload)} }

// Handler answers one request. An error becomes an "err" reply: plain text for a
// PlainError, and error JSON (docs/internals/wire.md#errors) otherwise.
//
// The handler must not keep the payload after it returns. ctx ends with the session.
// Handlers run one at a time, so waiting for the peer in a handler can deadlock; start
// a task with Session.Go instead.
type Handler func(ctx context.Context, s *Session, payload []byte) (Reply, error)

// LateHandler is a Handler that may reply after it has returned, from a task of the
// session. It must call respond exactly once, and must not keep the payload.
type LateHandler func(ctx context.Context, s *Session, payload []byte, respond func(Reply, error))

// GoRespond runs task as a task of the session, and passes its result to the respond function
// of a LateHandler. If the session has ended, it responds with ErrClosed.
func (s *Session) GoRespond(respond func(Reply, error), task func(context.Context) (Reply, error)) {
	if !s.Go(func(ctx context.Context) { respond(task(ctx)) }) {
		respond(Reply{}, ErrClosed)
	}
}

// InBackground returns a handler that runs answer as a task of the session, for up to limit requests
// at a time. It refuses further requests, and any that is longer than maxBytes.
func InBackground(limit, maxBytes int, answer func(ctx context.Context, payload []byte) ([]byte, error)) LateHandler {
	open := make(chan struct{}, limit)
	return func(_ context.Context, s *Session, payload []byte, respond func(Reply, error)) {
		if len(payload) > maxBytes {
			respond(Reply{}, fmt.Errorf("a request of %d bytes is too long", len(payload)))
			return
		}
		select {
		case open <- struct{}{}:
		default:
			respond(Reply{}, errors.New("earlier requests are still open"))
			return
		}
		payload = slices.Clone(payload) // the session reuses its buffer
		s.GoRespond(respond, func(ctx context.Context) (Reply, error) {
			reply, err := answer(ctx, payload)
			<-open
			return OK(reply), err
		})
	}
}

// PlainError is an error that is sent to the peer as plain text, not as JSON.
type PlainError string

func (e PlainError) Error() string { return string(e) }

// UnknownCommand returns the error for a command without a handler.
func UnknownCommand(name string) PlainError {
	return PlainError(fmt.Sprintf("unknown command 'b'%s''", name))
}

type route struct {
	handle  Handler
	late    LateHandler // used instead of handle, if set
	control bool
	unknown bool
	sealed  bool // the command is accepted only in sealed (AES-GCM) frames
}

// Mux maps commands to handlers, as http.ServeMux does for paths. Each session has its
// own Mux, which must not change once the session runs.
type Mux struct {
	routes   map[string]route
	features []string

	permitted []string // see Restrict
	refusal   error    // nil unless Restrict was called
}

// NewMux returns an empty Mux.
func NewMux() *Mux { return &Mux{routes: make(map[string]route)} }

// Offer adds an optional feature to the capabilities sent to a Testudo peer.
func (m *Mux) Offer(feature string) { m.features = append(m.features, feature) }

// Handle registers the handler of a command. It panics if the command already has a
// handler.
func (m *Mux) Handle(command string, h Handler) { m.add(command, route{handle: h}) }

// HandleControl registers a handler that overtakes all queued requests. It runs on the
// goroutine that reads the connection, so it must not block. A request larger than 16
// KiB is queued like any other.
func (m *Mux) HandleControl(command string, h Handler) {
	m.add(command, route{handle: h, control: true})
}

// HandleLate registers a handler that replies asynchronously.
func (m *Mux) HandleLate(command string, h LateHandler) { m.add(command, route{late: h}) }

// HandleLateControl is like HandleLate, but the request overtakes other requests, as with HandleControl.
// h must not block.
func (m *Mux) HandleLateControl(command string, h LateHandler) {
	m.add(command, route{late: h, control: true})
}

// Handles reports whether a command has a handler.
func (m *Mux) Handles(command string) bool {
	_, ok := m.routes[command]
	return ok
}

// handleSealed registers a handler for a command that must arrive in a sealed (AES-GCM)
// frame.
func (m *Mux) handleSealed(command string, h Handler) { m.add(command, route{handle: h, sealed: true}) }

func (m *Mux) add(command string, r route) {
	if _, twice := m.routes[command]; twice {
		panic("session: two handlers for " + command)
	}
	m.routes[command] = r
}

// Restrict answers all commands but the permitted ones with refusal, whenever their handlers
// are registered.
func (m *Mux) Restrict(permitted []string, refusal error) {
	m.permitted, m.refusal = permitted, refusal
}

func (m *Mux) find(command string) route {
	r, ok := m.routes[command]
	switch {
	case !ok:
		return unknownRoute(command)
	case m.refusal != nil && !slices.Contains(m.permitted, command):
		return route{handle: func(context.Context, *Session, []byte) (Reply, error) { return Reply{}, m.refusal }}
	}
	return r
}

func unknownRoute(command string) route {
	return route{control: true, unknown: true, handle: func(context.Context, *Session, []byte) (Reply, error) {
		return Reply{}, UnknownCommand(command)
	}}
}
