package ctl

import (
	"context"
	"errors"

	"testudo/internal/api/functions/searchapi"
)

// Alerts has the node search the alerts of its cluster. The error is a *searchapi.Refusal
// if the request has no answer, and ErrTooOld if the node lacks the command.
func (c *Client) Alerts(ctx context.Context, request searchapi.Request) (*searchapi.Answer, error) {
	if c.IsRemote() {
		return c.remote.Alerts(ctx, request)
	}
	reply, err := Send(ctx, c, searchapi.Command, request)
	switch {
	case err != nil:
		return nil, err
	case reply.Refusal != nil:
		return nil, reply.Refusal
	case reply.Answer == nil:
		return nil, errors.New("search alerts: the node's answer is empty")
	}
	return reply.Answer, nil
}
