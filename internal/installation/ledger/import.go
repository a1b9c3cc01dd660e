package ledger

import (
	"context"
	"fmt"
)

// importBytes is the size at which Import commits a batch of records and starts the next.
const importBytes = 1 << 20

// IsImported reports whether Import has completed for a table. Until then the first
// master's files are the source of truth; afterwards the table is.
func IsImported(l Lease, table Table) bool {
	_, ok := l.Get(imported, string(table))
	return ok
}

// Reimport returns the change that makes IsImported false, so that the next master imports
// the table again. A backup of the ledger uses it for a table whose content files are
// incomplete on this node.
func Reimport(table Table) Change {
	return Delete(imported, string(table))
}

// Import replaces the content of a table with records, using several commits if necessary.
// It also deletes the records left by an interrupted import.
func Import(ctx context.Context, l Lease, table Table, records []Record) error {
	wanted := make(map[string]bool, len(records))
	changes := make([]Change, 0, len(records)+1)
	for _, r := range records {
		wanted[r.Key] = true
		changes = append(changes, Change{Table: table, Record: r})
	}
	for r := range l.All(table) {
		if !wanted[r.Key] {
			changes = append(changes, Delete(table, r.Key))
		}
	}
	changes = append(changes, Put(imported, string(table), nil))
	for len(changes) > 0 {
		n, size := 0, 0
		for ; n < len(changes) && size < importBytes; n++ {
			size += changes[n].Size()
		}
		if err := l.Commit(ctx, changes[:n]...); err != nil {
			return fmt.Errorf("import table %s: %w", table, err)
		}
		changes = changes[n:]
	}
	return nil
}
