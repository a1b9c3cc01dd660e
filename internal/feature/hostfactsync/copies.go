package hostfactsync

import (
	"maps"
	"sync"
	"time"
	"unique"

	"testudo/internal/agents/db/hostfacts"
	"testudo/internal/installation/agent"
)

const (
	// maxNodeBytes limits the memory of the copies from one worker.
	maxNodeBytes = 1 << 30
	// handleBytes is the memory of a list's item, which takes at least one byte of a reply. valueBytes
	// estimates that of a distinct value or a host, without its texts.
	handleBytes = 8
	valueBytes  = 200
	// weighPause is the least time between two measurements of a worker's copies.
	weighPause = 10 * time.Second
)

// copies holds the last known facts of all agents. It is safe for concurrent use.
type copies struct {
	holder func(agent.ID) uint64
	limit  int // maxNodeBytes, except in tests

	mu    sync.Mutex
	facts map[key]copied
	usage map[string]usage // by node
}

type key struct {
	id    agent.ID
	topic hostfacts.Topics
}

type copied struct {
	host    *hostfacts.Host
	asOf    time.Time
	node    string // the sender of host
	holder  uint64
	askedAt time.Time
}

// usage estimates the memory of one worker's copies.
type usage struct {
	bytes     int // at the last measurement, plus an estimate for each later reply
	weighedAt time.Time
}

func newCopies(holder func(agent.ID) uint64) *copies {
	return &copies{holder: holder, limit: maxNodeBytes, facts: map[key]copied{}, usage: map[string]usage{}}
}

func (c *copies) holders(ids []agent.ID) []uint64 {
	holders := make([]uint64, len(ids))
	for i, id := range ids {
		holders[i] = c.holder(id)
	}
	return holders
}

// hostsFrom returns each agent's copy if the node has sent it, and otherwise nil.
func (c *copies) hostsFrom(topic hostfacts.Topics, node string, ids []agent.ID) []*hostfacts.Host {
	c.mu.Lock()
	defer c.mu.Unlock()
	hosts := make([]*hostfacts.Host, len(ids))
	for i, id := range ids {
		if kept := c.facts[key{id, topic}]; kept.node == node {
			hosts[i] = kept.host
		}
	}
	return hosts
}

// merge keeps the facts in a node's entries, and gives the last known facts to the entries that lack
// them for a temporary reason. holders is from before the node was asked.
func (c *copies) merge(topic hostfacts.Topics, node string, ids []agent.ID, holders []uint64, entries []hostfacts.Entry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	for i, id := range ids {
		e := &entries[i]
		k := key{id, topic}
		if e.Host != nil {
			c.facts[k] = copied{host: e.Host, asOf: e.AsOf, node: node, holder: holders[i], askedAt: now}
			continue
		}
		kept, isKept := c.facts[k]
		if !isKept || kept.holder != holders[i] || !isTemporary(e.Gap) {
			delete(c.facts, k)
			continue
		}
		e.Host = kept.host
		e.AsOf = kept.asOf
		kept.askedAt = now
		c.facts[k] = kept
	}
}

func isTemporary(gap hostfacts.Gap) bool {
	return gap == hostfacts.Unread || gap == hostfacts.Unreadable || gap == hostfacts.Stale || gap == hostfacts.NodeAbsent
}

// prune drops the copies of removed agents, and the copies that nobody has asked for in days.
func (c *copies) prune() {
	c.mu.Lock()
	defer c.mu.Unlock()
	oldest := time.Now().Add(-hostfacts.KeepTime)
	maps.DeleteFunc(c.facts, func(k key, kept copied) bool {
		return kept.askedAt.Before(oldest) || kept.holder != c.holder(k.id)
	})
	hasCopies := map[string]bool{}
	for _, kept := range c.facts {
		hasCopies[kept.node] = true
	}
	maps.DeleteFunc(c.usage, func(node string, _ usage) bool { return !hasCopies[node] })
}

// admit reports whether there is room for the new facts in a worker's reply.
func (c *copies) admit(node string, replyBytes int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	u := c.usage[node]
	if u.bytes >= c.limit && time.Since(u.weighedAt) >= weighPause {
		u = usage{bytes: c.weighLocked(node), weighedAt: time.Now()}
	}
	hasRoom := u.bytes < c.limit
	if hasRoom {
		u.bytes += handleBytes * replyBytes
	}
	c.usage[node] = u
	return hasRoom
}

// weighLocked returns the memory of the copies from one node.
func (c *copies) weighLocked(node string) (bytes int) {
	packages := listWeigher(func(p hostfacts.Package) int {
		return len(p.Name) + len(p.Version) + len(p.Architecture) + len(p.Source) + len(p.Format) + len(p.Vendor)
	})
	ports := listWeigher(func(p hostfacts.Port) int { return len(p.Protocol) + len(p.Address) + len(p.Process) })
	checks := listWeigher(func(c hostfacts.Check) int { return len(c.Policy) + len(c.Title) })
	for _, kept := range c.facts {
		if kept.node != node {
			continue
		}
		h := kept.host
		bytes += valueBytes + packages(h.Packages) + ports(h.Ports) + checks(h.Failed) + checks(h.Passed)
		for _, field := range h.System.Fields() {
			bytes += len(*field)
		}
	}
	return bytes
}

// listWeigher returns a function that gives the memory which a list doesn't share with earlier ones.
func listWeigher[T comparable](textBytes func(T) int) func([]unique.Handle[T]) int {
	lists := map[*unique.Handle[T]]bool{}
	values := map[unique.Handle[T]]bool{}
	return func(list []unique.Handle[T]) int {
		if len(list) == 0 || lists[&list[0]] {
			return 0
		}
		lists[&list[0]] = true
		bytes := handleBytes * len(list)
		for _, item := range list {
			if !values[item] {
				values[item] = true
				bytes += valueBytes + textBytes(item.Value())
			}
		}
		return bytes
	}
}
