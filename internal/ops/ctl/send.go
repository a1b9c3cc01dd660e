package ctl

import (
	"cmp"
	"context"
	"errors"

	"testudo/internal/cluster/exchange/health"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/installation/errcode"
)

// ErrTooOld is returned for a command that the node or its master doesn't know.
var ErrTooOld = errors.New("the node or its master runs Wazuh or an older Testudo, which lack this command")

// Send sends an operator's command to a local or a remote node, and returns the answer. The error
// matches ErrTooOld if the node lacks the command. If the node refuses the request, the error has
// only the reason, because its code would suggest an internal error.
func Send[R, A any](ctx context.Context, c *Client, cmd operator.Command[R, A], request R) (A, error) {
	answer, err := operator.Call(ctx, c.sender(cmd.Spec()), cmd, request)
	if health.IsUnknownCommand(err) {
		return answer, ErrTooOld
	}
	if f, ok := errors.AsType[*errcode.Error](err); ok && f.Code == errcode.Unspecified {
		if reason, ok := f.Extra.(string); ok {
			return answer, errors.New(reason)
		}
	}
	return answer, err
}

// sender returns a function that sends a command's encoded requests, with the command's timeout.
func (c *Client) sender(cmd operator.Spec) operator.Handler {
	withTimeout := *c
	withTimeout.options.ResultTime = cmp.Or(cmd.Timeout, c.options.ResultTime)
	return func(ctx context.Context, payload []byte) ([]byte, error) {
		return withTimeout.ask(ctx, cmd.Name, payload)
	}
}

// lacksCommand reports whether an error of Send proves that the node or its master lacks the
// command. A remote node may lack it only in its API.
func (c *Client) lacksCommand(err error) bool { return !c.IsRemote() && errors.Is(err, ErrTooOld) }
