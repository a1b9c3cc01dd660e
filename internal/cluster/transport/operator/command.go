// Package operator declares the commands that operators send to a node
// (docs/internals/local-socket.md#requests-from-clients). A declaration stands beside the code that
// answers it. The local socket, the HTTP API, workers and clients all work from that one value.
package operator

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
)

// OnWorker says what a worker does with a command.
type OnWorker int

// The things that a worker can do with a command.
const (
	Refused  OnWorker = iota // it tells the operator which node is the master
	Relayed                  // it passes the command on to the master
	Answered                 // it has a handler of its own
)

// Spec is the part of a declaration that doesn't depend on its types.
type Spec struct {
	Name     string        // at most 11 bytes, which is the limit of a frame
	Timeout  time.Duration // how long a client waits for the answer; 0 for its default
	OnWorker OnWorker
}

// Command declares a command with a request of type R and an answer of type A. Both travel as JSON,
// except that a request of type string travels as plain text.
type Command[R, A any] Spec

// None is the request of a command that has no arguments. Send nil.
type None *struct{}

// Handler answers an encoded request. It may keep the payload.
type Handler = func(ctx context.Context, payload []byte) ([]byte, error)

// Handlers maps the names of commands to their handlers.
type Handlers map[string]Handler

// Answer runs the handler of a command. Without one, it returns the error of Unknown.
func (h Handlers) Answer(ctx context.Context, name string, payload []byte) ([]byte, error) {
	handle, ok := h[name]
	if !ok {
		return nil, Unknown(name)
	}
	return handle(ctx, payload)
}

// Unknown returns the error that a client gets from a node that lacks a command.
func Unknown(name string) error {
	return errcode.New(errcode.RemoteText, session.UnknownCommand(name).Error())
}

// Spec returns the declaration without its types.
func (c Command[R, A]) Spec() Spec { return Spec(c) }

// Quick returns the command with the default timeout, for a request that only reads.
func (c Command[R, A]) Quick() Command[R, A] {
	c.Timeout = 0
	return c
}

// Handle returns a handler that decodes the request, calls answer, and encodes its result.
func Handle[R, A any](c Command[R, A], answer func(context.Context, R) (A, error)) Handler {
	return func(ctx context.Context, payload []byte) ([]byte, error) {
		var request R
		if text, isText := any(&request).(*string); isText {
			*text = string(payload)
		} else if json.Unmarshal(payload, &request) != nil { // the decoder's error could quote a key
			return nil, fmt.Errorf("%s: the request isn't valid JSON", c.Name)
		}
		result, err := answer(ctx, request)
		if err != nil {
			return nil, err
		}
		return json.Marshal(result)
	}
}

// Call is the reverse of Handle: it encodes the request, passes it to send, and decodes the answer.
func Call[R, A any](ctx context.Context, send Handler, c Command[R, A], request R) (answer A, err error) {
	payload, err := encode(request)
	if err != nil {
		return answer, fmt.Errorf("encode the request: %w", err)
	}
	text, err := send(ctx, payload)
	if err != nil {
		return answer, err
	}
	if err := json.Unmarshal(text, &answer); err != nil {
		return answer, fmt.Errorf("read the answer to %s: %w", c.Name, err)
	}
	return answer, nil
}

func encode[R any](request R) ([]byte, error) {
	if text, isText := any(request).(string); isText {
		return []byte(text), nil
	}
	return json.Marshal(request)
}
