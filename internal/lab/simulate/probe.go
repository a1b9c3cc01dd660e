package simulate

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/wakeup"
)

const (
	// probeInterval is the interval at which a probe polls the database. It limits the
	// precision of the measured lags.
	probeInterval = 20 * time.Millisecond
	// maxAwaited bounds the writes that a probe waits for at the same time.
	maxAwaited = 256
	// maxLags bounds the number of recorded lags.
	maxLags = 1 << 20
)

// agentRow is an agent's row in a node's database.
type agentRow struct {
	ID            agent.ID `json:"id"`
	Node          string   `json:"node_name"`
	Status        string   `json:"connection_status"`
	ConfigSum     string   `json:"config_sum"`
	LastKeepalive int64    `json:"last_keepalive"`
	Groups        string   `json:"groups"`
}

const agentColumns = `id, node_name, connection_status, config_sum, last_keepalive, "group" AS groups`

// probe measures replication lag: it polls one node's database for writes that were
// made on another node.
type probe struct {
	node     *node
	patience time.Duration
	wake     chan struct{} // signalled when a write is added

	mu      sync.Mutex
	awaited map[agent.ID]sample
	lags    []time.Duration
	late    int // number of writes that didn't appear within the time limit p.patience
}

type sample struct {
	since   time.Time
	arrived func(agentRow) bool
}

func newProbe(n *node, patience time.Duration) *probe {
	return &probe{node: n, patience: patience, wake: make(chan struct{}, 1), awaited: map[agent.ID]sample{}}
}

// add starts waiting for a write, unless maxAwaited writes are pending. If an earlier
// write of the same agent is still pending, the new one replaces it but keeps the
// earlier start time.
func (p *probe) add(id agent.ID, since time.Time, arrived func(agentRow) bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if before, ok := p.awaited[id]; ok {
		since = before.since
	} else if len(p.awaited) >= maxAwaited {
		return
	}
	p.awaited[id] = sample{since, arrived}
	wakeup.Notify(p.wake)
}

// pending returns the number of writes that the probe is waiting for.
func (p *probe) pending() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.awaited)
}

// lag returns the measured lags and the number of writes that timed out.
func (p *probe) lag() (lags []time.Duration, late int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.lags), p.late
}

// run polls for pending writes until ctx ends.
func (p *probe) run(ctx context.Context) error {
	c, err := dial(ctx, p.node)
	if err != nil {
		return err
	}
	defer c.close()
	ticker := time.NewTicker(probeInterval)
	defer ticker.Stop()
	for {
		next := ticker.C
		if p.pending() == 0 {
			next = nil
		} else if err := p.check(ctx, c); err != nil {
			if ctx.Err() != nil {
				return nil
			}
			return err
		}
		select {
		case <-next:
		case <-p.wake:
		case <-ctx.Done():
			return nil
		}
	}
}

// check queries all pending writes at once and records those that have arrived or timed
// out.
func (p *probe) check(ctx context.Context, c *client) error {
	p.mu.Lock()
	ids := make([]string, 0, len(p.awaited))
	for id := range p.awaited {
		ids = append(ids, strconv.Itoa(int(id)))
	}
	p.mu.Unlock()
	rows, err := query[agentRow](ctx, c, fmt.Sprintf("SELECT %s FROM agent WHERE id IN (%s)", agentColumns, strings.Join(ids, ",")))
	if err != nil {
		return err
	}
	now := time.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, r := range rows {
		if s, ok := p.awaited[r.ID]; ok && s.arrived(r) {
			delete(p.awaited, r.ID)
			if len(p.lags) < maxLags {
				p.lags = append(p.lags, now.Sub(s.since))
			}
		}
	}
	for id, s := range p.awaited {
		if now.Sub(s.since) > p.patience {
			delete(p.awaited, id)
			p.late++
		}
	}
	return nil
}
