package reconcile

import (
	"context"
	"io/fs"
	"log/slog"
	"maps"
	"slices"
	"sync"

	"testudo/internal/files/filetree"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/logging"
)

// newcomers is the state of AddIfKeyed. It has its own lock, so that the callers don't
// wait for a comparison that deletes many agents.
type newcomers struct {
	mu      sync.Mutex
	file    fs.FileInfo // metadata of client.keys when it was last read
	keyed   []agent.ID  // the agents in that file, sorted, without those that couldn't be inserted
	failing logging.Recurring
}

// AddIfKeyed inserts the agent's row at once if the agent has a key in client.keys. An
// agent can connect as soon as it has a key, which may be seconds before the next
// comparison. hasRow reports whether an agent has a row. A failure is logged.
//
// For an agent without a key, such as a removed one, AddIfKeyed reads the file only if
// it has changed.
func (r *Reconciler) AddIfKeyed(ctx context.Context, id agent.ID, hasRow func(agent.ID) bool) {
	n := &r.newcomers
	n.mu.Lock()
	defer n.mu.Unlock()
	info, err := r.cfg.Home.Stat(layout.Keys)
	if err != nil || hasRow(id) {
		return // don't log err: the periodic comparison reports an unreadable file
	}
	if _, keyed := slices.BinarySearch(n.keyed, id); !keyed && filetree.Unchanged(info, n.file) {
		return
	}
	keyed, err := r.addMissing(ctx)
	if ctx.Err() != nil {
		return
	}
	n.file, n.keyed = info, keyed
	if err != nil {
		n.failing.Fail(r.log, slog.LevelError, "Can't add a new agent to the database; its data is dropped until that succeeds.", slog.Any("error", err))
	}
}

// addMissing inserts all agents that have a key but no row. It returns the sorted ids of
// the agents that now have both. The list is valid even if some inserts failed.
func (r *Reconciler) addMissing(ctx context.Context) (keyed []agent.ID, err error) {
	// Read the rows before the keys. A removal deletes the key first, so in this order a
	// removed agent never appears to have a key without a row, and isn't inserted again.
	known, err := r.readRows(ctx)
	if err != nil {
		return nil, err
	}
	diff, _, err := r.readKeys(known, 0)
	if err != nil {
		return nil, err
	}
	keyed, err = r.insert(ctx, diff, slices.Sorted(maps.Keys(diff.missing)))
	for _, row := range known {
		if row.hasKey {
			keyed = append(keyed, row.id)
		}
	}
	slices.Sort(keyed)
	return keyed, err
}
