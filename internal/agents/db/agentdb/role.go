package agentdb

import (
	"context"
	"fmt"

	"testudo/internal/installation/ledger"
)

// term is the store's latest term as an elected master.
type term struct {
	lease ledger.Lease // nil once the term is over
}

// Lead switches the store to the master role. lease is nil for a master that isn't elected.
// Run must be running, unless lease is nil and the store already has that role.
//
// With a lease, Lead makes the groups and memberships match the ledger, or imports them if
// the ledger has none yet. From then on, every change of groups is committed to the ledger
// first. Call Lead after the directories in etc/shared and the agents' rows are up to date.
func (s *Store) Lead(ctx context.Context, lease ledger.Lease) error {
	if lease == nil && s.master.Load() && s.term.Load() == nil {
		return nil
	}
	return s.runExclusive(ctx, func(uncancelled context.Context) error {
		s.master.Store(true)
		s.roster.forgetWaiting()
		if err := s.db.Load().Write(uncancelled, s.prepareProvisional); err != nil {
			return err
		}
		if lease == nil {
			s.term.Store(nil)
			return nil
		}
		s.term.Store(&term{})
		if err := s.adopt(ctx, lease); err != nil {
			return fmt.Errorf("adopt the replicated groups: %w", err)
		}
		s.term.Store(&term{lease})
		s.adoptedSignal.notify()
		return nil
	})
}

// MembersObserver returns the observer for the ledger's table of memberships. Once it is
// registered, Lead reads only the memberships that may differ from the ledger's.
func (s *Store) MembersObserver() ledger.Observer { return &s.ledgerMembers }

// Follow switches the store to the worker role. It doesn't wait for the writer. If the
// store was an elected master, SetGroups fails with ledger.ErrDeposed until the next Lead.
// Otherwise a late request could succeed without being committed to the ledger.
func (s *Store) Follow() {
	s.master.Store(false)
	if s.term.Load() != nil {
		s.term.Store(&term{})
	}
}

// lease returns the lease of the current term, or nil. over is true if the last term has
// ended and Lead hasn't been called since.
func (s *Store) lease() (lease ledger.Lease, over bool) {
	if t := s.term.Load(); t != nil {
		return t.lease, t.lease == nil
	}
	return nil, false
}
