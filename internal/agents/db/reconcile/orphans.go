package reconcile

import (
	"context"
	"fmt"
	"log/slog"

	"testudo/internal/installation/agent"
)

// Databases gives access to the per-agent databases. An orphan is the database of an agent
// that has no row in the agent table. An orphan is left behind if a node is killed while it
// removes an agent.
type Databases interface {
	// Orphans returns the ids of all orphans.
	Orphans() []agent.ID
	// RemoveOrphan deletes a database if it is still an orphan, and reports whether it did.
	RemoveOrphan(ctx context.Context, id agent.ID) (removed bool, err error)
}

// findOrphans returns the candidates for removeOrphans. Call it before comparing
// client.keys with the database, so that the comparison is more recent than this list.
func (r *Reconciler) findOrphans() []agent.ID {
	if r.cfg.Databases == nil || r.cfg.KeysArrived != nil && !r.cfg.KeysArrived() {
		return nil
	}
	return r.cfg.Databases.Orphans()
}

// removeOrphans deletes the orphans if the last comparison found client.keys undamaged and
// in agreement with the database. It keeps them if there are suspiciously many (see
// holdTime). Agreement alone isn't enough, because a lost global.db is rebuilt from
// client.keys, however incomplete that file is.
func (r *Reconciler) removeOrphans(ctx context.Context, orphans []agent.ID) error {
	if !r.flawless {
		return nil
	}
	if holdTime(intact, r.cfg.IsMaster(), len(orphans), len(orphans)+r.rows()) > 0 {
		r.holdingOrphans.Fail(r.log, slog.LevelWarn, "Keeping the databases of many agents that aren't in client.keys; "+
			"restore client.keys, or delete their files queue/db/NNN.db.", slog.Int("count", len(orphans)), slog.String("first", orphans[0].String()))
		return nil
	}
	count := 0
	for _, id := range orphans {
		removed, err := r.cfg.Databases.RemoveOrphan(ctx, id)
		if err != nil {
			return fmt.Errorf("delete the database of agent %v: %w", id, err)
		}
		if removed {
			count++
		}
	}
	if count > 0 {
		r.log.Info("Deleted the databases of agents that don't exist.", slog.Int("count", count))
	}
	return nil
}
