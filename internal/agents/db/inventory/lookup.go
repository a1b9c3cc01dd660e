package inventory

import (
	"context"
	"errors"
	"fmt"

	"testudo/internal/platform/sqlitedb"
)

// Lookup runs one statement on a read-only database, such as the MITRE data in
// mitre.db, and returns the rows as Store.SQL does. It opens the file for each
// call, because the file may appear later or be replaced. It returns ErrOpen, ErrQuery,
// ErrWriteRefused or the context's error.
func Lookup(ctx context.Context, path, statement string) (rows []byte, err error) {
	db, err := sqlitedb.Open(ctx, sqlitedb.Options{
		Path: path, ReadOnly: true, Readers: 1, Setup: sqlitedb.AnySchema,
	})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrOpen, err)
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	err = db.Read(ctx, func(c *sqlitedb.Conn) (err error) {
		rows, err = sqlitedb.SelectJSON(c, statement, MaxReply)
		return err
	})
	switch {
	case errors.Is(err, sqlitedb.ErrReadOnly):
		return nil, ErrWriteRefused
	case err != nil:
		return nil, queryError(ctx, err)
	}
	return rows, nil
}
