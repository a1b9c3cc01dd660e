package reconcile

import (
	"context"
	"log/slog"

	"testudo/internal/installation/agent"
)

// AddIfKeyed inserts the agent's row at once if the agent has a key in client.keys. An
// agent can connect as soon as it has a key, which may be before the next comparison. It
// doesn't wait for a comparison that is running. A failure is logged.
func (r *Reconciler) AddIfKeyed(ctx context.Context, id agent.ID) {
	diff := r.compare(r.cfg.Keys.Refresh().Text, []agent.ID{id})
	if _, err := r.insert(ctx, diff, true, nil); err != nil && ctx.Err() == nil {
		r.newcomers.Fail(r.log, slog.LevelError, "Can't add a new agent to the database; its data is dropped until that succeeds.", slog.Any("error", err))
	}
}
