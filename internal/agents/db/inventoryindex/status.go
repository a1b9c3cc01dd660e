package inventoryindex

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/opensearch"
	"testudo/internal/platform/status"
)

// masterPatience is the number of rounds for which a worker may fail to ask the master
// before it reports that. It outlasts a start or an election.
const masterPatience = 30

// condFailing means that the inventory in the indexer can't be updated; the node retries
// (docs/reference/databases.md#inventory-in-the-indexer).
var condFailing = status.Declaration{
	Name:     "inventory-index-failing",
	Severity: status.Warning,
	Title:    "The inventory in the indexer isn't updated",
	Shared:   true,
}

// condRefused means that the indexer lacks rows of the inventory, because it refuses them.
var condRefused = status.Declaration{
	Name:     "inventory-index-refused",
	Severity: status.Warning,
	Title:    "The indexer refuses part of the inventory",
	Shared:   true,
}

// condUnknown means that the indexer has the inventory of many agents that the master has never
// had.
var condUnknown = status.Declaration{
	Name:     "inventory-index-unknown-agents",
	Severity: status.Warning,
	Title:    "The indexer has the inventory of unknown agents",
}

// Status is the state of a Mirror, as /status shows it. The counts of documents start with
// the node.
type Status struct {
	AgentsWaiting int               `json:"agents_waiting"`
	AgentsHeld    int               `json:"agents_awaiting_sync"`
	AgentsRefused int               `json:"agents_incomplete"`
	Written       uint64            `json:"written"`
	Deleted       uint64            `json:"deleted"`
	Refused       uint64            `json:"refused"`
	LeftOut       map[string]uint64 `json:"left_out,omitempty"` // values, by field
	LastRefusal   string            `json:"last_refusal,omitempty"`
	Error         string            `json:"error,omitempty"`
}

// Status returns the current state, or nil while no index is turned on.
func (m *Mirror) Status() *Status {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.isIdle {
		return nil
	}
	s := m.status
	s.LeftOut = maps.Clone(s.LeftOut)
	return &s
}

// Measure implements status.Measurer.
func (s *Status) Measure(m status.Samples) {
	m.Gauge("inventory_index_agents_waiting", "Agents whose inventory is still to be compared with the indexer's.", float64(s.AgentsWaiting))
	m.Counter("inventory_index_written_total", "Documents of the inventory that were written to the indexer.", float64(s.Written))
	m.Counter("inventory_index_deleted_total", "Documents of the inventory that were deleted from the indexer.", float64(s.Deleted))
	m.Counter("inventory_index_refused_total", "Rows of the inventory that couldn't be indexed.", float64(s.Refused))
	m.Counters("inventory_index_left_out_total", "Values that were left out of a document because they don't fit the index's mapping.", "field", s.LeftOut)
}

func (m *Mirror) update(change func(*Status)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change(&m.status)
}

// count records a document that was written or deleted.
func (m *Mirror) count(e *entry, t *target, d document) {
	m.update(func(s *Status) {
		if d.source == nil {
			s.Deleted++
			return
		}
		s.Written++
		for _, path := range d.leftOut {
			s.LeftOut[path]++
		}
	})
	if len(d.leftOut) > 0 {
		m.leavingOut.Fail(m.Log, slog.LevelInfo, "Indexed a row of the inventory without the values that don't fit the index's mapping.",
			slog.String("agent", e.id.String()), slog.String("index", t.name), slog.Any("fields", d.leftOut))
	}
}

// refuse records rows that can't be indexed.
func (m *Mirror) refuse(e *entry, t *target, rows int, why error) {
	text := fmt.Sprintf("agent %v in %s: %v", e.id, t.name, why)
	m.update(func(s *Status) { s.Refused, s.LastRefusal = s.Refused+uint64(rows), text })
	m.refusing.Fail(m.Log, slog.LevelWarn, "A row of the inventory can't be indexed; only the API shows it.", slog.String("why", text))
}

// report updates Status and the health conditions after a round.
func (m *Mirror) report() {
	var problem, remedy string
	if m.masterFailures >= masterPatience {
		problem, remedy = "ask the master which agents are this node's: "+m.masterErr.Error(), "Check this worker's connection to the master."
	}
	const rebuild = "the nodes create and fill a deleted index again."
	for i := range m.targets {
		if t := &m.targets[i]; t.err != nil && problem == "" {
			problem = t.name + ": " + t.err.Error()
			remedy = opensearch.Remedy(t.err)
			switch {
			case errors.Is(t.err, errMapping):
				remedy = "Delete the index; " + rebuild
			case t.uuid == "" && i == findingsAt:
				remedy += " To do without this index, set vulnerabilities.index to false in " + layout.Settings + "."
			case t.uuid == "": // an enabled <indexer> turns the inventory on unasked
				remedy += " To do without these indices, set indexer.inventory to false in " + layout.Settings + "."
			}
		}
	}
	m.update(func(s *Status) { s.AgentsWaiting, s.Error = len(m.waiting), problem })
	if problem == "" {
		m.failing.Recovered(m.Log, "Updating the inventory in the indexer works again.")
	} else {
		m.failing.Fail(m.Log, slog.LevelWarn, "Can't update the inventory in the indexer; retrying.", slog.String("error", problem), slog.String("remedy", remedy))
	}
	set := func(condition status.Declaration, holds bool, detail, remedy string) {
		if holds {
			m.Health.Raise(condition, detail, remedy)
		} else {
			m.Health.Clear(condition)
		}
	}
	s := m.Status()
	set(condFailing, problem != "", "The inventory in the indexer isn't updated: "+problem, remedy)
	set(condRefused, s.AgentsRefused > 0, fmt.Sprintf("The indexer lacks rows of the inventory of %d agents; last: %s", s.AgentsRefused, s.LastRefusal),
		"If the index has a wrong mapping, delete it; "+rebuild)
	const unknownAgents = "The indexer has the inventory of %d agents that this master has never had; " +
		"it is kept, because it may be another cluster's."
	set(condUnknown, m.master && m.unknown > 0, fmt.Sprintf(unknownAgents, m.unknown),
		"Restore client.keys if it was lost, and give each cluster its own name. Otherwise delete the indices wazuh-states-*; "+rebuild)
}
