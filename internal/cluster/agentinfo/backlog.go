package agentinfo

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
	"testudo/internal/platform/logging"
)

const (
	maxBacklog    = 64 << 20        // bytes
	stateOverhead = 256             // bytes that a heldState costs beside its texts
	retryPause    = 2 * time.Second // between two attempts to store the backlog
	storeBatch    = 1000            // agents that are looked up at once
	listBytes     = 60_000          // a request to an external wazuh-db holds 64 KiB

	// unknownTime is how long a state waits for its agent's row. After that the agent
	// is taken to be removed.
	unknownTime = 3 * time.Minute
	// failureTime is how long a state waits for a database that fails.
	failureTime = time.Hour
)

// backlog stores the states that workers report only once. It keeps those that the
// database can't take yet, because it fails or doesn't have the agent, and retries them.
type backlog struct {
	sink     Sink
	maxBytes int
	full     logging.Recurring

	mu    sync.Mutex // held while the backlog is stored, so that newer states can't overtake it
	held  map[agent.ID]*heldState
	bytes int
	tried time.Time
}

// heldState is an agent's newest complete row, and the newest update after it.
type heldState struct {
	row    *agentreport.Row
	update *agentreport.Update
	since  time.Time
}

func (h *heldState) size() int {
	n := stateOverhead
	if h.row != nil {
		n += len(h.row.JSON)
	}
	if h.update != nil {
		n += len(h.update.Version)
	}
	return n
}

// store writes rows and then updates, and keeps those that it couldn't write. It returns
// the database's first error.
func (b *backlog) store(ctx context.Context, log *slog.Logger, rows []agentreport.Row, updates []agentreport.Update) error {
	states := make([]heldState, 0, len(rows)+len(updates))
	for i := range rows {
		states = append(states, heldState{row: &rows[i]})
	}
	for i := range updates {
		states = append(states, heldState{update: &updates[i]})
	}
	var first error
	for batch := range slices.Chunk(states, storeBatch) {
		batch = b.hold(log, batch, func(id agent.ID) bool { return b.held[id] != nil })
		keep, err := b.write(ctx, batch)
		first = cmp.Or(first, err)
		b.hold(log, batch, func(id agent.ID) bool { return keep[id] != 0 })
	}
	return first
}

func (h *heldState) id() agent.ID {
	if h.row != nil {
		return h.row.ID
	}
	return h.update.ID
}

// write stores the states of known agents. It returns the agents whose states remain,
// each with the time for which they should be kept, and the database's first error.
func (b *backlog) write(ctx context.Context, states []heldState) (keep map[agent.ID]time.Duration, first error) {
	keep = make(map[agent.ID]time.Duration)
	check := func(err error, ids []agent.ID) {
		if err != nil {
			first = cmp.Or(first, err)
			for _, id := range ids {
				keep[id] = failureTime
			}
		}
	}
	ids := make([]agent.ID, len(states))
	for i := range states {
		ids[i] = states[i].id()
	}
	missing, err := b.sink.Missing(ctx, ids)
	check(err, ids)
	for _, id := range missing {
		keep[id] = unknownTime
	}
	var rows []agentreport.Row
	var updates []agentreport.Update
	ids = ids[:0]
	for _, h := range states {
		if h.row != nil && keep[h.id()] == 0 {
			rows = append(rows, *h.row)
		}
		if h.update != nil && keep[h.id()] == 0 {
			updates, ids = append(updates, *h.update), append(ids, h.update.ID)
		}
	}
	for len(rows) > 0 {
		n := fitRows(rows)
		check(b.sink.SetSyncInfo(ctx, agentreport.Join(rows[:n])), agentreport.IDs(rows[:n]))
		rows = rows[n:]
	}
	if len(updates) > 0 {
		check(b.sink.SetUpdates(ctx, updates), ids)
	}
	return keep, first
}

// fitRows returns how many rows fit into one list, but at least one.
func fitRows(rows []agentreport.Row) (n int) {
	for size := 0; n < len(rows); n++ {
		if size += len(rows[n].JSON) + 1; size > listBytes && n > 0 {
			break
		}
	}
	return n
}

// hold adds the states for which waits is true to the backlog, and returns the others.
// waits runs with b.mu held.
func (b *backlog) hold(log *slog.Logger, states []heldState, waits func(agent.ID) bool) []heldState {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.DeleteFunc(states, func(h heldState) bool {
		id := h.id()
		if !waits(id) {
			return false
		}
		next, before := &heldState{since: time.Now()}, 0
		if old := b.held[id]; old != nil {
			next.row, before = old.row, old.size()
		}
		if h.row != nil { // copies, so that the rest of the upload can be freed
			next.row = new(*h.row)
		} else {
			next.update = new(*h.update)
		}
		if b.bytes-before+next.size() > b.maxBytes {
			b.full.Fail(log, slog.LevelWarn, "Too many agents' states wait for the database; the others are lost until their agents restart.")
			return true
		}
		b.held[id], b.bytes = next, b.bytes-before+next.size()
		return true
	})
}

// retry stores the backlog, unless that was tried a moment ago for another worker.
func (b *backlog) retry(ctx context.Context, log *slog.Logger) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.held) == 0 || time.Since(b.tried) < retryPause/2 {
		return
	}
	for ids := range slices.Chunk(slices.Sorted(maps.Keys(b.held)), storeBatch) {
		states := make([]heldState, len(ids))
		for i, id := range ids {
			states[i] = *b.held[id]
		}
		keep, _ := b.write(ctx, states) // the error was logged when the states arrived
		for _, h := range states {
			if time.Since(h.since) >= keep[h.id()] {
				b.bytes -= h.size()
				delete(b.held, h.id())
			}
		}
	}
	b.tried = time.Now()
	if len(b.held) == 0 {
		b.full.Recovered(log, "No agent's state waits for the database.")
	}
}
