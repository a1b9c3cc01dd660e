package agentstatus

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"slices"
	"time"

	"testudo/internal/installation/agent"
)

const (
	// maxNodes limits how many nodes are counted separately. Node names come from peers and
	// become metric labels, so their number must be bounded.
	maxNodes    = 256
	otherNodes  = "other"
	unknownNode = "unknown" // the node name used for agents that have no node
)

// Counts holds the number of agents, excluding agent 0.
type Counts struct {
	At      time.Time // zero before the first count
	Total   int
	ByState map[agent.Status]int
	ByNode  map[string]map[agent.Status]int // the 256 nodes with the most agents; the rest count as "other"
}

func (c Counts) connected() int { return c.ByState[agent.Active] + c.ByState[agent.Pending] }

// Latest returns the most recent counts. Their maps are never modified afterwards.
func (c *Census) Latest() Counts {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.latest
}

// count counts the agents and updates the metrics.
func (c *Census) count(ctx context.Context) {
	byNode, err := c.cfg.Source.CountAgents(ctx)
	if ctx.Err() != nil {
		return
	}
	if err != nil {
		c.countFailures.Fail(c.log, slog.LevelWarn, "Can't count agents; retrying.", slog.Any("error", err))
		return
	}
	c.countFailures.Recovered(c.log, "Counting agents works again.")
	counts := sumUp(byNode)
	c.mu.Lock()
	c.latest = counts
	c.mu.Unlock()
	c.publish(counts)
	// After a mass timeout, clear the health warning once the number of connected
	// agents is back to half of what it was. If agents have been removed since, half of
	// all remaining agents is enough.
	if c.connectedBefore > 0 && counts.connected()-c.elsewhere(counts) >= min(c.connectedBefore, counts.Total)/2 {
		c.connectedBefore = 0
		c.cfg.Health.Clear(condition)
	}
}

// sumUp computes the totals and merges all but the maxNodes largest nodes into one.
func sumUp(byNode map[string]map[agent.Status]int) Counts {
	counts := Counts{At: time.Now(), ByState: map[agent.Status]int{}, ByNode: map[string]map[agent.Status]int{}}
	totals := map[string]int{}
	for node, states := range byNode {
		for state, n := range states {
			counts.ByState[state] += n
			counts.Total += n
			totals[node] += n
		}
	}
	nodes := slices.SortedFunc(maps.Keys(byNode), func(a, b string) int {
		return cmp.Or(cmp.Compare(totals[b], totals[a]), cmp.Compare(a, b))
	})
	for i, node := range nodes {
		name := node
		switch {
		case totals[node] == 0:
			continue
		case i >= maxNodes:
			name = otherNodes
		case node == "":
			name = unknownNode
		}
		if counts.ByNode[name] == nil {
			counts.ByNode[name] = map[agent.Status]int{}
		}
		for state, n := range byNode[node] {
			counts.ByNode[name][state] += n
		}
	}
	return counts
}

func (c *Census) publish(counts Counts) {
	for _, state := range agent.Statuses() {
		c.cfg.Metrics.Set(agentsByState, float64(counts.ByState[state]), string(state))
	}
	for node := range c.published {
		if counts.ByNode[node] == nil {
			delete(c.published, node)
			c.cfg.Metrics.Delete(agentsByNode, node)
		}
	}
	for node, states := range counts.ByNode {
		c.published[node] = true
		for _, state := range agent.Statuses() {
			c.cfg.Metrics.Set(agentsByNode, float64(states[state]), node, string(state))
		}
	}
}
