package agentdb

import (
	"context"
	"math"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/monotime"
)

const (
	// usualDelay is how old, in seconds, a keep-alive may normally be when a worker's
	// report of it reaches the master. A smaller difference between two nodes' clocks
	// can't be distinguished from that delay.
	usualDelay = 60

	// maxClocks and maxMoves bound the maps of nodeClocks. A full map is emptied.
	maxClocks = 1024
	maxMoves  = 1 << 16
)

// SetRelayedInfo is like SetSyncInfo, for agent rows that a worker sent and another
// program passed on. The times in those rows still come from the worker's clock, which
// may differ from ours. To decide which rows are stale, SetRelayedInfo estimates that
// difference from the worker's newest keep-alives. It replaces times in the future by
// the current time.
func (s *Store) SetRelayedInfo(ctx context.Context, array []byte) error {
	return s.setReport(ctx, array, (*tx).admitRelayed)
}

// nodeClocks estimates how far each worker's clock differs from ours, for
// SetRelayedInfo. Only the writer goroutine uses it.
type nodeClocks struct {
	byNode       map[string]*nodeClock
	previousNode map[agent.ID]string // the former node of agents that have moved
}

// nodeClock estimates how many seconds a node's clock is ahead of ours. Each keep-alive
// time from the node gives one sample. The estimate is the largest recent sample,
// because a delay in transit can only lower a sample.
//
// The fields current and previous hold the largest samples of the last two periods. A
// period lasts at least usualDelay.
type nodeClock struct {
	current, previous int64
	since             int32 // start of the current period, as a monotime.Seconds reading
}

// observe records that a keep-alive from node was lead seconds ahead of our clock.
func (c *nodeClocks) observe(node string, lead int64) {
	now := monotime.Seconds()
	switch n := c.byNode[node]; {
	case n == nil:
		if c.byNode == nil || len(c.byNode) == maxClocks {
			c.byNode = map[string]*nodeClock{}
		}
		c.byNode[strings.Clone(node)] = &nodeClock{lead, lead, now}
	case now-n.since >= usualDelay:
		*n = nodeClock{lead, n.current, now}
	default:
		n.current = max(n.current, lead)
	}
}

// lead returns how far a node's clock is ahead of ours; 0 and false if that is unknown.
func (c *nodeClocks) lead(node string) (seconds int64, known bool) {
	if n := c.byNode[node]; n != nil {
		return max(n.current, n.previous), true
	}
	return 0, false
}

// skew returns how many seconds the clock of the node named reporting is ahead of the clock
// of the node named stored. Subtract it from a reported time before comparing that with a
// stored time. It returns 0 if the difference is small or unknown.
func (c *nodeClocks) skew(reporting, stored string) int64 {
	theirs, known := c.lead(reporting)
	ours, _ := c.lead(stored)
	if ours >= usualDelay {
		ours = 0 // the stored times are already in our clock: admitRelayed capped them at our current time
	}
	if d := theirs - ours; known && max(d, -d) >= usualDelay {
		return d
	}
	return 0
}

func (c *nodeClocks) moved(id agent.ID, from string) {
	if c.previousNode == nil || len(c.previousNode) == maxMoves {
		c.previousNode = map[agent.ID]string{}
	}
	c.previousNode[id] = from
}

// admitRelayed reports whether a row given to SetRelayedInfo should be stored. If so,
// it also replaces future times in the row with the current time.
func (t *tx) admitRelayed(ours record, r *infoRow) bool {
	clocks, node := &t.s.clocks, r.columns[colNodeName].text
	keepalive := r.columns[colLastKeepalive].time()
	if isNode(node) && keepalive > 0 && keepalive < math.MaxInt32 {
		if isConnected(agent.Status(r.columns[colConnectionStatus].text)) {
			clocks.observe(node, keepalive-t.time)
		}
		skew := clocks.skew(node, ours.node)
		keepalive -= skew
		if skew != 0 && node != ours.node && keepalive == ours.keepalive && clocks.previousNode[ours.id] == node {
			return false // a tie after the clock correction: ignore the report of the agent's former node
		}
	}
	if t.isStale(&ours, r, keepalive) {
		return false
	}
	if node != ours.node && isNode(ours.node) {
		clocks.moved(ours.id, ours.node)
	}
	for _, col := range [...]int{colLastKeepalive, colDisconnectionTime} {
		// Replace a future time with the current time. Keep math.MaxInt32, which the
		// manager's own row uses to mean "always connected".
		if v := &r.columns[col]; v.time() >= t.time+usualDelay && v.number < math.MaxInt32 {
			v.number = int32(t.time)
		}
	}
	return true
}
