package agentapi

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/unixsock"
)

// agentQueue sends messages to the agents that are connected to this node.
type agentQueue struct {
	socket   unixsock.OneWayClient
	deadline time.Time
	broken   error // once set, every send fails with this error
}

// dialQueue connects to layout.AgentResponseSocket. It fails with error 1010 if no
// process listens there. All messages share one deadline, so a stalled daemon delays a
// request by at most ChangeConfig.SendTimeout.
func (x *Changes) dialQueue() (*agentQueue, error) {
	l := &agentQueue{
		socket:   unixsock.OneWayClient{Path: filepath.Join(x.cfg.Dir, layout.AgentResponseSocket)},
		deadline: time.Now().Add(x.cfg.SendTimeout),
	}
	if err := l.socket.Connect(); err != nil {
		return nil, errcode.Wrap(errcode.QueueUnreachable, layout.AgentResponseSocket, err)
	}
	return l, nil
}

// Close closes the connection.
func (l *agentQueue) Close() error { return l.socket.Close() }

// send writes one message. After any failure other than an oversized message, later
// calls fail immediately.
func (l *agentQueue) send(ctx context.Context, text string) error {
	if l.broken != nil {
		return l.broken
	}
	if len(text) > envelope.MaxMessage { // the socket would accept it, but the daemon would drop it
		return errcode.New(errcode.QueueMessage, "message too long for an agent")
	}
	err := l.socket.Send(ctx, []byte(text), time.Until(l.deadline))
	switch {
	case err == nil:
		return nil
	case errors.Is(err, syscall.EMSGSIZE):
		return errcode.Wrap(errcode.QueueMessage, "message too long for the queue", err)
	case errors.Is(err, os.ErrDeadlineExceeded):
		l.broken = errcode.Wrap(errcode.QueueSend, layout.AgentResponseSocket+" is full", err)
	default:
		l.broken = errcode.Wrap(errcode.QueueSend, layout.AgentResponseSocket, err)
	}
	return l.broken
}

// sendToAgents calls text to build a message for each agent, and sends it. Agents whose
// message was sent become affected items of r; the others become failed items. With the error
// CommandDoubtful from text, the message is sent, and the agent still becomes a failed item.
func (x *Changes) sendToAgents(ctx context.Context, r *result.Affected, agents []agentState, text func(a agentState) (string, error)) error {
	if len(agents) == 0 {
		return nil
	}
	l, err := x.dialQueue()
	if err != nil {
		return err
	}
	defer l.Close()
	var reached []agent.ID
	for _, a := range agents {
		message, err := text(a)
		if err == nil || errcode.Has(err, errcode.CommandDoubtful) {
			err = cmp.Or(l.send(ctx, message), err)
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err != nil {
			r.Fail(errcode.From(err), errcode.TextID(a.id.String()))
			continue
		}
		reached = append(reached, a.id)
	}
	return addAffected(r, reached)
}

// keepActive returns the active agents and records the others in r as failed items. It
// modifies the given slice in place.
func keepActive(r *result.Affected, all []agentState) []agentState {
	return slices.DeleteFunc(all, func(a agentState) bool {
		if a.status != agent.Active {
			fail(r, errcode.AgentInactive, a.id.String())
			return true
		}
		return false
	})
}
