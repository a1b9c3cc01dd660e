package command

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"testudo/internal/api/functions/fleetapi"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/terminal"
)

const (
	// pollInterval stays well below the API's default of 300 requests a minute.
	pollInterval = 500 * time.Millisecond
	// stallTimeout is how long a command waits for an answer to cover more agents.
	stallTimeout = time.Minute
)

// WaitForFacts returns a Caller that repeats a question while nodes are reading their agents' facts. Once
// the reading has stalled, it returns the incomplete answers at once.
func (e *Env) WaitForFacts(call fleetapi.Caller) fleetapi.Caller {
	status := terminal.New(e.Err)
	hasStalled := false
	return func(ctx context.Context, function string, args json.RawMessage) (json.RawMessage, error) {
		defer status.Live("")
		covered := -1
		since := time.Now()
		for {
			body, err := call(ctx, function, args)
			if err != nil {
				return nil, err
			}
			var reply struct{ Data fleetapi.Coverage }
			if err := json.Unmarshal(body, &reply); err != nil {
				return nil, fmt.Errorf("read the master's answer: %w", err)
			}
			c := &reply.Data
			if !c.IsPending || hasStalled {
				return body, nil
			}

			line := fmt.Sprintf("The nodes have read %d of %s; waiting for the rest.",
				c.Covered, terminal.Plural(c.Agents, "agent"))
			status.Live(line)
			if covered < 0 && !status.Terminal() {
				status.Linef("%s", line)
			}
			if c.Covered > covered {
				covered = c.Covered
				since = time.Now()
			}
			hasStalled = time.Since(since) > stallTimeout
			if !lifecycle.Sleep(ctx, pollInterval) {
				return nil, ctx.Err()
			}
		}
	}
}
