package localsock

import (
	"context"
	"fmt"
	"net"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/cluster/transport/wire"
	"testudo/internal/installation/errcode"
)

// pending is a request of ours whose reply hasn't arrived yet.
type pending struct {
	command string
	counter uint32
	reply   chan wire.Frame // receives the reply (buffered); closed if the connection ends first
}

// counter returns the frame counter for the next request.
func (l *link) counter() uint32 {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.last++
	return l.last
}

// notify sends a request without waiting for its reply.
func (l *link) notify(command string, payload []byte) error {
	return l.write(wire.Frame{Counter: l.counter(), Command: command, Payload: payload})
}

// request sends a request and returns the payload of its reply. Another goroutine must
// read the connection and pass each reply to [link.answered].
func (l *link) request(ctx context.Context, command string, payload []byte) ([]byte, error) {
	p := l.expect(command)
	defer l.forget(p)
	if err := l.write(wire.Frame{Counter: p.counter, Command: command, Payload: payload}); err != nil {
		return nil, fmt.Errorf("send %s: %w", command, err)
	}
	return l.await(ctx, p)
}

// expect assigns a frame counter to a request and registers the request as pending. The
// caller must call forget afterwards.
func (l *link) expect(command string) pending {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.last++
	p := pending{command: command, counter: l.last, reply: make(chan wire.Frame, 1)}
	if l.readEnded {
		close(p.reply)
		return p
	}
	if l.open == nil {
		l.open = make(map[uint32]chan wire.Frame)
	}
	l.open[p.counter] = p.reply
	return p
}

// forget unregisters a pending request. A reply that arrives later is dropped.
func (l *link) forget(p pending) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.open, p.counter)
}

// await waits for the replies to requests, with one timeout for all, and returns the
// payload of the last reply. An "err" reply is returned as a *session.RemoteError.
func (l *link) await(ctx context.Context, requests ...pending) (payload []byte, err error) {
	timeout := time.NewTimer(l.limits.reply)
	defer timeout.Stop()
	for _, p := range requests {
		select {
		case f, ok := <-p.reply:
			if !ok {
				return nil, fmt.Errorf("%s: %w", p.command, net.ErrClosed)
			}
			if f.Command == nameErr {
				return nil, &session.RemoteError{Command: p.command, Numbered: errcode.Parse(f.Payload)}
			}
			payload = f.Payload
		case <-timeout.C:
			return nil, errcode.New(errcode.RequestTimeout, p.command)
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
	return payload, nil
}

// answered passes a reply to its pending request. Any other reply is dropped.
func (l *link) answered(f wire.Frame) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if reply, ok := l.open[f.Counter]; ok {
		delete(l.open, f.Counter)
		reply <- f
	}
}

// ended fails all pending and future requests with net.ErrClosed.
func (l *link) ended() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, reply := range l.open {
		close(reply)
	}
	l.open, l.readEnded = nil, true
}
