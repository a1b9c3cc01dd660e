package ctl

import (
	"context"
	"maps"

	"testudo/internal/api/functions/inbox"
)

// Triage applies an action to groups of alerts.
func (c *Client) Triage(ctx context.Context, r inbox.Request) (*inbox.Outcome, error) {
	args := Args{
		"action":     r.Action,
		"tickets":    r.Tickets,
		"text":       r.Text,
		"keep_owner": r.KeepsOwner,
		"author":     Implied{r.Author},
	}
	return Data[inbox.Outcome](c.Call(ctx, "triageAlerts", args))
}

// InboxHistory lists the actions and notes on groups of alerts.
func (c *Client) InboxHistory(ctx context.Context, q inbox.HistoryQuery) (*inbox.History, error) {
	args := Args{
		"since": q.Since, "until": q.Until, "group": q.Group, "action": string(q.Action), "user": q.User,
		"rule_id": q.Rule, "agent": q.Agent, "offset": q.Offset, "limit": q.Limit,
	}
	maps.DeleteFunc(args, func(_ string, value any) bool { return value == "" || value == 0 })
	return Data[inbox.History](c.Call(ctx, "listInboxHistory", args))
}
