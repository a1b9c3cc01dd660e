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

// purge has the documents of a removed agent deleted. That happens twice, because a worker
// may be writing some of them right now.
func (m *Mirror) purge(e *entry) {
	if e.purges == 0 {
		*e = entry{id: e.id, purges: 2}
		m.enqueue(e, allKinds)
	}
}

// findRemoved looks for the documents of agents whose removal this master hasn't seen.
//
// The master may also have lost its keys, or another cluster may have the same name. So it
// keeps an agent that still has a database, or whose id it has never given out. It keeps
// several agents while it has none itself, and most of the fleet for an hour.
func (m *Mirror) findRemoved(ctx context.Context, now time.Time, ready kindSet) {
	if !m.master || ready == 0 || now.Before(m.purgeAt) {
		return
	}
	orphans, complete := m.orphans(ctx, ready)
	existing, highest := len(m.entries)-1, max(int(m.highest), m.HighestRemoved())
	suspicious := existing == 0 && len(orphans) > 1 || len(orphans) > max(manyAgents, existing) && now.Sub(m.masterSince) < time.Hour
	m.unknown = 0
	for id := range orphans {
		if suspicious || int(id) > highest || m.Databases.Exists(id) {
			m.unknown++
		} else {
			m.purge(m.entry(id))
		}
	}
	if m.purgeAt = now.Add(purgeEvery); !complete || m.unknown > 0 {
		m.purgeAt = now.Add(purgeRetry)
	}
}

// orphans returns the agents that have documents, but neither a row nor a key. complete is
// false if an index couldn't be searched.
func (m *Mirror) orphans(ctx context.Context, ready kindSet) (found map[agent.ID]bool, complete bool) {
	found, complete = map[agent.ID]bool{}, ready == allKinds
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
			if id, err := agent.ParseID(text); err == nil && m.entries[id] == nil && !m.Databases.Admit(ctx, id) {
				found[id] = true
			}
		}
	}
	return found, complete
}
