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
func (t *Tracker) Latest() Counts {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.latest
}

// count counts the agents and updates the metrics.
func (t *Tracker) count(ctx context.Context) {
	byNode, err := t.cfg.Source.CountAgents(ctx)
	if ctx.Err() != nil {
		return
	}
	if err != nil {
		t.countFailures.Fail(t.log, slog.LevelWarn, "Can't count agents; retrying.", slog.Any("error", err))
		return
	}
	t.countFailures.Recovered(t.log, "Counting agents works again.")
	counts := sumUp(byNode)
	t.mu.Lock()
	t.latest = counts
	t.mu.Unlock()
	t.publish(counts)
	if t.connectedBefore > 0 && t.haveHalfReturned(ctx, counts) {
		t.endWarning()
	}
}

// haveHalfReturned reports whether half of the watched agents are connected again after a mass timeout.
// If agents have been removed since, half of all remaining ones is enough.
func (t *Tracker) haveHalfReturned(ctx context.Context, counts Counts) bool {
	connected, total := t.countEphemeral(ctx)
	return counts.connected()-t.elsewhere(counts)-connected >= min(t.connectedBefore, counts.Total-total)/2
}

// countEphemeral is Config.CountEphemeral on a master. A worker counts only its own agents, so it gets zeros.
func (t *Tracker) countEphemeral(ctx context.Context) (connected, total int) {
	if t.cfg.CountEphemeral == nil || t.isWorker {
		return 0, 0
	}
	return t.cfg.CountEphemeral(ctx)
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

func (t *Tracker) publish(counts Counts) {
	for _, state := range agent.Statuses() {
		t.cfg.Metrics.Set(agentsByState, float64(counts.ByState[state]), string(state))
	}
	for node := range t.published {
		if counts.ByNode[node] == nil {
			delete(t.published, node)
			t.cfg.Metrics.Delete(agentsByNode, node)
		}
	}
	for node, states := range counts.ByNode {
		t.published[node] = true
		for _, state := range agent.Statuses() {
			t.cfg.Metrics.Set(agentsByNode, float64(states[state]), node, string(state))
		}
	}
}
