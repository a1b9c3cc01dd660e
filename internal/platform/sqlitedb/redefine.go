package sqlitedb

import (
	"context"
	"errors"
	"fmt"
	"strings"
)

// WriteWithoutForeignKeys is like WriteSync with SyncFull, but turns foreign keys off for
// this one transaction, so that dropping a table deletes no rows of other tables.
func (db *DB) WriteWithoutForeignKeys(ctx context.Context, fn func(*Conn) error) error {
	return db.withWriter(ctx, func(ctx context.Context, c *Conn) (err error) {
		if err := pragma(c, "synchronous", SyncFull.pragma()); err != nil {
			return err
		}
		db.level = SyncFull
		if !db.o.NoForeignKeys {
			if err := pragma(c, "foreign_keys", "OFF"); err != nil {
				return err
			}
			defer func() { err = errors.Join(err, pragma(c, "foreign_keys", "ON")) }()
		}
		return db.transact(ctx, c, "BEGIN IMMEDIATE", fn)
	})
}

// Redefine replaces the definition of one table with a CREATE statement that has the same
// columns, for example to change a constraint. It keeps the table's rows, indexes and
// triggers, and the references to it. Unlike Reshape, it fails if a row doesn't fit. Call
// it in a transaction without foreign keys.
func Redefine(c *Conn, table, create string) (err error) {
	if err := pragma(c, "legacy_alter_table", "ON"); err != nil { // keep the rename below from rewriting references to the table
		return err
	}
	defer func() { err = errors.Join(err, pragma(c, "legacy_alter_table", "OFF")) }()
	attached, err := selectStrings(c, "SELECT sql FROM sqlite_schema WHERE tbl_name = ?1 AND type IN ('index', 'trigger') AND sql IS NOT NULL", table)
	if err != nil {
		return err
	}
	columns, err := Columns(c, table)
	if err != nil {
		return err
	}
	for i, name := range columns {
		columns[i] = quoteName(name)
	}
	from, to := quoteName(oldPrefix+table), quoteName(table)
	return ExecAll(c, append([]string{
		"ALTER TABLE " + to + " RENAME TO " + from,
		create,
		fmt.Sprintf("INSERT INTO %s (%s) SELECT %[2]s FROM %s", to, strings.Join(columns, ", "), from),
		"DROP TABLE " + from,
	}, attached...)...)
}
