package localsock

import (
	"context"
	"log/slog"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/cluster/transport/wire"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/monotime"
)

// conn is the server's end of a client connection.
type conn struct {
	link
	server     *Server
	id         uint32        // identifies the client in requests to other nodes
	lastActive monotime.Time // when the last complete frame arrived or the last task ended

	tasks   sync.WaitGroup
	running atomic.Int32 // number of this client's requests that run in the background
	held    atomic.Int64 // total payload bytes of the requests that run in the background
	ctx     context.Context
	cancel  context.CancelFunc // nil until the first task; only the reading goroutine sets ctx and cancel
}

func (c *conn) name() string { return strconv.FormatUint(uint64(c.id), 10) }

// log returns a logger tagged with the client's name.
func (c *conn) log() *slog.Logger { return c.server.root.With(logging.Tag("Local " + c.name())) }

// serve handles requests until the connection ends, then cancels the client's tasks and
// waits for them.
func (c *conn) serve() {
	c.in = takeInput(c.conn, c.limits)
	c.read(c.in)
	_ = c.conn.Close()
	c.release()
	c.ended()
	if c.cancel != nil {
		c.cancel()
		c.tasks.Wait()
	}
}

// read dispatches incoming frames until reading fails.
func (c *conn) read(in *input) {
	first := true
	for {
		f, err := in.dec.Next()
		if err != nil {
			c.server.countFailure(c, err)
			return
		}
		c.lastActive.Store(time.Now())
		if first { // start our frame counter far from the client's, so that replies can't be confused (docs/internals/local-socket.md#connections)
			c.last, first = f.Counter+1<<31, false
		}
		if session.IsReply(f.Command) {
			c.answered(f)
			continue
		}
		c.server.requests.Add(1)
		c.server.o.Metrics.Inc(requestsTotal)
		r, known := (*c.server.routes.Load())[f.Command]
		if !known {
			r = route{answer: unknown}
		}
		r.answer(c, f)
		if !r.keeps {
			in.dec.Recycle(f.Payload)
		}
	}
}

// answer sends the reply to a request, and closes the connection if that fails.
func (c *conn) answer(f wire.Frame, r session.Reply) {
	c.closeOnError(c.reply(f, r))
}

// closeOnError counts a write error and closes the connection. It ignores a nil error.
func (c *conn) closeOnError(err error) {
	if err != nil {
		c.server.countFailure(c, err)
		_ = c.conn.Close() // also stops the reading goroutine
	}
}

// result replies with data, or with err if that is set.
func (c *conn) result(f wire.Frame, data []byte, err error) {
	if err != nil {
		c.answer(f, session.ErrorReply(err))
		return
	}
	c.answer(f, session.Reply{Command: nameOK, Payload: data})
}

// startTask runs task in the background, with a context that ends with the connection.
// If the client has too many unfinished requests, it gets a "busy" error instead.
//
// Unless text is empty, startTask acknowledges the request with it. The acknowledgement
// is delayed briefly, so that it can be sent in one write with the task's first frame.
func (c *conn) startTask(f wire.Frame, text string, task func(ctx context.Context)) {
	size := int64(len(f.Payload))
	others := c.running.Load()
	if int(others) >= c.server.o.Requests || others > 0 && c.held.Load()+size > c.server.o.MessageBytes {
		c.result(f, nil, errBusy())
		return
	}
	if c.cancel == nil {
		c.ctx, c.cancel = context.WithCancel(c.server.ctx)
	}
	if text != "" {
		c.closeOnError(c.hold(wire.Frame{Counter: f.Counter, Command: nameOK, Payload: []byte(text)}))
	}
	c.running.Add(1)
	c.held.Add(size)
	c.tasks.Add(1)
	c.server.runners.Go(func() {
		defer c.tasks.Done()
		task(c.ctx)
		c.lastActive.Store(time.Now()) // time spent waiting for the task doesn't count as idle time
		c.held.Add(-size)
		c.running.Add(-1)
	})
}

// silentSince returns the time of the client's last activity. ok is false while a task
// runs for the client.
func (c *conn) silentSince() (since time.Time, ok bool) {
	return c.lastActive.Load(), c.running.Load() == 0
}
