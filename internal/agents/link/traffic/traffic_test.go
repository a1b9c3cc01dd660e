package traffic

import (
	"slices"
	"sync"
	"testing"

	"testudo/internal/installation/agent"
)

func TestCounts(t *testing.T) {
	var c Counts
	var all sync.WaitGroup
	for id := range agent.ID(3) {
		all.Go(func() {
			for _, k := range []Kind{Startup, Keepalive, Keepalive, Ack, Discarded} {
				c.Add(id, k)
			}
		})
	}
	all.Wait()
	if c.Total(Keepalive) != 6 || c.Total(Ack) != 3 || c.Total(File) != 0 {
		t.Errorf("totals: %d keep-alives, %d acks", c.Total(Keepalive), c.Total(Ack))
	}
	if a := c.Agent(1); a.Count(Keepalive) != 2 || a.Received() != 3 || a.Since.IsZero() {
		t.Errorf("agent 1: %d keep-alives, %d received, since %v", a.Count(Keepalive), a.Received(), a.Since)
	}
	c.Forget(1)
	if ids := c.IDs(); !slices.Equal(ids, []agent.ID{0, 2}) || c.Agent(1) != nil || c.Total(Keepalive) != 6 {
		t.Errorf("agents %v after agent 1 was forgotten", ids)
	}
}
