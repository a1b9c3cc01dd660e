package agenttable

import (
	"slices"
	"testing"

	"testudo/internal/platform/sqlitedb"
	"testudo/internal/testkit/check"
)

// A copy in pages of one row keeps values and their types, between any two versions.
func TestImport_BetweenVersions(t *testing.T) {
	content := func(db testDB) []string {
		return slices.Concat(
			db.rows("SELECT name, size, typeof(size), vendor, location FROM sys_programs ORDER BY name"),
			db.rows("SELECT cpu_mhz, typeof(cpu_mhz) FROM sys_hwinfo"),
			db.rows("SELECT hex(log) FROM pm_event"),
			db.rows("SELECT PID FROM sys_ports"),
		)
	}
	for _, versions := range [][2]Version{{Oldest, withAccounts}, {withAccounts, Oldest}} {
		from, to := newFileOf(t, versions[0]), newFileOf(t, versions[1])
		var want []string
		inTransaction(t, from, func(db testDB) {
			db.run(`dbsync packages INSERTED {"name":"a","version":"1","size":7,"checksum":"c"}`)
			db.run(`dbsync packages INSERTED {"name":"b","version":"1","vendor":"v","checksum":"c"}`)
			db.run(`dbsync hwinfo INSERTED {"board_serial":"1","cpu_mhz":2400.5,"checksum":"c"}`)
			db.run(`dbsync ports INSERTED {"protocol":"tcp","local_ip":"::","local_port":22,"pid":9,"checksum":"c"}`)
			db.run("rootcheck save 1 no UTF-8: \xff")
			want = content(db)
		})
		inTransaction(t, to, func(db testDB) { db.run("rootcheck save 1 outdated") })
		var export, page []Rows
		for next := new(Cursor); next != nil; export = append(export, page...) {
			check.Must(t, from.Read(t.Context(), func(c *sqlitedb.Conn) (err error) {
				page, next, err = versions[0].Parts().Export(c, *next, 1)
				return err
			}))
		}
		check.Must(t, to.Write(t.Context(), func(c *sqlitedb.Conn) error { return AllParts.Import(c, versions[1], export) }))
		inTransaction(t, to, func(db testDB) {
			if got := content(db); !slices.Equal(got, want) || FilledBy(export) != Packages|Hardware|Findings|PartOfTable("sys_ports") {
				t.Errorf("%v: got %q, want %q", versions, got, want)
			}
		})
	}
}

// FuzzImport checks that another node's rows change no other table.
func FuzzImport(f *testing.F) {
	f.Add("pm_event", "log", []byte("\x03ab\x00"))
	f.Add("pm_event", `log") --`, []byte("\x02a"))
	f.Add("pm_event", "log", []byte("\xff\x01a"))
	f.Add("metadata", "key", []byte("\x0bdb_version"))
	file := newFileOf(f, Oldest)
	f.Fuzz(func(t *testing.T, table, column string, cells []byte) {
		file.Write(t.Context(), func(c *sqlitedb.Conn) error {
			return Findings.Import(c, Oldest, []Rows{{Findings, table, []string{column}, cells}})
		})
		inTransaction(t, file, func(db testDB) {
			if db.version() != Oldest {
				t.Error("the version has changed")
			}
		})
	})
}
