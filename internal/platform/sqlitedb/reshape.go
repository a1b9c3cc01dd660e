package sqlitedb

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// oldPrefix is prepended to the names of the old tables while Reshape runs.
const oldPrefix = "before_upgrade_"

// Conversion returns the SQL expression that computes a column of the new schema from a
// row of the old table. column is "table.column", and old lists the old table's
// columns. Returning "" selects the old column of the same name, or the default value
// if there is none.
type Conversion func(column string, old []string) string

// Reshape converts a database with any earlier schema to a new schema, given as CREATE
// statements, and copies the rows over. It returns the number of rows dropped for
// violating a new constraint. Tables that aren't in the new schema are kept, without
// their indexes and triggers. Call it in a transaction, with Options.NoForeignKeys set.
func Reshape(c *Conn, statements []string, convert Conversion) (dropped int, err error) {
	// Turn on legacy_alter_table, so that renaming a table doesn't rewrite the references
	// and views that name it.
	if err := pragma(c, "legacy_alter_table", "ON"); err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, pragma(c, "legacy_alter_table", "OFF")) }()
	tables, err := Tables(c)
	if err != nil {
		return 0, err
	}
	script, err := selectStrings(c, `SELECT format('DROP %s "%w"', type, name) FROM sqlite_schema
		WHERE type IN ('index', 'trigger') AND sql IS NOT NULL`)
	if err != nil {
		return 0, err
	}
	for _, table := range tables {
		script = append(script, "ALTER TABLE "+quoteName(table)+" RENAME TO "+quoteName(oldPrefix+table))
	}
	if err := ExecAll(c, append(script, statements...)...); err != nil {
		return 0, err
	}
	for _, table := range tables {
		n, err := moveRows(c, table, convert)
		if err != nil {
			return 0, fmt.Errorf("convert table %s: %w", table, err)
		}
		dropped += n
	}
	return dropped, nil
}

// moveRows moves the rows of one old table into the new one.
func moveRows(c *Conn, table string, convert Conversion) (dropped int, err error) {
	from, to := quoteName(oldPrefix+table), quoteName(table)
	old, oldErr := Columns(c, oldPrefix+table)
	columns, err := Columns(c, table)
	if err := errors.Join(oldErr, err); err != nil {
		return 0, err
	}
	if len(columns) == 0 {
		return 0, ExecAll(c, "ALTER TABLE "+from+" RENAME TO "+to)
	}
	var names, values []string
	for _, column := range columns {
		if value := convert.Value(table, column, old); value != "" {
			names, values = append(names, quoteName(column)), append(values, value)
		}
	}
	if len(names) > 0 {
		err = ExecAll(c, fmt.Sprintf("INSERT OR IGNORE INTO %s (%s) SELECT %s FROM %s",
			to, strings.Join(names, ", "), strings.Join(values, ", "), from))
		if err != nil {
			return 0, err
		}
		err = SelectOnce(c, "SELECT count(*) - changes() FROM "+from, func(s *Stmt) error {
			dropped = s.ColumnInt(0)
			return nil
		})
	}
	if err != nil {
		return 0, err
	}
	return dropped, ExecAll(c, "DROP TABLE "+from)
}

// Value returns the SQL expression for one column, or "" if the column gets its
// default.
func (convert Conversion) Value(table, column string, old []string) string {
	value := convert(table+"."+column, old)
	if value == "" && slices.Contains(old, column) {
		return quoteName(column)
	}
	return value
}

// Tables returns the names of all tables except SQLite's internal ones.
func Tables(c *Conn) ([]string, error) {
	return selectStrings(c, "SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT GLOB 'sqlite_*'")
}

// Columns returns the names of a table's columns in lower case, or nil if the table
// doesn't exist.
func Columns(c *Conn, table string) ([]string, error) {
	return selectStrings(c, "SELECT lower(name) FROM pragma_table_info(?1)", table)
}

func selectStrings(c *Conn, query string, args ...any) (all []string, err error) {
	err = SelectOnce(c, query, func(s *Stmt) error {
		all = append(all, s.ColumnText(0))
		return nil
	}, args...)
	return all, err
}

func quoteName(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }
