package agenttable

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/platform/sqlitedb"
)

// A failure of the database is an error, never an "ok" or a refusal.
func TestRun_FullDisk(t *testing.T) {
	file := newFile(t)
	long := strings.Repeat("x", 60000)
	for _, command := range []string{
		"rootcheck save 1 " + long,
		"sca insert_rules 1|file|" + long,
		`dbsync hotfixes INSERTED {"checksum":"c","hotfix":"` + long + `"}`,
		`syscheck save2 {"timestamp":1,"attributes":{"type":"file"},"path":"` + long + `"}`,
	} {
		err := file.Write(t.Context(), func(c *sqlitedb.Conn) error {
			testDB{t, c}.rows("PRAGMA max_page_count = 1") // simulate a full disk: the file can't grow beyond its current size
			reply, err := Run(c, Oldest, command, testTime)
			if reply != "" {
				t.Errorf("%.30s: reply %q", command, reply)
			}
			return err
		})
		if !sqlitedb.IsFull(err) {
			t.Errorf("%.30s: got %v", command, err)
		}
	}
}

func TestRun_RemovesVulnerabilitiesInPages(t *testing.T) {
	inTransaction(t, newFile(t), func(db testDB) {
		const count = 300
		for i := range count {
			db.run(fmt.Sprintf(`vuln_cves insert {"name":"n","version":"1","architecture":"a","cve":"CVE-%d","reference":"r",`+
				`"type":"OS","status":"VALID","check_pkg_existence":false,"title":%q}`, i, strings.Repeat("t", 400)))
		}
		var statuses []string
		removed := 0
		for range 3 {
			status, rows, _ := strings.Cut(db.run(`vuln_cves remove {"status":"VALID"}`), " ")
			statuses, removed = append(statuses, status), removed+strings.Count(rows, "CVE-")
			if len(rows) >= maxPage {
				t.Errorf("a page has %d bytes", len(rows))
			}
		}
		if got := fmt.Sprint(statuses, removed, db.rows("SELECT * FROM vuln_cves")); got != "[due due ok] 300 []" {
			t.Errorf("got %s", got)
		}
	})
}

// A list that is too long is refused as a whole, and its packages aren't marked as triaged.
func TestRun_PackageListIsBounded(t *testing.T) {
	inTransaction(t, newFile(t), func(db testDB) {
		db.run("package del 0")
		for _, size := range []struct{ rows, bytes int }{{1, maxPage}, {maxList/60000 + 1, 60000}} {
			db.rows(fmt.Sprintf(`WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < %d)
				INSERT INTO sys_programs (name, vendor, checksum) SELECT i, replace(hex(zeroblob(%d / 12 + 1)), '0', char(1)), 'c' FROM n`,
				size.rows, size.bytes)) // each character of vendor takes six bytes once it is escaped as JSON
			if got := db.run("package get"); got != `err {"status":"ERROR"}` || len(db.rows("SELECT 1 FROM sys_programs WHERE triaged")) > 0 {
				t.Errorf("%v: got %.50s", size, got)
			}
			db.rows("DELETE FROM sys_programs")
		}
	})
}

// FuzzRun checks that no sequence of commands, one on each line, makes the database
// fail, and that a refused command changes nothing.
func FuzzRun(f *testing.F) {
	paths, err := filepath.Glob("testdata/*.txt")
	if err != nil {
		f.Fatal(err)
	}
	for _, path := range paths {
		data, err := os.ReadFile(path)
		if err != nil {
			f.Fatal(err)
		}
		previous := ""
		for line := range strings.Lines(string(data)) {
			if command, ok := strings.CutPrefix(line, "> "); ok && !strings.HasPrefix(command, "sql") {
				f.Add(previous + command)
				previous = command
			}
		}
	}
	f.Add(`dbsync users INSERTED {"user_name":"u","user_id":1,"checksum":"c"}` + "\n" + `syscollector_services save2 {"attributes":{"checksum":"c"}}`)
	files, errRollBack := []*sqlitedb.DB{newFile(f), newFileOf(f, Newest)}, errors.New("roll back")
	f.Fuzz(func(t *testing.T, commands string) {
		err := files[len(commands)%len(files)].Write(context.Background(), func(c *sqlitedb.Conn) error {
			db := testDB{t, c}
			for command := range strings.SplitSeq(commands, "\n") {
				before := db.rows("SELECT total_changes()")[0]
				reply, err := Run(c, db.version(), command, testTime)
				switch status, _, _ := strings.Cut(reply, " "); {
				case err != nil || status != "ok" && status != "due" && status != "err":
					t.Errorf("%q: got %q, %v", command, reply, err)
				case status == "err" && db.rows("SELECT total_changes()")[0] != before:
					t.Errorf("%q was refused, but changed rows", command)
				}
			}
			return errRollBack
		})
		if !errors.Is(err, errRollBack) {
			t.Fatal(err)
		}
	})
}
