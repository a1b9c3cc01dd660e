package agentdb

import (
	"context"
	"errors"

	"testudo/internal/installation/ledger"
)

// Lead makes the store a master's. lease is nil for a master that isn't elected. Run
// must be running, unless lease is nil and the store is a master's already.
func (s *Store) Lead(ctx context.Context, lease ledger.Lease) error {
	if lease != nil {
		return errors.ErrUnsupported
	}
	if s.master.Load() {
		return nil
	}
	return s.runExclusive(ctx, func(ctx context.Context) error {
		s.master.Store(true)
		return s.db.Load().Write(ctx, s.loadProvisional)
	})
}

// Follow makes the store a worker's. It doesn't wait for the writer.
func (s *Store) Follow() { s.master.Store(false) }
