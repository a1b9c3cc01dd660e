package ctl

import (
	"context"
	"fmt"
	"strings"
	"time"

	"testudo/internal/cluster/exchange/noderestart"
)

// ReconnectTime is the longest wait of Interrupt. A Wazuh worker tries to connect every 10 s.
const ReconnectTime = 20 * time.Second

// listWorkersTimeout bounds how long a master that hangs delays the step of Interrupt.
const listWorkersTimeout = 5 * time.Second

// Interrupt runs a step that may cut the workers off from their master, and then waits for them, so
// that the next command finds the whole cluster. Workers that stay away are no failure of the
// step; progress names them.
func (c *Client) Interrupt(ctx context.Context, timeout time.Duration, progress func(string), step func() error) error {
	asking, cancel := context.WithTimeout(ctx, listWorkersTimeout)
	defer cancel()
	before, _ := c.Restart(asking, noderestart.Request{}) // without an answer, there is no worker to wait for
	if err := step(); err != nil || len(before.Nodes) < 2 {
		return err
	}
	r := RollingRestart{Client: c, Timeout: min(timeout, ReconnectTime)}
	if err := r.awaitNodes(ctx, before); err != nil {
		progress(fmt.Sprintf("Stopped waiting for the other nodes: %s; see 'testudo status'.", err))
	}
	return nil
}

// awaitNodes waits until the nodes of an earlier report are connected again, and ready if they were.
func (r *RollingRestart) awaitNodes(ctx context.Context, before noderestart.Report) error {
	return r.poll(ctx, noderestart.Request{}, func(now noderestart.Report) string {
		var obstacles []string
		for _, was := range before.Nodes {
			state, connected := stateOf(now, was.Node)
			switch {
			case was.Unknown != "": // it didn't answer earlier either
			case !connected:
				obstacles = append(obstacles, was.Node+" isn't connected")
			case was.Ready && !state.Ready:
				obstacles = append(obstacles, was.Node+" isn't ready")
			}
		}
		return strings.Join(obstacles, ", ")
	})
}
