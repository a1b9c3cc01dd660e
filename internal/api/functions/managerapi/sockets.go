package managerapi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"path"
	"syscall"

	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/unixsock"
)

// Daemon sockets, relative to the installation directory.
const (
	socketDir = layout.SocketDir + "/"
	comSocket = socketDir + "com" // served by wazuh-execd
)

// maxReplyBytes limits a daemon's reply. The active rules of a large installation take
// several MiB.
const maxReplyBytes = 32 << 20

// errNoSocket means that the daemon's socket file does not exist.
var errNoSocket = errors.New("no such socket")

// ask sends one message to a daemon and returns the reply. Errors:
//   - errNoSocket if the socket does not exist
//   - errcode.SocketRefused (internal) if no process listens on it
//   - errcode.SocketIO if the exchange fails midway
//   - errcode.RequestTimeout after Config.SocketTimeout, or the cause of ctx
func (a *API) ask(ctx context.Context, socket string, message []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, a.cfg.SocketTimeout, errcode.New(errcode.RequestTimeout, path.Base(socket)))
	defer cancel()
	limits := unixsock.Limits{Message: maxReplyBytes, Reply: maxReplyBytes, Read: a.cfg.SocketTimeout, Write: a.cfg.SocketTimeout}
	answer, err := unixsock.Ask(ctx, a.path(socket), limits, message)
	switch {
	case err == nil:
		return answer, nil
	case errors.Is(err, fs.ErrNotExist):
		return nil, errNoSocket
	case unixsock.IsDialError(err):
		return nil, dialError(ctx, socket, err)
	}
	if stop := cancelCause(ctx); stop != nil {
		return nil, stop
	}
	return nil, &errcode.Error{Code: errcode.SocketIO, Class: errcode.ClassException, Extra: "the connection failed before the reply was complete", Err: err}
}

func dialError(ctx context.Context, socket string, err error) error {
	if stop := cancelCause(ctx); stop != nil {
		return stop
	}
	return &errcode.Error{
		Code: errcode.SocketRefused, Class: errcode.ClassInternal,
		Extra: "Socket '" + path.Base(socket) + "' cannot receive connections", Err: err,
	}
}

// message is a request in the daemons' JSON protocol.
type message struct {
	Version    int            `json:"version"`
	Origin     messageOrigin  `json:"origin"`
	Command    string         `json:"command"`
	Parameters map[string]any `json:"parameters,omitempty"`
}

type messageOrigin struct {
	Module string `json:"module"`
}

func newMessage(command string, parameters map[string]any) ([]byte, error) {
	return json.Marshal(message{1, messageOrigin{"API"}, command, parameters})
}

// daemonReply is a reply in the daemons' JSON protocol.
type daemonReply struct {
	Error   *int            `json:"error"`
	Message string          `json:"message"`
	Data    json.RawMessage `json:"data"`
}

// errBadReply means that a daemon's reply is malformed.
var errBadReply = errcode.New(errcode.ComponentFailed, "Data could not be received")

func parseJSONReply(data []byte) (daemonReply, error) {
	var answer daemonReply
	if err := json.Unmarshal(data, &answer); err != nil || answer.Error == nil {
		return answer, errBadReply
	}
	return answer, nil
}

// splitTextReply splits a plain-text reply into its status word ("ok" or "err") and the
// rest.
func splitTextReply(answer []byte) (word string, rest []byte, err error) {
	head, rest, found := bytes.Cut(answer, []byte(" "))
	if !found {
		return "", nil, errBadReply
	}
	return string(head), rest, nil
}

// isMissing reports whether err means that the socket file does not exist.
func isMissing(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}
