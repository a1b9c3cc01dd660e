package wdb

import (
	"context"
	"errors"

	"testudo/internal/agents/db/inventory"
	"testudo/internal/platform/sqlitedb"
)

// handleMitre answers "mitre VERB ..." (docs/internals/agentdb.md#other-actors).
// If the database file is missing, the reply says so even if VERB is invalid.
func (s *Server) handleMitre(ctx context.Context, rest string) reply {
	if s.o.Mitre == nil || s.o.Mitre() == "" {
		return fail("Couldn't open DB mitre")
	}
	return s.actors["mitre"].answer(ctx, 0, rest)
}

func (s *Server) mitreSQL(ctx context.Context, statement string) reply {
	const text = "Cannot execute Mitre database query; "
	release, err := s.queries.acquire(ctx)
	if err != nil {
		return fail(text + err.Error())
	}
	defer release()
	rows, err := inventory.Lookup(ctx, s.o.Mitre(), statement)
	switch {
	case errors.Is(err, inventory.ErrOpen):
		s.o.Log.Warn("Can't open the MITRE database.", "err", err)
		return fail("Couldn't open DB mitre")
	case errors.Is(err, inventory.ErrWriteRefused):
		return fail(text + "the data is only read")
	case err != nil:
		return fail(text + sqlitedb.Text(err))
	}
	return okText(string(rows))
}
