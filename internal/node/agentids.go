package node

import (
	"context"
	"log/slog"

	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/agents/enrol/registrar"
	"testudo/internal/cluster/exchange/usedids"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/agent"
)

// workerUsedIDs tells the master which ids this worker has seen.
func (s *roleRunner) workerUsedIDs(context.Context, *role) (rolePart, error) {
	w := &usedids.Worker{
		Keys: s.keys, Log: s.taskLog("Enrolment"),
		Load: func() int { return keystore.RecordedHighest(s.home) },
		Save: func(ctx context.Context, highest int) error { return keystore.RecordHighest(ctx, s.home, highest) },
	}
	return rolePart{exchanges: []member.Exchange{w}, tasks: []task{{"highest agent id", w.Run}}}, nil
}

// forget deletes a removed agent's moves and tasks, so that the next holder of its id doesn't get them.
func (db *database) forget(ctx context.Context, id agent.ID) error {
	if db.moves != nil {
		db.moves.keeper.Forget(id)
	}
	if !db.tasks.DB().Exists() {
		return nil
	}
	return db.tasks.DB().DeleteOf(ctx, int32(id))
}

// forgettingRows calls database.forget for the agents that enrolment removes.
type forgettingRows struct {
	registrar.Agents
	db  *database
	log *slog.Logger
}

// Delete implements registrar.Agents.
func (r forgettingRows) Delete(ctx context.Context, id agent.ID, name string) error {
	if err := r.Agents.Delete(ctx, id, name); err != nil {
		return err
	}
	if err := r.db.forget(ctx, id); err != nil {
		r.log.Warn("Can't delete the tasks of a removed agent; they stay until they expire.",
			slog.String("agent", id.String()), slog.Any("error", err))
	}
	return nil
}
