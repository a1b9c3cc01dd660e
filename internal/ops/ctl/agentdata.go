package ctl

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"testudo/internal/api/call/result"
)

// AgentData runs an API function that lists an agent's data
// (docs/internals/module-functions.md), on the node that the agent reports to. It returns
// the items, with dates as strings, and the number of matches without the limit.
func (c *Client) AgentData(ctx context.Context, module, function string, args map[string]any) (items []result.Object, total int, err error) {
	return c.items(ctx, module, function, "distributed_master", args)
}

// AgentFacts returns the master's row of an agent, as an item like those of AgentData.
func (c *Client) AgentFacts(ctx context.Context, id string) (items []result.Object, total int, err error) {
	return c.items(ctx, "wazuh.agent", "get_agents", "local_master", arguments{"agent_list": []string{id}})
}

func (c *Client) items(ctx context.Context, module, function, requestType string, args arguments) (items []result.Object, total int, err error) {
	affected, err := c.call(ctx, module, function, requestType, args)
	if err != nil {
		return nil, 0, err
	}
	items = make([]result.Object, len(affected.Items))
	for i, item := range affected.Items {
		if items[i], err = result.SplitObject(plainDates(item)); err != nil {
			return nil, 0, fmt.Errorf("read the answer to %s: %w", function, err)
		}
	}
	return items, affected.Total, nil
}

// plainDates replaces the typed dates in a valid JSON value with strings in the format
// of RFC 3339. It doesn't look into arrays.
func plainDates(value json.RawMessage) json.RawMessage {
	if value[0] != '{' {
		return value
	}
	var at result.Time
	if at.UnmarshalJSON(value) == nil {
		return time.Time(at).UTC().AppendFormat(nil, `"2006-01-02T15:04:05Z"`)
	}
	object, err := result.SplitObject(value)
	if err != nil {
		return value
	}
	for i := range object {
		object[i].Value = plainDates(object[i].Value)
	}
	return object.JSON()
}
