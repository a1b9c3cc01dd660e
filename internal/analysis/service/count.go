package service

import (
	"strconv"
	"strings"
	"sync"
	"time"

	"testudo/internal/analysis/coverage/eventtype"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/engine"
)

// counts holds the event counters of a worker or of one agent.
type counts struct {
	decoded   [componentCount]uint64 // as in Wazuh, includes the messages that a decoder refused
	received  uint64
	bytes     uint64
	processed uint64 // events that were matched against the rules
	refused   uint64 // malformed messages
	alerts    uint64
	archives  uint64
	firewall  uint64
}

func (c *counts) add(more *counts) {
	for i, n := range more.decoded {
		c.decoded[i] += n
	}
	c.received += more.received
	c.bytes += more.bytes
	c.processed += more.processed
	c.refused += more.refused
	c.alerts += more.alerts
	c.archives += more.archives
	c.firewall += more.firewall
}

// agentCounts holds the event counters of one agent.
type agentCounts struct {
	counts
	since int64 // Unix time of the agent's first counted event

	second int64         // Unix time of its last event
	types  eventtype.Set // of its events in that second
}

// maxCounted is the maximum number of agents for which one worker keeps separate
// counters.
const maxCounted = 200_000

// counter counts the events of one worker.
type counter struct {
	mu     sync.Mutex
	total  counts
	agents map[string]*agentCounts

	arrivals *eventtype.Table

	undecoded [componentCount]uint64 // module messages that are malformed or couldn't be stored, per component
}

// outcome records how an event was handled, for the counters.
type outcome struct {
	from                      component
	eventType                 eventtype.Type
	failed                    bool // a module's message is malformed or couldn't be stored
	processed                 bool
	archived, writtenFirewall bool
	alerts                    int
}

func (c *counter) count(e *event.Event, size int, o outcome) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.total.received++
	c.total.bytes += uint64(size)
	c.total.note(o)
	if o.failed {
		c.undecoded[o.from]++
	}
	if e.AgentID == "000" {
		return
	}
	agent := c.agents[e.AgentID]
	if agent == nil {
		if len(c.agents) >= maxCounted {
			return
		}
		agent = &agentCounts{since: e.Received.Unix()}
		c.agents[strings.Clone(e.AgentID)] = agent
	}
	agent.note(o)
	if o.eventType != eventtype.None && !o.failed {
		c.noteArrival(agent, e, o.eventType)
	}
}

func (c *counter) undecodedFrom(from component) uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.undecoded[from]
}

func (c *counter) refuse(size int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.total.bytes += uint64(size)
	c.total.refused++
}

func (c *counts) note(o outcome) {
	c.decoded[o.from]++
	if o.processed {
		c.processed++
	}
	c.alerts += uint64(o.alerts)
	if o.archived {
		c.archives++
	}
	if o.writtenFirewall {
		c.firewall++
	}
}

// forget drops the counters of agents that aren't in active and whose first event came
// before the given time.
func (c *counter) forget(active map[int]bool, before time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for id, agent := range c.agents {
		number, err := strconv.Atoi(id)
		if agent.since < before.Unix() && (err != nil || !active[number]) {
			delete(c.agents, id)
		}
	}
}

// totals adds up the counters of all workers.
func (s *Service) totals() counts {
	var sum counts
	for _, w := range s.workers {
		w.counter.mu.Lock()
		sum.add(&w.counter.total)
		w.counter.mu.Unlock()
	}
	return sum
}

// agent returns the counters of an agent.
func (s *Service) agent(id string) (agentCounts, bool) {
	w := s.workers[engine.WorkerOf(id, len(s.workers))]
	w.counter.mu.Lock()
	defer w.counter.mu.Unlock()
	if agent := w.counter.agents[id]; agent != nil {
		return *agent, true
	}
	return agentCounts{}, false
}
