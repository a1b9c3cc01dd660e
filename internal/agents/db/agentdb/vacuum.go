package agentdb

import (
	"context"

	"testudo/internal/platform/sqlitedb"
)

// Fragmentation returns the percentages of fragmented and of unused pages; see
// [sqlitedb.Fragmentation]. It reads the whole file.
func (s *Store) Fragmentation(ctx context.Context) (fragmentation, free int, err error) {
	err = s.read(ctx, func(c *sqlitedb.Conn) error {
		fragmentation, free, err = sqlitedb.Fragmentation(c)
		return err
	})
	return fragmentation, free, err
}

func vacuum(c *sqlitedb.Conn) error { return sqlitedb.Exec(c, "VACUUM") }

// Vacuum compacts the database and returns the remaining fragmentation in percent.
// Writes wait until it has finished.
func (s *Store) Vacuum(ctx context.Context) (fragmentation int, err error) {
	err = s.runExclusive(ctx, func(ctx context.Context) (err error) {
		fragmentation, err = s.db.Load().Vacuum(ctx)
		return asQueryError(err)
	})
	return fragmentation, err
}
