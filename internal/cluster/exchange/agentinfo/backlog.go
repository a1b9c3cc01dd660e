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
	stateOverhead = 256             // memory of a heldState in bytes, apart from its strings
	retryPause    = 2 * time.Second // delay between attempts to store the backlog
	storeBatch    = 1000            // agents that are looked up at once
	listBytes     = 60_000          // maximum size of one list; an external wazuh-db accepts 64 KiB per request
	maxRefusals   = 8               // after this many failed rows of one list, assume that the database is down

	// unknownTime is how long a complete row is kept for an agent that isn't in the
	// database yet. After that the agent is assumed to be removed.
	unknownTime = 3 * time.Minute
	// failureTime is how long a state is kept for retries while the database fails.
	failureTime = time.Hour
)

// backlog writes agent states that a worker won't send again (Wazuh 4.13 and later). If the
// database fails or doesn't have the agent yet, it keeps the state in memory and retries.
type backlog struct {
	sink     Sink
	maxBytes int
	full     logging.Recurring

	mu    sync.Mutex // held while a batch is stored, so that states can't overtake each other
	held  map[agent.ID]heldState
	bytes int
	tried time.Time
}

// heldState is an agent's state that waits in the backlog: its newest complete row, and the
// newest update after that row.
type heldState struct {
	id        agent.ID
	row       *agentreport.Row
	update    *agentreport.Update
	isApplied bool      // the update is stored, but must be reapplied once the row is
	since     time.Time // when the row arrived, or the update if there is no row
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
	var first error
	now := time.Now()
	for batch := range slices.Chunk(rows, storeBatch) {
		states := make([]heldState, len(batch))
		// Point to a copy of each row, so that a state in the backlog doesn't keep the
		// whole upload in memory.
		for i, row := range batch {
			states[i] = heldState{id: row.ID, row: &row, since: now}
		}
		first = cmp.Or(first, b.storeNew(ctx, log, states))
	}
	for batch := range slices.Chunk(updates, storeBatch) {
		states := make([]heldState, len(batch))
		for i, update := range batch {
			states[i] = heldState{id: update.ID, update: &update, since: now}
		}
		first = cmp.Or(first, b.storeNew(ctx, log, states))
	}
	return first
}

// storeNew writes new states, which replace the same agents' states in the backlog. If the
// new state is only an update, the agent's waiting row is kept.
func (b *backlog) storeNew(ctx context.Context, log *slog.Logger, states []heldState) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	for i, h := range states {
		if old := b.held[h.id]; h.row == nil && old.row != nil {
			states[i].row, states[i].since = old.row, old.since
		}
	}
	return b.storeLocked(ctx, log, states)
}

// retry stores the backlog, unless another worker's task is storing it or has just done so.
func (b *backlog) retry(ctx context.Context, log *slog.Logger) {
	if !b.mu.TryLock() {
		return
	}
	defer b.mu.Unlock()
	if time.Since(b.tried) < retryPause/2 {
		return
	}
	for states := range slices.Chunk(slices.Collect(maps.Values(b.held)), storeBatch) {
		_ = b.storeLocked(ctx, log, states) // the error was logged when the states arrived
	}
	b.tried = time.Now()
	if len(b.held) == 0 {
		b.full.Recovered(log, "No agent's state waits for the database.")
	}
}

// storeLocked writes states to the database. Only states that need a retry stay in the
// backlog.
//
// An update for an unknown agent is dropped, unless a complete row is waiting too. The next
// keep-alive repeats the update anyway, and a kept one might be applied to a new agent that
// reuses a removed agent's id.
func (b *backlog) storeLocked(ctx context.Context, log *slog.Logger, states []heldState) error {
	missing, failed, err := b.write(ctx, states)
	expired := 0
	for _, h := range states {
		if old, ok := b.held[h.id]; ok {
			b.bytes -= old.size()
			delete(b.held, h.id)
		}
		switch age := time.Since(h.since); {
		case failed[h.id] && age >= failureTime:
			expired++
		case !failed[h.id] && (!missing[h.id] || h.row == nil || age >= unknownTime):
		case b.bytes+h.size() > b.maxBytes:
			b.full.Fail(log, slog.LevelWarn, "Too many agents' states wait for the database; the others are lost until their agents restart.")
		default:
			b.held[h.id], b.bytes = h, b.bytes+h.size()
		}
	}
	if expired > 0 {
		log.Warn("The database has refused agents' states for an hour; they are lost until their agents restart.", "agents", expired)
	}
	return err
}

// write stores the states of known agents. It returns the unknown agents, the agents whose
// states weren't stored, and the database's first error.
func (b *backlog) write(ctx context.Context, states []heldState) (missing, failed map[agent.ID]bool, err error) {
	ids := make([]agent.ID, len(states))
	for i := range states {
		ids[i] = states[i].id
	}
	unknown, err := b.sink.Missing(ctx, ids)
	if err != nil {
		return nil, setOf(ids), err
	}
	missing = setOf(unknown)
	var rows []agentreport.Row
	for _, h := range states {
		if h.row != nil && !missing[h.id] {
			rows = append(rows, *h.row)
		}
	}
	failed, err = b.writeRows(ctx, rows)
	var updates []agentreport.Update
	var updated []*heldState
	for i, h := range states {
		if h.update != nil && !missing[h.id] && (!h.isApplied || !failed[h.id]) {
			updates, updated = append(updates, *h.update), append(updated, &states[i])
		}
	}
	if len(updates) == 0 {
		return missing, failed, err
	}
	updateErr := b.sink.SetUpdates(ctx, updates)
	for _, h := range updated {
		if h.isApplied = updateErr == nil; !h.isApplied {
			failed[h.id] = true
		}
	}
	return missing, failed, cmp.Or(err, updateErr)
}

// writeRows stores rows, and returns the agents whose rows failed and the first error. It
// retries a failed list row by row, because the database stops at the first bad row.
func (b *backlog) writeRows(ctx context.Context, rows []agentreport.Row) (failed map[agent.ID]bool, first error) {
	failed = make(map[agent.ID]bool)
	for len(rows) > 0 {
		list := rows[:fitRows(rows)]
		rows = rows[len(list):]
		if b.sink.SetSyncInfo(ctx, agentreport.Join(list)) == nil {
			continue
		}
		refusals := 0
		for i, row := range list {
			if refusals == maxRefusals {
				failed[row.ID] = true
			} else if err := b.sink.SetSyncInfo(ctx, agentreport.Join(list[i:i+1])); err != nil {
				failed[row.ID], first = true, cmp.Or(first, err)
				refusals++
			}
		}
	}
	return failed, first
}

// fitRows returns how many of the leading rows fit into listBytes. The first row counts
// even if it is too large.
func fitRows(rows []agentreport.Row) (n int) {
	for size := 0; n < len(rows); n++ {
		if size += len(rows[n].JSON) + 1; size > listBytes && n > 0 {
			break
		}
	}
	return n
}

func setOf(ids []agent.ID) map[agent.ID]bool {
	set := make(map[agent.ID]bool, len(ids))
	for _, id := range ids {
		set[id] = true
	}
	return set
}
