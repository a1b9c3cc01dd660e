package ctl

import (
	"context"

	"testudo/internal/cluster/exchange/health"
	"testudo/internal/cluster/transport/operator"
)

// Forget asks the master to delete its records of a disconnected node. If the master
// refuses, the result holds the reason and the error is nil.
func (c *Client) Forget(ctx context.Context, name string) (health.ForgetResult, error) {
	result, err := operator.Call(ctx, c.sender(health.ForgetCommand.Spec()), health.ForgetCommand, name)
	if health.IsUnknownCommand(err) {
		return health.ForgetResult{Node: name, Outcome: health.Unsupported}, nil
	}
	return result, err
}
