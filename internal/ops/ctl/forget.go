package ctl

import (
	"context"

	"testudo/internal/cluster/exchange/why"
	"testudo/internal/cluster/transport/operator"
)

// Forget asks the master to delete its records of a disconnected node. If the master
// refuses, the result holds the reason and the error is nil.
func (c *Client) Forget(ctx context.Context, name string) (why.ForgetResult, error) {
	result, err := operator.Call(ctx, c.sender(why.ForgetCommand.Spec()), why.ForgetCommand, name)
	if why.IsUnknownCommand(err) {
		return why.ForgetResult{Node: name, Outcome: why.Unsupported}, nil
	}
	return result, err
}
