package wdb

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/unixsock"
)

const (

	// MaxRequest is the size of the largest request, in bytes.
	MaxRequest = requestBytes
	// MaxReply is the size in bytes to which a server truncates a longer reply.
	MaxReply = replyBytes

	// writeTime is how long a server may take to read a request.
	writeTime = 30 * time.Second
)

var (
	// ErrNoServer is returned when no process serves a node's database.
	ErrNoServer = errors.New("no process serves the database")
	// ErrLost is returned when the connection fails during a call. The command may or
	// may not have been carried out.
	ErrLost = errors.New("lost the connection to the database")
)

// Status is the first word of a reply (docs/internals/agentdb.md#replies).
type Status string

// The statuses of a reply.
const (
	StatusOK      Status = "ok"
	StatusMore    Status = "due"
	StatusError   Status = "err"
	StatusIgnored Status = "ign"
)

// parseReply splits a reply into its first word and the rest. The reply to a JSON command
// has no such word and counts as StatusOK.
func parseReply(reply []byte) (Status, []byte) {
	if len(reply) > 0 && reply[0] == '{' {
		return StatusOK, reply
	}
	word, payload, _ := bytes.Cut(reply, []byte{' '})
	return Status(word), payload
}

// RefusedError is a reply "err TEXT".
type RefusedError struct {
	Command string // the first two words of the request, such as "global sql"
	Text    string
}

func (e *RefusedError) Error() string { return e.Command + ": " + e.Text }

// Conn is a single connection to a database socket, meant for CLI commands and lab
// tools. Nodes use a Client instead, which pools connections and adds timeouts and
// Wazuh error codes. Calls on a Conn run one at a time. A Conn is unusable after a call
// has returned ErrLost.
type Conn struct {
	client *unixsock.Client
	path   string
}

// Connect connects to the socket at path. It returns ErrNoServer if the socket doesn't
// exist or no process listens on it.
func Connect(ctx context.Context, path string) (*Conn, error) {
	c, err := connect(ctx, path)
	if unixsock.IsUnserved(err) {
		return nil, fmt.Errorf("%s: %w", path, ErrNoServer)
	}
	return c, err
}

// ConnectHome connects to the database socket in the installation directory home.
func ConnectHome(ctx context.Context, home string) (*Conn, error) {
	return Connect(ctx, filepath.Join(home, layout.DatabaseSocket))
}

func connect(ctx context.Context, path string) (*Conn, error) {
	limits := unixsock.Limits{Message: MaxReply, Reply: MaxRequest, Write: writeTime}
	client, err := unixsock.Dial(ctx, path, unixsock.LengthPrefix(), limits)
	if err != nil {
		return nil, err
	}
	return &Conn{client: client, path: path}, nil
}

// Call sends a command and returns the reply after its first word. more is true if that
// word is "due", which means that another page follows. An "err" reply is a
// *RefusedError.
func (c *Conn) Call(ctx context.Context, command string) (payload []byte, more bool, err error) {
	reply, err := c.client.Call(ctx, []byte(command))
	switch {
	case errors.Is(err, unixsock.ErrTooLong) && len(command) > MaxRequest:
		return nil, false, fmt.Errorf("%s: %w", firstWords(command), err)
	case err != nil:
		return nil, false, fmt.Errorf("%w at %s: %w", ErrLost, c.path, err)
	}
	switch status, payload := parseReply(reply); status {
	case StatusOK, StatusMore:
		return payload, status == StatusMore, nil
	case StatusError:
		return nil, false, &RefusedError{Command: firstWords(command), Text: string(payload)}
	}
	return nil, false, fmt.Errorf("ask the database at %s: the reply begins with %.20q", c.path, reply)
}

// Do sends a command like Call and discards the payload.
func (c *Conn) Do(ctx context.Context, command string) error {
	_, _, err := c.Call(ctx, command)
	return err
}

// Close closes the connection and aborts a running call.
func (c *Conn) Close() error { return c.client.Close() }

// firstWords returns the first two words of a command, for error messages. The
// arguments are left out because they may contain secrets.
func firstWords(command string) string {
	words := strings.SplitN(command, " ", 3)
	return strings.Join(words[:min(len(words), 2)], " ")
}
