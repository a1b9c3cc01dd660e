package ledger

import (
	"context"
	"fmt"
)

// importBytes is the size at which Import starts another commit.
const importBytes = 1 << 20

// IsImported reports whether Import has completed for a table. Until then the first
// master's files are the source of truth; afterwards the table is.
func IsImported(l Lease, table Table) bool {
	_, ok := l.Get(imported, string(table))
	return ok
}

// Reimport returns the change that makes IsImported false again. It is used in the backup
// of a node that lacks some of the table's content files.
func Reimport(table Table) Change {
	return Delete(imported, string(table))
}

// Import makes records the content of a table, in as many commits as it takes. It also
// deletes what an interrupted import has left.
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
