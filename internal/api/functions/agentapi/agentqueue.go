package agentapi

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/fault"
	"testudo/internal/installation/layout"
)

// agentQueue sends messages to the agents that are connected to this node.
type agentQueue struct {
	conn   net.Conn
	stop   func() bool
	broken error // once set, every send fails with this error
}

// dialQueue connects to agentQueuePath. It fails with error 1010 if no process listens
// there. All messages share one deadline, so a stalled daemon delays a request by at
// most ChangeConfig.SendTimeout.
func (x *Changes) dialQueue(ctx context.Context) (*agentQueue, error) {
	path := filepath.Join(x.cfg.Dir, layout.AgentResponseSocket)
	conn, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		return nil, fault.Wrap(fault.QueueUnreachable, layout.AgentResponseSocket, err)
	}
	if err := conn.SetWriteDeadline(time.Now().Add(x.cfg.SendTimeout)); err != nil {
		return nil, fault.Wrap(fault.QueueUnreachable, layout.AgentResponseSocket, errors.Join(err, conn.Close()))
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.SetWriteDeadline(time.Unix(1, 0)) })
	return &agentQueue{conn: conn, stop: stop}, nil
}

// Close closes the connection.
func (l *agentQueue) Close() error {
	l.stop()
	return l.conn.Close()
}

// send writes one message. After any failure other than an oversized message, later
// calls fail immediately.
func (l *agentQueue) send(text string) error {
	if l.broken != nil {
		return l.broken
	}
	if len(text) > envelope.MaxMessage { // the queue would take it, and the daemon drop it
		return fault.New(fault.QueueMessage, "message too long for an agent")
	}
	_, err := l.conn.Write([]byte(text))
	switch {
	case err == nil:
		return nil
	case errors.Is(err, syscall.EMSGSIZE):
		return fault.Wrap(fault.QueueMessage, "message too long for the queue", err)
	case errors.Is(err, os.ErrDeadlineExceeded):
		l.broken = fault.Wrap(fault.QueueSend, layout.AgentResponseSocket+" is full", err)
	default:
		l.broken = fault.Wrap(fault.QueueSend, layout.AgentResponseSocket, err)
	}
	return l.broken
}

// sendToAgents calls text to build a message for each agent, and sends it. Agents whose
// message was sent become affected items of r; the others become failed items.
func (x *Changes) sendToAgents(ctx context.Context, r *result.Affected, agents []agentState, text func(a agentState) (string, error)) error {
	if len(agents) == 0 {
		return nil
	}
	l, err := x.dialQueue(ctx)
	if err != nil {
		return err
	}
	defer l.Close()
	var reached []agent.ID
	for _, a := range agents {
		message, err := text(a)
		if err == nil {
			err = l.send(message)
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err != nil {
			r.Fail(fault.From(err), fault.TextID(a.id.String()))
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
			fail(r, fault.AgentInactive, a.id.String())
			return true
		}
		return false
	})
}
