package inventoryindex

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
	"testudo/internal/platform/lazyregexp"
)

const (
	// A round takes at most this many agents with a change, and this many others. So
	// comparing the whole fleet doesn't delay changes.
	changedPerRound, othersPerRound = 100, 50

	recheckEvery = 24 * time.Hour
	// quietTime is the silence after which a synchronisation counts as over, although the
	// checksums don't match.
	quietTime = 30 * time.Second
	// moveTime is how long it may take until all nodes know that an agent has moved.
	moveTime = time.Minute
)

// fleet is the Mirror's state of all agents.
type fleet struct {
	entries map[agent.ID]*entry
	waiting map[agent.ID]*entry // the entries with pending tables
	master  bool                // at the last survey
	active  kindSet             // the kinds that are turned on

	surveys                      uint32
	unknown                      int       // agents whose documents are kept although this node doesn't have them
	surveyAt, recheckAt, purgeAt time.Time // when survey, recheckAll and findRemoved are due
}

// entry is the state of one agent.
type entry struct {
	id agent.ID
	identity
	surveyed uint32 // fleet.surveys when the agent last had a row
	removed  bool   // its documents are to be deleted
	urgent   bool   // a pending table has a change
	heard    bool   // the agent has sent inventory since the start

	pending kindSet // tables to compare
	synced  kindSet // tables that the agent has synchronised since their last comparison
	held    kindSet // tables that wait for a synchronisation
	refused kindSet // tables with rows that aren't in the index

	syncedAt, notBefore time.Time
	digests             [len(kinds)]uint64 // digests of the tables that the index is known to match; 0 for none
}

// identity holds the values whose change makes all tables of an agent due.
type identity struct {
	name, version, ip, node string
	connected               bool
}

func (f *fleet) entry(id agent.ID) *entry {
	if f.entries[id] == nil {
		f.entries[id] = &entry{id: id}
	}
	return f.entries[id]
}

func (f *fleet) enqueue(e *entry, set kindSet) {
	e.pending |= set & f.active
	if e.pending != 0 {
		f.waiting[e.id] = e
	}
}

// recheck queues tables for a comparison with the index, even if they haven't changed.
func (m *Mirror) recheck(e *entry, set kindSet) {
	for i := range kinds {
		if set.has(i) {
			e.digests[i] = 0
		}
	}
	if e.node == m.Node || e.removed {
		m.enqueue(e, set)
	}
}

func (m *Mirror) recheckAll(set kindSet) {
	if set != 0 {
		for _, e := range m.entries {
			m.recheck(e, set)
		}
	}
}

func (m *Mirror) takeMarks(now time.Time) {
	m.mu.Lock()
	marks := m.marks
	m.marks = map[agent.ID]mark{}
	m.mu.Unlock()
	for id, marked := range marks {
		if !marked.isFromAgent && m.entries[id] == nil { // the agent is removed, or the next survey adds it
			continue
		}
		e := m.entry(id)
		if marked.isFromAgent {
			e.urgent, e.heard = true, true
		}
		if marked.synced != 0 {
			e.synced |= marked.synced
			e.syncedAt = now
		}
		m.enqueue(e, marked.changed)
	}
}

// survey finds the agents that have arrived, changed or been removed. It uses at most half
// a percent of the time.
func (m *Mirror) survey(ctx context.Context, now time.Time) {
	master := m.IsMaster()
	if now.Before(m.surveyAt) && master == m.master {
		return
	}
	began := time.Now()
	m.surveys++
	err := m.Agents(ctx, func(a agentdb.Agent) {
		e := m.entry(a.ID)
		was, returned := e.identity, e.removed
		e.identity = identity{a.Name, a.Version, a.IP, a.Node, a.Status == agent.Active || a.Status == agent.Pending}
		e.surveyed, e.removed = m.surveys, false
		if a.ID == agent.Manager && !master { // every node has an agent 000
			e.node = ""
		}
		// Recheck an agent that reconnects, because it may have been at another node. A
		// disconnection needs no check.
		was.connected = was.connected && e.connected
		if was != e.identity || returned {
			m.recheck(e, allKinds)
		}
	})
	if err != nil {
		return // ctx has ended
	}
	if master != m.master {
		m.master, m.purgeAt, m.unknown = master, now, 0
	}
	if !now.Before(m.recheckAt) {
		m.recheckAt = now.Add(recheckEvery)
		m.recheckAll(allKinds)
	}
	m.review(now)
	m.surveyAt = now.Add(min(200*time.Since(began), 10*time.Second))
}

// review handles the entries without a row and the synchronisations that have gone quiet,
// and counts the agents for Status.
func (m *Mirror) review(now time.Time) {
	held, refused := 0, 0
	for id, e := range m.entries {
		switch {
		case e.removed:
		case e.surveyed != m.surveys && (m.master || e.node == m.Node):
			m.purge(e)
		case e.surveyed != m.surveys:
			delete(m.entries, id)
			delete(m.waiting, id)
		case e.node == m.Node:
			if now.Sub(e.syncedAt) >= quietTime {
				m.enqueue(e, e.held&e.synced)
			}
			held, refused = held+int(min(e.held, 1)), refused+int(min(e.refused, 1))
		}
	}
	m.update(func(s *Status) { s.AgentsHeld, s.AgentsRefused = held, refused })
}

// choose returns the agents of this round, and first the agents with a change. The map's random
// order keeps it fair. Agents that wait only with findings have their own quota, so that they don't
// hold up the inventory.
func (m *Mirror) choose(now time.Time, ready kindSet) []*entry {
	type quota struct{ changed, others []*entry }
	var tables, findings quota
	for _, e := range m.waiting {
		q := &tables
		if e.pending&ready == findingsBit {
			q = &findings
		}
		switch {
		case e.pending&ready == 0 || now.Before(e.notBefore):
		case e.urgent && len(q.changed) < changedPerRound:
			q.changed = append(q.changed, e)
		case !e.urgent && len(q.others) < othersPerRound:
			q.others = append(q.others, e)
		}
	}
	return slices.Concat(tables.changed, findings.changed, tables.others, findings.others)
}

// release takes the finished agents of a round off the waiting list.
func (m *Mirror) release(chosen []*entry) {
	for _, e := range chosen {
		if e.pending != 0 {
			continue
		}
		delete(m.waiting, e.id)
		e.urgent = false
		if e.removed {
			delete(m.entries, e.id)
		}
	}
}

// keepOwn returns the agents whose documents this node may change. A worker asks the master,
// because its own database doesn't show that an agent has moved on, and may lack a new one.
func (m *Mirror) keepOwn(ctx context.Context, now time.Time, chosen []*entry) []*entry {
	var nodes map[agent.ID]string
	if !m.master && len(chosen) > 0 {
		if nodes, m.masterErr = m.askNodes(ctx, chosen); m.masterErr != nil {
			m.masterFailures++
			return nil
		}
	}
	m.masterFailures = 0
	return slices.DeleteFunc(slices.Clone(chosen), func(e *entry) bool {
		node, exists := nodes[e.id]
		switch {
		case e.removed:
			if !exists && m.master == m.IsMaster() && !m.Databases.Admit(ctx, e.id) { // Admit also looks into client.keys
				return false
			}
			e.pending = 0
		case e.node == m.Node && (m.master || exists && (node == m.Node || node == "" || node == "unknown")):
			return false
		case e.node == m.Node && e.connected: // the master may not know yet
			e.notBefore = now.Add(min(max(now.Sub(e.syncedAt), roundPause), 10*time.Second))
		default:
			e.pending, e.held, e.refused = 0, 0, 0
		}
		e.digests = [len(kinds)]uint64{}
		if now.Sub(e.syncedAt) > moveTime {
			e.synced = 0
		}
		return true
	})
}

const nodesQuery = "global sql select id, node_name from agent where "

var wholeNodesQuery = lazyregexp.New(`^` + nodesQuery + `id IN \([0-9,]*\)$`)

// Screen lets a restricted worker ask the master's database only for the nodes of agents. It
// returns nil for any other message.
func Screen(_ string, message []byte) []byte { return wholeNodesQuery.Find(message) }

// askNodes returns the node of each agent that the master knows.
func (m *Mirror) askNodes(ctx context.Context, list []*entry) (map[agent.ID]string, error) {
	ids := make([]agent.ID, len(list))
	for i, e := range list {
		ids[i] = e.id
	}
	reply, err := m.AskMaster(ctx, nodesQuery+agentreport.IDCondition(ids))
	if err != nil {
		return nil, err
	}
	var rows []struct {
		ID   int32
		Node string `json:"node_name"`
	}
	if text, ok := bytes.CutPrefix(reply, []byte("ok ")); !ok || json.Unmarshal(text, &rows) != nil {
		return nil, fmt.Errorf("its database answers %.200q", reply)
	}
	nodes := map[agent.ID]string{}
	for _, row := range rows {
		nodes[agent.ID(row.ID)] = row.Node
	}
	return nodes, nil
}
