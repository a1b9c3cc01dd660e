// Package traffic counts the messages between a node and its agents by kind, in total
// and per agent.
package traffic

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/installation/agent"
)

// Kind is a kind of message.
type Kind uint8

// The first four kinds are control messages from agents; the rest are messages to
// agents.
const (
	Startup Kind = iota
	Shutdown
	Keepalive
	Answer // an agent's answer to a Request

	Ack
	ActiveResponse // an active response or other message forwarded from queue/alerts/ar
	Request
	PolicyDump // a request to resend the results of an SCA policy (queue/alerts/cfgarq)
	File       // a message of a merged.mg transfer: its start, a piece or its end
	Discarded  // dropped because the agent reads too slowly
	kinds
)

// Counts is a set of message counters. The zero value is ready to use. It is safe for
// concurrent use.
type Counts struct {
	total  [kinds]atomic.Uint64
	mu     sync.RWMutex
	agents map[agent.ID]*Agent
}

// Agent holds the counters of one agent.
type Agent struct {
	Since time.Time // time of the first counted message
	total [kinds]atomic.Uint64
}

// Count returns the number of messages of kind k.
func (a *Agent) Count(k Kind) uint64 { return a.total[k].Load() }

// Received returns the number of control messages from the agent.
func (a *Agent) Received() uint64 {
	return a.Count(Startup) + a.Count(Shutdown) + a.Count(Keepalive) + a.Count(Answer)
}

// Add counts a message.
func (c *Counts) Add(id agent.ID, k Kind) {
	c.total[k].Add(1)
	c.mu.RLock()
	a := c.agents[id]
	c.mu.RUnlock()
	if a == nil {
		a = c.enter(id)
	}
	a.total[k].Add(1)
}

func (c *Counts) enter(id agent.ID) *Agent {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.agents == nil {
		c.agents = make(map[agent.ID]*Agent)
	}
	a := c.agents[id]
	if a == nil {
		a = &Agent{Since: time.Now()}
		c.agents[id] = a
	}
	return a
}

// Total returns the number of messages of kind k across all agents.
func (c *Counts) Total(k Kind) uint64 { return c.total[k].Load() }

// Agent returns the counters of an agent, or nil if it has none.
func (c *Counts) Agent(id agent.ID) *Agent {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.agents[id]
}

// IDs returns the ids of the agents that have counters, in ascending order.
func (c *Counts) IDs() []agent.ID {
	c.mu.RLock()
	defer c.mu.RUnlock()
	ids := make([]agent.ID, 0, len(c.agents))
	for id := range c.agents {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids
}

// Forget drops the counters of an agent without changing the totals.
func (c *Counts) Forget(id agent.ID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.agents, id)
}

// ControlQueue counts the control messages that a node has queued for the agent database.
type ControlQueue struct {
	Inserted  uint64
	Replaced  uint64 // messages that replaced a waiting message of the same agent
	Processed uint64 // messages that have left the queue
}

// Usage returns the number of waiting messages.
func (q ControlQueue) Usage() uint64 { return q.Inserted - q.Processed }
