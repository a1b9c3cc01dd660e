package inventoryindex

import (
	"context"
	"time"

	"testudo/internal/installation/agent"
)

const (
	purgeEvery = time.Hour
	purgeRetry = 2 * maxBackoff // leaves time for writes between failed attempts
	manyAgents = 10
)

// purge queues the deletion of a removed agent's documents.
func (m *Mirror) purge(e *entry) {
	*e = entry{id: e.id, removed: true}
	m.enqueue(e, allKinds)
}

// findRemoved looks for the documents of agents whose removal this node hasn't seen. Workers
// look too, because a Wazuh master may not.
//
// If most agents in the indices have ids that were never given out here, the indices belong
// to another cluster of the same name, or this one has lost its data. Those agents are kept.
func (m *Mirror) findRemoved(ctx context.Context, now time.Time, ready kindSet) {
	if ready == 0 || now.Before(m.purgeAt) {
		return
	}
	orphans, complete := m.orphans(ctx, ready)
	own, strangers, highest := 0, 0, agent.ID(m.HighestRemoved())
	for id, e := range m.entries {
		if !e.removed {
			own, highest = own+1, max(highest, id)
		}
	}
	for id := range orphans {
		if id > highest {
			strangers++
		}
	}
	m.unknown = 0
	for id := range orphans {
		if id > highest && strangers > max(manyAgents, own) {
			m.unknown++
		} else {
			m.purge(m.entry(id))
		}
	}
	m.purgeAt = now.Add(purgeEvery)
	if !complete || m.unknown > 0 {
		m.purgeAt = now.Add(purgeRetry)
	}
}

// orphans returns the agents that have documents, but no row. complete is
// false if an index couldn't be searched.
func (m *Mirror) orphans(ctx context.Context, ready kindSet) (found map[agent.ID]bool, complete bool) {
	found = map[agent.ID]bool{}
	complete = ready == m.active
	for i := range m.targets {
		if !ready.has(i) {
			continue
		}
		var ids []string
		t := &m.targets[i]
		err := t.refreshed()
		if err == nil {
			ids, err = t.agents(ctx)
		}
		complete = m.failureOf(t, err) == nil && complete
		for _, text := range ids {
			if id, err := agent.ParseID(text); err == nil && m.entries[id] == nil {
				found[id] = true
			}
		}
	}
	return found, complete
}
