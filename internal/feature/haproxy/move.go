package haproxy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/retry"
	"testudo/internal/platform/sorted"
)

const (
	// settleTime is how long HAProxy may take to check its servers, or an agent to reconnect.
	settleTime = 5 * time.Second
	// reportTime is how long the master may take to learn which node an agent is connected
	// to.
	reportTime = 25 * time.Second
	// maxBackoff limits the wait after moves that didn't help.
	maxBackoff = time.Hour
)

// imbalance is the helper's backoff state, kept until the servers are balanced.
type imbalance struct {
	next    time.Time     // no agent is moved before this time
	backoff time.Duration // the last wait
	surplus int           // number of surplus connections at the last rebalancing
}

// rebalance asks the surplus agents of each server to reconnect. It backs off if that
// doesn't reduce the surplus, for example because HAProxy uses "balance source".
func (h *Helper) rebalance(ctx context.Context, c *client, servers []Server) error {
	moves, state := planMoves(servers, h.Settings.Tolerance), &h.imbalance
	switch {
	case moves == nil:
		*state = imbalance{}
		return nil
	case state.next.IsZero():
		state.next = time.Now().Add(reportTime)
		return nil
	case time.Now().Before(state.next):
		return nil
	}
	agents, err := h.Cluster.Agents(ctx)
	if err != nil {
		return err
	}
	var ids []string
	surplus := 0
	for _, name := range sorted.Keys(moves) {
		count := min(moves[name], len(agents[name]))
		ids = append(ids, agents[name][:count]...)
		surplus += moves[name]
	}
	h.Log.Info("Agent imbalance detected; asking agents to reconnect.", "surplus", surplus, "able_to_reconnect", len(ids))
	err = h.reconnect(ctx, c, batch{agents: ids})
	wait := seconds(h.Settings.StabilityTime)
	if state.surplus > 0 && surplus >= state.surplus {
		wait = max(wait, retry.Policy{Max: maxBackoff}.Grow(state.backoff))
	}
	*state = imbalance{time.Now().Add(wait), wait, surplus}
	return err
}

// migrate moves the agents from HAProxy's old process to the new one, before
// hard-stop-after cuts them all off at once.
func (h *Helper) migrate(ctx context.Context, c *client, before []Server, agents map[string][]string) error {
	if !lifecycle.Sleep(ctx, settleTime) {
		return ctx.Err()
	}
	after, err := c.readServers(ctx)
	if err != nil || !slices.ContainsFunc(after, Server.takesAgents) {
		return err
	}
	var first error
	for _, b := range planMigration(before, after, agents, h.Self, h.Settings.Tolerance) {
		h.Log.Info("Moving agents to HAProxy's new process.", "agents", len(b.agents), "server", cmp.Or(b.server, "any"))
		first = cmp.Or(first, h.reconnectTo(ctx, c, b))
		if ctx.Err() != nil || h.leftDrained {
			break
		}
	}
	return first
}

// reconnectTo is like reconnect, but meanwhile drains all servers except those of the
// batch. If it fails to set a drained server back to ready, the next round does so, even if
// another node is the master by then.
func (h *Helper) reconnectTo(ctx context.Context, c *client, b batch) (err error) {
	if b.server == "" {
		return h.reconnect(ctx, c, b)
	}
	// Reread the servers' states. Draining a server that has just been put into maintenance
	// would end that maintenance.
	servers, err := c.readTargets(ctx, b)
	if err != nil {
		return err
	}
	var drained []string
	defer func() {
		cleanup, cancel := detach(ctx)
		defer cancel()
		for _, name := range drained {
			if failure := c.setState(cleanup, name, "ready"); failure != nil {
				err, h.leftDrained = failure, true
			}
		}
	}()
	for _, s := range servers {
		if s.Name != b.server && s.Name != b.spare && s.takesAgents() {
			drained = append(drained, s.Name) // record it first, in case the answer gets lost
			request, cancel := detach(ctx)    // don't cancel this request: it could otherwise take effect after the cleanup
			err := cmp.Or(c.setState(request, s.Name, "drain"), ctx.Err())
			cancel()
			if err != nil {
				return err
			}
		}
	}
	if err := h.reconnect(ctx, c, b); err != nil {
		return err
	}
	lifecycle.Sleep(ctx, settleTime-seconds(h.Settings.ChunkPause))
	return ctx.Err()
}

// readTargets is like readServers, but fails if the agents of b would have nowhere to go.
func (c *client) readTargets(ctx context.Context, b batch) ([]Server, error) {
	servers, err := c.readServers(ctx)
	if err == nil && !slices.ContainsFunc(servers, func(s Server) bool { return s.takesAgents() && (b.server == "" || s.Name == b.server) }) {
		err = errors.New("a server went down while agents were moving to it")
	}
	return servers, err
}

// reconnect asks agents to reconnect, chunk by chunk. It stops as soon as no target server
// is available. It continues after a failed chunk, because the next chunk's agents may be
// on another node.
func (h *Helper) reconnect(ctx context.Context, c *client, b batch) (failure error) {
	for chunk := range slices.Chunk(b.agents, h.Settings.ChunkSize) {
		if _, err := c.readTargets(ctx, b); err != nil {
			return err
		}
		asked, err := h.Cluster.Reconnect(ctx, chunk)
		h.Metrics.Add(reconnects, int64(asked))
		if err != nil {
			failure = fmt.Errorf("ask agents to reconnect: %w", err)
		}
		if !lifecycle.Sleep(ctx, seconds(h.Settings.ChunkPause)) {
			return ctx.Err()
		}
	}
	return failure
}
