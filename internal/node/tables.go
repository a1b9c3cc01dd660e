package node

import (
	"context"

	"testudo/internal/feature/statetables"
	"testudo/internal/installation/ledger"
)

// This file opens the small tables that package statetables lists.

// newOwnTables builds the tables that a node has in every role.
func newOwnTables(b *base) *service {
	b.ownTables = ledger.NewTables(ledger.Config{
		Home:     b.home,
		Declared: statetables.StoredAs(ledger.NodeTable),
		Health:   b.health,
		Log:      b.taskLog("State"),
	})
	s := new(service)
	s.run("own tables", b.ownTables.Run)
	return s
}

// roleTables builds the tables of a role.
func (s *roleRunner) roleTables(r *role, spec roleSpec) *ledger.Tables {
	declared := statetables.StoredAs(ledger.MergedTable)
	if spec.master {
		declared = statetables.StoredAs(ledger.MasterTable, ledger.MergedTable)
	}
	return ledger.NewTables(ledger.Config{
		Home:     s.home,
		IsMaster: spec.master,
		Lease:    spec.lease,
		Declared: declared,
		Health:   r.health,
		Log:      s.taskLog("State"),
	})
}

// masterTables opens the tables without which a master doesn't start.
func (s *roleRunner) masterTables(ctx context.Context, r *role) (rolePart, error) {
	return rolePart{}, r.tables.Open(ctx)
}
