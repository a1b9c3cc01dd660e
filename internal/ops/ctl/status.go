package ctl

import (
	"context"
	"encoding/json"
	"fmt"

	"testudo/internal/api/call/localsock"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/platform/status"
)

// Status is a running node's report on itself.
type Status struct {
	Node       string             `json:"node"`
	Role       string             `json:"role"`
	Ready      *bool              `json:"ready"`                // nil if the node's version doesn't report it
	TurnsAway  string             `json:"turns_away,omitempty"` // why the node has closed its port for agents
	Conditions []status.Condition `json:"conditions"`
}

// Status returns the node's report on itself. For a local node without the command t_status,
// such as a Wazuh node, only Node and Role are set.
func (c *Client) Status(ctx context.Context) (Status, error) {
	answer, err := c.ask(ctx, localsock.GetStatus, nil)
	if health.IsUnknownCommand(err) {
		cfg, err := c.Config(ctx)
		return Status{Node: cfg.Node, Role: cfg.Type}, err
	}
	if err != nil {
		return Status{}, err
	}
	var s Status
	if err := json.Unmarshal(answer, &s); err != nil {
		return Status{}, fmt.Errorf("read the node's status: %w", err)
	}
	return s, nil
}
