package ctl

import (
	"context"
	"encoding/json"
	"fmt"

	"testudo/internal/cluster/exchange/why"
)

// Forget asks the master to delete its records of a disconnected node. If the master
// refuses, the result holds the reason and the error is nil.
func (c *Client) Forget(ctx context.Context, name string) (result why.ForgetResult, err error) {
	answer, err := c.ask(ctx, why.ForgetCommand, []byte(name))
	if why.IsUnknownCommand(err) {
		return why.ForgetResult{Node: name, Outcome: why.Unsupported}, nil
	}
	if err != nil {
		return result, err
	}
	if err := json.Unmarshal(answer, &result); err != nil {
		return result, fmt.Errorf("read the answer to %s: %w", why.ForgetCommand, err)
	}
	return result, nil
}
