package ctl

import (
	"cmp"
	"context"
	"maps"

	"testudo/internal/analysis/coverage"
	"testudo/internal/analysis/coverage/eventtype"
)

// withoutEmpty returns args without the empty texts, which the HTTP API would refuse.
func withoutEmpty(args Args) Args {
	maps.DeleteFunc(args, func(_ string, value any) bool { return value == "" })
	return args
}

// Coverage returns the kinds of events that the agents send.
func (c *Client) Coverage(ctx context.Context, q coverage.Query) (*coverage.Report, error) {
	args := Args{"group": q.Group, "agent": q.Agent, "lacks": string(q.Lacks), "offset": q.Offset, "limit": cmp.Or(q.Limit, MaxPage)}
	return Data[coverage.Report](c.Call(ctx, "getCoverage", withoutEmpty(args)))
}

// CoverageRules lists the rules that need the kinds of events.
func (c *Client) CoverageRules(ctx context.Context, q coverage.RuleQuery) (*coverage.RuleList, error) {
	args := Args{"kind": string(q.Kind), "platform": string(q.Platform), "agent": q.Agent}
	return Data[coverage.RuleList](c.Call(ctx, "listCoverageRules", withoutEmpty(args)))
}

// AcceptedKinds lists the kinds of events that groups may lack.
func (c *Client) AcceptedKinds(ctx context.Context) (*[]coverage.Acceptance, error) {
	return Data[[]coverage.Acceptance](c.Call(ctx, "listAcceptedKinds", Args{}))
}

// AcceptKind accepts that the agents of a group lack a kind of events.
func (c *Client) AcceptKind(ctx context.Context, group string, kind eventtype.Kind, reason string) (*coverage.Acceptance, error) {
	args := Args{"group": group, "kind": string(kind), "reason": reason, "author": Implied{Account()}}
	return Data[coverage.Acceptance](c.Call(ctx, "acceptKind", args))
}

// RevokeKind reverses AcceptKind.
func (c *Client) RevokeKind(ctx context.Context, group string, kind eventtype.Kind) (*coverage.Acceptance, error) {
	return Data[coverage.Acceptance](c.Call(ctx, "revokeKind", Args{"group": group, "kind": string(kind)}))
}
