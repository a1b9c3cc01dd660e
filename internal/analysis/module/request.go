package module

import (
	"context"
	"fmt"
	"strconv"
	"strings"
)

// Request builds a database request whose arguments are separated by bars, such as
// "agent 001 sca update 7|failed||12". The zero value is ready for Start, and each
// request reuses the buffer of the previous one.
type Request struct {
	text      []byte
	command   string
	separator string // precedes the next argument
}

// Start begins a request for an agent's database. The command is fixed text, such as
// "sca update".
func (r *Request) Start(agentID, command string) *Request {
	r.text = append(append(r.text[:0], "agent "...), agentID...)
	r.text = append(append(append(r.text, ' '), command...), ' ')
	r.command, r.separator = command, ""
	return r
}

// Text adds an argument. The protocol can't escape a bar, which would shift the later
// arguments into the wrong columns. So Text replaces each bar with a broken bar, "¦".
func (r *Request) Text(s string) *Request { return r.Rest(strings.ReplaceAll(s, "|", "¦")) }

// Rest adds the last argument unchanged, for commands that read it to the end of the
// request.
func (r *Request) Rest(s string) *Request {
	r.text = append(append(r.text, r.separator...), s...)
	r.separator = "|"
	return r
}

// Null adds an argument that stands for a missing value.
func (r *Request) Null() *Request { return r.Rest("NULL") }

// Int adds a number.
func (r *Request) Int(n int) *Request {
	r.Rest("")
	r.text = strconv.AppendInt(r.text, int64(n), 10)
	return r
}

// Append adds the last argument by calling write, which appends it to a buffer.
func (r *Request) Append(write func(dst []byte) []byte) *Request {
	r.Rest("")
	r.text = write(r.text)
	return r
}

// Post queues the request without waiting for its reply.
func (r *Request) Post(ctx context.Context, db Database) error {
	if err := db.Post(ctx, string(r.text)); err != nil {
		return fmt.Errorf("%s: %w", r.command, err)
	}
	return nil
}

// Query sends the request and returns the text after "ok" in its reply. Any other reply
// is an error.
func (r *Request) Query(ctx context.Context, db Database) (string, error) {
	answer, err := db.Query(ctx, string(r.text))
	if err != nil {
		return "", fmt.Errorf("%s: %w", r.command, err)
	}
	status, result, _ := strings.Cut(answer, " ")
	if status != "ok" {
		return "", fmt.Errorf("%s: the database answered %q", r.command, answer)
	}
	return result, nil
}
