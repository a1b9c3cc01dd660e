package agenttable

import (
	"slices"
	"strings"
	"testing"

	"testudo/internal/platform/sqlitedb"
)

// plan returns the steps of SQLite's plan for a statement.
func (db testDB) plan(statement string) string {
	var steps []string
	err := sqlitedb.SelectOne(db.conn, "EXPLAIN QUERY PLAN "+statement, func(row *sqlitedb.Stmt) error {
		steps = append(steps, row.ColumnText(3))
		return nil
	})
	if err != nil {
		db.t.Errorf("%s: %v", statement, err)
	}
	return strings.Join(steps, "; ")
}

// A synchronisation checks many small ranges, so no range query may scan or sort a whole
// table.
func TestSchema_RangesAndKeysUseIndexes(t *testing.T) {
	inTransaction(t, newFileOf(t, Newest), func(db testDB) {
		want := func(statement, constraint string) {
			t.Helper()
			plan := db.plan(statement)
			if !strings.Contains(plan, constraint) || strings.Contains(plan, "SCAN") || strings.Contains(plan, "TEMP") {
				t.Errorf("%s\n%s", statement, plan)
			}
		}
		components := []*component{allFIM, files, registry, registryKeys, registryValues}
		for _, c := range []*component{allFIM, files, registryKeys, registryValues} {
			want(c.selectRange, "COVERING INDEX")
			want(c.deleteOutside, "INDEX")
		}
		for _, table := range tablesByName {
			components = append(components, table.sync)
			if slices.Contains(table.members, "item_id") {
				want(table.removeOlder, "item_id=?")
			}
			for _, c := range table.columns {
				if c.key {
					want(table.update, c.name+"=?")
					want(table.remove, c.name+"=?")
				}
			}
		}
		for _, c := range components {
			for _, statement := range []string{c.selectRange, c.deleteRange, c.deleteBetween, c.deleteUnknown} {
				want(statement, ">? AND ")
			}
		}
		if plan := db.plan(inheritNotes); !strings.Contains(plan, "name=?") {
			t.Errorf("the end of a package scan compares all pairs of packages: %s", plan)
		}
	})
}

func TestReindex(t *testing.T) {
	inTransaction(t, newFile(t), func(db testDB) {
		const schema = "SELECT sql FROM sqlite_schema ORDER BY name"
		want := db.rows(schema)
		for _, statement := range []string{
			"DROP INDEX fim_file_sync", "DROP INDEX programs_sync", "DROP TRIGGER hotfix_insert",
			"CREATE INDEX fim_date_index ON fim_entry (date)",
			"CREATE TRIGGER hotfix_insert AFTER INSERT ON sys_hotfixes BEGIN UPDATE sys_osinfo SET triaged = 0; END",
		} {
			db.rows(statement)
		}
		for _, wantNeeded := range []bool{true, false} {
			if needed, err := NeedsReindex(db.conn, Oldest); needed != wantNeeded || err != nil {
				t.Errorf("NeedsReindex = %v, %v; want %v", needed, err, wantNeeded)
			}
			if err := Reindex(db.conn, Oldest); err != nil {
				t.Error(err)
			}
			if got := db.rows(schema); !slices.Equal(got, want) {
				t.Errorf("got  %v\nwant %v", got, want)
			}
		}
	})
}
