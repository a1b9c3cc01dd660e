package agentdb

import (
	"context"
	"math"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/steady"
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

// SetRelayedInfo is like SetSyncInfo for a worker's report that arrives through another
// program, so that its times are still those of the worker's clock. To decide which
// rows are stale, it estimates that clock's offset from the worker's newest
// keep-alives. Times in the future are replaced by the current time.
func (s *Store) SetRelayedInfo(ctx context.Context, array []byte) error {
	return s.setReport(ctx, array, (*tx).admitRelayed)
}

// nodeClocks estimates how far each worker's clock differs from ours, for
// SetRelayedInfo. Only the writer goroutine uses it.
type nodeClocks struct {
	byNode       map[string]*nodeClock
	previousNode map[agent.ID]string // the former node of agents that have moved
}

// nodeClock records how many seconds a node's keep-alive times were ahead of our clock.
// It keeps the maximum for the current and the previous period; a period lasts at least
// usualDelay. The maximum is the best estimate of the clock offset, because a delay in
// transit can only lower the value.
type nodeClock struct {
	current, previous int64
	since             int32 // steady.Seconds at the start of the current period
}

// observe records that a keep-alive from node was lead seconds ahead of our clock.
func (c *nodeClocks) observe(node string, lead int64) {
	now := steady.Seconds()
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

// skew returns the seconds to subtract from a time sent by the node "reporting" to
// compare it with a time in the database that came from the node "stored". It returns 0
// if the difference is small or unknown.
func (c *nodeClocks) skew(reporting, stored string) int64 {
	theirs, known := c.lead(reporting)
	ours, _ := c.lead(stored)
	if ours >= usualDelay {
		ours = 0 // that node's times were clamped to our clock when stored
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
			return false // a tie, and skew is only an estimate: keep the agent's new node
		}
	}
	if t.isStale(&ours, r, keepalive) {
		return false
	}
	if node != ours.node && isNode(ours.node) {
		clocks.moved(ours.id, ours.node)
	}
	for _, col := range [...]int{colLastKeepalive, colDisconnectionTime} {
		// math.MaxInt32 is not a real time: the manager's own row uses it for "always
		// connected".
		if v := &r.columns[col]; v.time() >= t.time+usualDelay && v.number < math.MaxInt32 {
			v.number = int32(t.time)
		}
	}
	return true
}
