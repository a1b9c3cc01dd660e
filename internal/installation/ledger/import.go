package ledger

import (
	"context"
	"fmt"
)

// imported has a key for each table that Import has filled.
const imported Table = "imported"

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

// MarkImported returns the change that makes IsImported true.
func MarkImported(table Table) Change { return Put(imported, string(table), nil) }

// Import replaces the content of a table with records, using several commits if necessary.
// It also deletes the records left by an interrupted import.
func Import(ctx context.Context, l Lease, table Table, records []Record) (err error) {
	var batch []Change
	size := 0
	add := func(c Change) bool {
		batch = append(batch, c)
		if size += c.Size(); size >= importBytes || c.Table == imported {
			err = l.Commit(ctx, batch...)
			batch, size = batch[:0], 0
		}
		return err == nil
	}
	stale := map[string]bool{}
	for r := range l.All(table) {
		stale[r.Key] = true
	}
	for _, r := range records {
		delete(stale, r.Key)
		if !add(Change{Table: table, Record: r}) {
			break
		}
	}
	for key := range stale {
		if err != nil || !add(Delete(table, key)) {
			break
		}
	}
	if err != nil || !add(MarkImported(table)) {
		return fmt.Errorf("import table %s: %w", table, err)
	}
	return nil
}
