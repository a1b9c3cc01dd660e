package localsock

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/cluster/transport/wire"
	"testudo/internal/installation/errcode"
)

// route is the handler of one command.
type route struct {
	answer func(c *conn, f wire.Frame)
	keeps  bool // the handler keeps the payload, so it must not be recycled
}

// table maps each command that this node supports to its handler
// (docs/internals/local-socket.md#requests-from-clients).
func (h *Commands) table() map[string]route {
	t := map[string]route{
		cmdEcho: {answer: func(c *conn, f wire.Frame) {
			c.answer(f, session.Reply{Command: nameEcho, Payload: f.Payload})
		}},
		"echo":  {answer: func(c *conn, f wire.Frame) { c.result(f, f.Payload, nil) }},
		cmdFile: {answer: h.sendFile},

		cmdNewString:    {answer: longString},
		cmdStringUpdate: {answer: longString},
		cmdStringError:  {answer: longString},
		"cancel_task":   {answer: cancelTask},
		cmdAPIError: {answer: func(c *conn, f wire.Frame) {
			c.result(f, nil, errors.New("only another node reports errors of API requests"))
		}},
	}
	if h.Config != nil {
		t[cmdConfig] = immediate(h.Config)
	}
	if h.Status != nil {
		t[GetStatus] = immediate(h.Status)
	}
	if h.Hash != nil {
		t[cmdHash] = route{answer: func(c *conn, f wire.Frame) {
			data, err := h.Hash(c.server.ctx)
			c.result(f, data, err)
		}}
	}
	if h.Nodes != nil {
		t[GetNodes] = h.control(h.Nodes)
	}
	if h.Health != nil {
		t[GetHealth] = h.control(h.Health)
	}
	for name, ask := range h.Operator {
		t[name] = route{keeps: true, answer: func(c *conn, f wire.Frame) { c.relay(f, ask) }}
	}
	if h.DAPI != nil {
		t[cmdDAPI] = route{answer: h.dapi, keeps: true}
	}
	if h.Forward != nil {
		t[cmdForward] = route{answer: h.forward, keeps: true}
	}
	if h.Sync != nil {
		t[cmdSync] = route{answer: func(c *conn, f wire.Frame) { h.sendSync(c, f, "") }, keeps: true}
		t[cmdAsync] = route{answer: func(c *conn, f wire.Frame) { h.sendSync(c, f, textSync) }, keeps: true}
	}
	if h.Reload != nil {
		t[cmdReload] = immediate(func() ([]byte, error) { return []byte(`{"success": true}`), h.Reload() })
	}
	return t
}

func unknown(c *conn, f wire.Frame) { c.result(f, nil, session.UnknownCommand(f.Command)) }

// immediate returns a route that ignores the payload and replies with what the callback
// returns.
func immediate(data func() ([]byte, error)) route {
	return route{answer: func(c *conn, f wire.Frame) {
		data, err := data()
		c.result(f, data, err)
	}}
}

// control returns the route for a query about the cluster. A master answers the query
// directly; a worker passes it on to the master.
func (h *Commands) control(ask operator.Handler) route {
	if !h.Relayed {
		return route{answer: func(c *conn, f wire.Frame) {
			data, err := ask(c.server.ctx, f.Payload)
			c.result(f, data, err)
		}}
	}
	return route{keeps: true, answer: func(c *conn, f wire.Frame) {
		if !h.refuseIfNoMaster(c, f) {
			c.relay(f, ask)
		}
	}}
}

// relay acknowledges a request, runs the given handler in the background, and sends the
// handler's result in a control_res message.
func (c *conn) relay(f wire.Frame, ask operator.Handler) {
	c.startTask(f, textRelayed, func(ctx context.Context) {
		data, err := ask(ctx, f.Payload)
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			data = errcode.From(err).JSON() // the client turns this back into an error (docs/internals/local-socket.md#writing-a-client)
		}
		c.deliver(cmdControlResult, data)
	})
}

// refuseIfNoMaster replies with an error and returns true if this node is a worker that
// isn't connected to its master.
func (h *Commands) refuseIfNoMaster(c *conn, f wire.Frame) bool {
	if h.Connected == nil {
		return false
	}
	err := h.Connected()
	if err != nil {
		c.result(f, nil, err)
	}
	return err != nil
}

func (h *Commands) dapi(c *conn, f wire.Frame) {
	standsIn := h.StandsIn != nil && h.Connected() != nil && h.StandsIn(f.Payload)
	if !standsIn && h.refuseIfNoMaster(c, f) {
		return
	}
	c.startTask(f, textQueued, func(ctx context.Context) {
		c.apiError(ctx, h.DAPI(ctx, c.name(), f.Payload, c.deliverAPI(ctx)))
	})
}

// forward handles dapi_fwd, whose payload is "NODE request".
func (h *Commands) forward(c *conn, f wire.Frame) {
	node, request, ok := bytes.Cut(f.Payload, []byte{' '})
	if !ok {
		c.result(f, nil, errors.New("node and request expected"))
		return
	}
	if h.unknownNode(c, f, string(node)) {
		return
	}
	c.startTask(f, textForwarded, func(ctx context.Context) {
		c.apiError(ctx, h.Forward(ctx, c.name(), string(node), request, c.deliverAPI(ctx)))
	})
}

// unknownNode replies with error 3022 and returns true if node isn't connected.
func (h *Commands) unknownNode(c *conn, f wire.Frame, node string) bool {
	if known := h.Known; known == nil || known(node) {
		return false
	}
	c.result(f, nil, errcode.New(errcode.UnknownNode, nil))
	return true
}

// sendSync handles the sendsync and sendasync commands, which pass a request to a
// daemon on the master. It delivers the daemon's answer as a new request with the
// command "ok" or "err", because Wazuh's C programs understand nothing else
// (docs/internals/local-socket.md#requests-from-the-node).
func (h *Commands) sendSync(c *conn, f wire.Frame, first string) {
	if h.refuseIfNoMaster(c, f) {
		return
	}
	c.startTask(f, first, func(ctx context.Context) {
		data, err := h.Sync(ctx, c.name(), f.Payload)
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			c.deliver(nameErr, []byte(plain(err)))
			return
		}
		c.deliver(nameOK, data)
	})
}

// plain returns the text of err, for clients that don't parse error JSON.
func plain(err error) string {
	if text, ok := errors.AsType[session.PlainError](err); ok {
		return string(text)
	}
	return errcode.From(err).Error()
}

// sendFile rejects the send_file command, which doesn't work in Wazuh either: it never
// completes there (docs/internals/local-socket.md#requests-from-clients).
func (h *Commands) sendFile(c *conn, f wire.Frame) {
	_, node, ok := bytes.Cut(f.Payload, []byte{' '})
	if !ok || bytes.IndexByte(node, ' ') >= 0 {
		c.result(f, nil, errors.New("path and node expected"))
		return
	}
	if h.refuseIfNoMaster(c, f) || h.unknownNode(c, f, string(node)) {
		return
	}
	c.result(f, nil, errcode.New(errcode.SendRequest, "files are not sent for local programs"))
}

func longString(c *conn, f wire.Frame) {
	r, err := c.takeString(f)
	c.result(f, r.Payload, err)
}

// cancelTask acknowledges the cancel_task command, whose payload is a task ID and an
// error as JSON. There is nothing to cancel, because local clients have no file
// transfers.
func cancelTask(c *conn, f wire.Frame) {
	_, text, ok := bytes.Cut(f.Payload, []byte{' '})
	if !ok || !json.Valid(text) {
		c.result(f, nil, errors.New("task and error JSON expected"))
		return
	}
	c.result(f, []byte("Request received correctly"), nil)
}

// deliver sends the delayed result of a request. It doesn't wait for a reply, because
// Wazuh's C programs never send one.
func (c *conn) deliver(command string, data []byte) {
	if err := c.notify(command, data); err != nil {
		c.undelivered(command, err)
	}
}

// errUndelivered means that the client didn't accept the answer to an API request.
var errUndelivered = errors.New("the client didn't accept the answer")

// deliverAPI returns a function that sends the answer to an API request. The function
// logs a failure, unless the cause is that the client has closed the connection.
func (c *conn) deliverAPI(ctx context.Context) func(answer ...[]byte) error {
	return func(answer ...[]byte) error {
		err := c.sendResult(ctx, answer)
		if err == nil {
			return nil
		}
		if ctx.Err() == nil && !closed(err) {
			c.undelivered(cmdAPIResult, err)
		}
		return errUndelivered
	}
}

// apiError sends err to the client as dapi_err, unless err is nil or the client has
// gone or refused the answer.
func (c *conn) apiError(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil && !errors.Is(err, errUndelivered) {
		c.deliver(cmdAPIError, session.ErrorReply(err).Payload)
	}
}

// undelivered logs that a result couldn't be sent to the client.
func (c *conn) undelivered(command string, err error) {
	what := "API response"
	switch command {
	case nameOK, nameErr:
		what = "sendsync response"
	case cmdControlResult:
		what = "control response"
	}
	c.server.logClientError(c, fmt.Sprintf("Error sending %s to local client", what), err)
}
