package ctl

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"testudo/internal/cluster/why"
	"testudo/internal/platform/status"
)

// Status is what a running node says about itself.
type Status struct {
	Node       string             `json:"node"`
	Role       string             `json:"role"`
	Ready      *bool              `json:"ready"` // nil if the node's version doesn't tell
	Conditions []status.Condition `json:"conditions"`
}

// Status asks the node about itself. A node without the command t_status, such as
// the original, only tells its name and role.
func (c *Client) Status(ctx context.Context) (Status, error) {
	answer, err := c.ask(ctx, "t_status", nil)
	if why.IsUnknown(err) {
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

// ConditionsText writes the conditions of a node in the layout of WhyText.
func ConditionsText(conditions []status.Condition, now time.Time) string {
	var b strings.Builder
	for _, c := range conditions {
		writeFinding(&b, why.Finding{Severity: why.Severity(c.Severity.String()), Text: c.Detail, Since: &c.Since, Remedy: c.Remedy}, now)
	}
	return b.String()
}
