package inventory

import (
	"context"
	"errors"
	"fmt"
	"time"

	"testudo/internal/agents/agenttable"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
)

// Sync stores or deletes one record of an agent's inventory
// (docs/protocol/agentdb-socket.md#the-actor-agent). It returns ErrSync, ErrOpen,
// ErrClosed or the context's error.
func (s *Store) Sync(ctx context.Context, id agent.ID, kind, operation string, record []byte) error {
	var reply string
	err := s.withDB(ctx, id, func(ctx context.Context, db *sqlitedb.DB) error {
		return db.Write(ctx, func(c *sqlitedb.Conn) (err error) {
			reply, err = agenttable.Run(c, "dbsync "+kind+" "+operation+" "+string(record), time.Now())
			return err
		})
	})
	switch {
	case err == nil && reply == "ok ":
		return nil
	case err == nil:
		err = ErrSync
	case ctx.Err() != nil:
		err = context.Cause(ctx)
	case !errors.Is(err, ErrOpen) && !errors.Is(err, ErrClosed):
		err = fmt.Errorf("%w: %w", ErrSync, err)
	}
	return fmt.Errorf("agent %s: %s %s: %w", id, operation, kind, err)
}
