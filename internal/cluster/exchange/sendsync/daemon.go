package sendsync

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/admit"
	"testudo/internal/platform/retry"
	"testudo/internal/platform/unixsock"
)

// question is the JSON request that a local program on a worker sends to a daemon.
type question struct {
	Daemon  string          `json:"daemon_name"`
	Message json.RawMessage `json:"message"`
}

// parse returns the daemon's name and the message of a request. A message that is a
// JSON object is returned unchanged, and a string is returned unquoted. Invalid JSON
// gives a session.PlainError without an error number, as in Wazuh.
func parse(request []byte) (daemon string, message []byte, err error) {
	var q question
	dec := json.NewDecoder(bytes.NewReader(request))
	dec.DisallowUnknownFields()
	if err := dec.Decode(&q); err != nil {
		return "", nil, session.PlainError(err.Error())
	}
	if _, err := dec.Token(); err != io.EOF {
		return "", nil, session.PlainError("more than one JSON value")
	}
	if len(q.Message) > 0 && q.Message[0] == '{' {
		return q.Daemon, q.Message, nil
	}
	var text *string
	if err := json.Unmarshal(q.Message, &text); err != nil || text == nil {
		return q.Daemon, nil, errcode.New(errcode.SocketIO, "the message is neither an object nor a text")
	}
	return q.Daemon, []byte(*text), nil
}

// daemon is a service on the master that workers can ask. It listens on a socket or
// runs in this process.
type daemon struct {
	path     string
	slots    *admit.Slots[*workerSession] // limits the requests that the daemon handles at once
	maxOpen  int                          // limit on one worker's running and waiting requests
	limit    unixsock.Limits
	embedded Embedded    // nil if the daemon is reached through its socket
	isOff    func() bool // see MasterConfig.IsOff; set with embedded
}

// name returns the file name of the daemon's socket, for error messages.
func (d *daemon) name() string { return filepath.Base(d.path) }

// ask sends a worker's message to the daemon and returns the answer. Each message to a
// socket uses a new connection.
func (d *daemon) ask(ctx context.Context, worker string, message []byte) ([]byte, error) {
	if d.embedded != nil && !d.isOff() {
		return d.askEmbedded(ctx, worker, message)
	}
	conn, err := d.connect(ctx)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	answer, err := conn.Call(ctx, message)
	switch {
	case err == nil:
		return answer, nil
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded):
		return nil, errcode.Wrap(errcode.SocketIO, d.name()+" does not answer", err)
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case errors.Is(err, unixsock.ErrTooLong):
		return nil, errcode.Wrap(errcode.SocketIO, d.name()+": message longer than the limit", err)
	}
	return nil, errcode.Wrap(errcode.SocketIO, d.name()+" closed the connection without an answer", err)
}

// askEmbedded calls a daemon that runs in this process.
func (d *daemon) askEmbedded(ctx context.Context, worker string, message []byte) ([]byte, error) {
	if d.limit.Message < len(message) {
		return nil, errcode.New(errcode.SocketIO, d.name()+": message longer than the limit")
	}
	answer := d.embedded(ctx, worker, message)
	switch cause := context.Cause(ctx); {
	case answer != nil:
		return answer, nil
	case cause != nil && !errors.Is(cause, context.DeadlineExceeded):
		return nil, cause
	}
	return nil, errcode.New(errcode.SocketIO, d.name()+" does not answer")
}

// connect dials the daemon's socket. While the listen backlog is full the dial fails
// with EAGAIN, and connect retries with backoff until ctx ends.
func (d *daemon) connect(ctx context.Context) (*unixsock.Client, error) {
	backoff := retry.Policy{First: time.Millisecond, Max: 100 * time.Millisecond}.Start()
	for {
		conn, err := unixsock.Dial(ctx, d.path, unixsock.LengthPrefix(), d.limit)
		switch {
		case err == nil:
			return conn, nil
		case errors.Is(err, syscall.EAGAIN):
		case errors.Is(err, syscall.ECONNREFUSED):
			return nil, errcode.Wrap(errcode.SocketRefused, "Socket '"+d.name()+"' cannot receive connections", err)
		case errors.Is(err, fs.ErrNotExist):
			return nil, errcode.Wrap(errcode.SocketMissing, d.name(), err)
		case ctx.Err() != nil, errors.Is(err, context.DeadlineExceeded): // the dial can time out just before ctx does
			return nil, d.busy(ctx)
		default:
			return nil, errcode.Wrap(errcode.SocketMissing, d.name(), err)
		}
		if !backoff.Wait(ctx) {
			return nil, d.busy(ctx)
		}
	}
}

// busy returns the error for a request whose context ended before it reached the
// daemon.
func (d *daemon) busy(ctx context.Context) error {
	if cause := context.Cause(ctx); cause != nil && !errors.Is(cause, context.DeadlineExceeded) {
		return cause
	}
	return errcode.New(errcode.SocketIO, d.name()+" is busy with earlier questions")
}
