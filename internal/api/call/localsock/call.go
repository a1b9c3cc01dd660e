package localsock

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/cluster/transport/wire"
	"testudo/internal/installation/errcode"
)

// clientCall is the state of one Client.Call, which reads the connection until the
// result arrives.
type clientCall struct {
	c        *Client
	command  string
	counter  uint32 // frame counter of the request, which its reply repeats
	echo     uint32 // frame counter of the last keep-alive request that we sent
	deferred bool   // the node sends the result in a request of its own, not in its reply
	replied  bool

	began    time.Time
	due      time.Time // deadline for the node's reply or, if deferred is set, for the result
	nextEcho time.Time // when to send the next keep-alive

	done   bool
	result []byte
	err    error
}

func newCall(c *Client, command string) clientCall {
	w := clientCall{c: c, command: command, began: time.Now()}
	w.nextEcho = w.began.Add(c.o.KeepAlive)
	switch command {
	case cmdDAPI, cmdForward, cmdFile, cmdAsync, cmdSync:
		w.deferred = true // the node may send the result without replying to the request first
	}
	w.due = w.began.Add(c.o.ReplyTime)
	if w.deferred {
		w.due = w.began.Add(c.o.ResultTime)
	}
	return w
}

func (w *clientCall) run(payload []byte) ([]byte, error) {
	w.counter = w.c.counter()
	if err := w.c.write(wire.Frame{Counter: w.counter, Command: w.command, Payload: payload}); err != nil {
		return nil, err
	}
	for !w.done {
		f, err := w.read()
		if err != nil {
			return nil, err
		}
		w.handle(f)
	}
	_ = w.c.flush() // ignore the error: we have the result even if our last reply is lost
	return w.result, w.err
}

// read returns the next frame. Before blocking it flushes buffered replies, and while
// it waits it sends keep-alives.
func (w *clientCall) read() (wire.Frame, error) {
	if w.c.in.dec.Ready() {
		return w.c.in.dec.Next()
	}
	if err := w.c.flush(); err != nil {
		return wire.Frame{}, err
	}
	for {
		wake := w.due
		if w.nextEcho.Before(wake) {
			wake = w.nextEcho
		}
		if err := w.c.conn.SetReadDeadline(wake); err != nil {
			return wire.Frame{}, err
		}
		f, err := w.c.in.dec.Next()
		switch now := time.Now(); {
		case err == nil:
			return f, nil
		case !errors.Is(err, os.ErrDeadlineExceeded):
			return wire.Frame{}, err
		case !now.Before(w.due):
			return wire.Frame{}, errcode.New(errcode.RequestTimeout, w.command)
		case now.Before(w.nextEcho): // neither deadline has passed, so the read timed out within a frame
			return wire.Frame{}, err
		}
		w.nextEcho = w.nextEcho.Add(w.c.o.KeepAlive)
		w.echo = w.c.counter()
		if err := w.c.write(wire.Frame{Counter: w.echo, Command: cmdEcho, Payload: []byte("keepalive")}); err != nil {
			return wire.Frame{}, err
		}
	}
}

// handle handles one frame from the node.
func (w *clientCall) handle(f wire.Frame) {
	if session.IsReply(f.Command) {
		switch {
		case f.Counter == w.counter && !w.replied:
			w.reply(f)
			return
		case f.Counter == w.echo, f.Command != nameOK && f.Command != nameErr:
			return // reply to a keep-alive or to an earlier call
		}
	}
	reply, err := w.request(f)
	if err != nil {
		reply = session.ErrorReply(err)
	}
	w.c.buffer(wire.Frame{Counter: f.Counter, Command: reply.Command, Payload: reply.Payload})
}

// reply handles the node's immediate reply to the request, which is the result, an
// error or an acknowledgement.
func (w *clientCall) reply(f wire.Frame) {
	w.replied = true
	switch {
	case f.Command == nameErr:
		w.finish(nil, errcode.Parse(f.Payload))
	case w.deferred:
	case string(f.Payload) == textRelayed:
		w.deferred, w.due = true, w.began.Add(w.c.o.ResultTime)
	case string(f.Payload) == textNoWorkers:
		w.finish(nil, nil)
	default:
		w.finish(f.Payload, nil)
	}
}

// request handles a request from the node
// (docs/internals/local-socket.md#requests-from-the-node). The node uses such requests
// mainly to deliver the result of the call.
func (w *clientCall) request(f wire.Frame) (session.Reply, error) {
	switch f.Command {
	case cmdNewString, cmdStringUpdate, cmdStringError:
		r, err := w.c.takeString(f)
		w.c.in.dec.Recycle(f.Payload) // safe, because takeString has copied the payload
		if err != nil && w.deferred { // the chunked transfer of the result failed, so give up
			w.done, w.err = true, fmt.Errorf("receive the result: %w", err)
		}
		return r, err
	case cmdAPIResult, cmdFileResult:
		data, err := w.c.store().Take(string(f.Payload))
		if err != nil {
			return session.Reply{}, err
		}
		w.finish(splitError(data))
		return session.OK("Distributed api response received"), nil
	case cmdControlResult:
		w.finish(splitError(f.Payload))
		return session.OK("Response received"), nil
	case cmdAPIError:
		w.finish(nil, errcode.Parse(f.Payload))
		return session.OK("Response received"), nil
	case nameOK:
		w.finish(f.Payload, nil)
		return session.OK("Sendsync response received"), nil
	case nameErr:
		w.finish(nil, errcode.Parse(f.Payload))
		return session.OK("Error response received"), nil
	case "echo":
		return session.OK(f.Payload), nil
	}
	return session.Reply{}, session.UnknownCommand(f.Command)
}

// finish completes the call. Only the first result counts.
func (w *clientCall) finish(result []byte, err *errcode.Error) {
	if w.done || !w.deferred && !w.replied {
		return // already finished, or a stale result that arrived before the node replied to our request
	}
	w.done, w.result = true, result
	if err != nil {
		w.err = &session.RemoteError{Command: w.command, Numbered: err}
	}
}

// splitError returns data as an error if it is error JSON, and as a result otherwise.
func splitError(data []byte) ([]byte, *errcode.Error) {
	if bytes.HasPrefix(bytes.TrimLeft(data, " \t\r\n"), []byte(`{"__wazuh_exception__"`)) {
		return nil, errcode.Parse(data)
	}
	return data, nil
}
