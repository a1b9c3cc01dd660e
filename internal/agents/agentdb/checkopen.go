package agentdb

import (
	"context"
	"errors"
	"os"

	"testudo/internal/platform/sqlitedb"
)

// CheckOpen returns why Open would refuse the file at path: it is in use, damaged, too
// new, or no agent database. It changes nothing. A missing or older file is fine.
func CheckOpen(ctx context.Context, path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return nil // rights are the caller's to check
	}
	if err := inUse(ctx, path); err != nil {
		return err
	}
	db, err := sqlitedb.Open(ctx, sqlitedb.Options{Path: path, ReadOnly: true, Setup: func(c *sqlitedb.Conn) error {
		_, err := ReadVersion(c)
		return err
	}})
	if err == nil {
		defer db.Close()
		if info.Size() <= checkedSize {
			err = db.QuickCheck(ctx)
		}
	}
	if sqlitedb.IsBroken(err) || errors.Is(err, ErrNewSchema) || errors.Is(err, ErrNotAgents) {
		return advise(err)
	}
	return nil // only a writer can recover the file after some crashes
}
