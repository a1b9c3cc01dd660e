package inventory

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/testkit/check"
)

// oldFile creates a database of an old schema version. It contains mainly the tables
// and values that an upgrade from that version must convert.
func oldFile(t *testing.T, path string, version int) {
	t.Helper()
	steps := map[int][]string{
		0: {
			"CREATE TABLE metadata (key PRIMARY KEY, value)",
			"CREATE TABLE fim_entry AS SELECT 'HKLM' file, 'registry' type, 34 attributes, 9007199254740993 inode",
			"CREATE TABLE sys_programs AS SELECT 7 scan_id, 'vim' name, 'deb' format, NULL location",
			"CREATE INDEX programs_id ON sys_programs (scan_id)",
			"CREATE TABLE sys_ports AS SELECT 22 local_port, 5 PID",
			"CREATE TABLE sca_check AS SELECT '' result, 'Not applicable' status",
			"CREATE TABLE notes AS SELECT 'mine' note",
		},
		1:  {fmt.Sprintf("INSERT INTO metadata VALUES ('db_version', %d)", version)},
		3:  {"CREATE TABLE vuln_metadata AS SELECT 0 LAST_SCAN"},
		4:  {"ALTER TABLE fim_entry ADD checksum", "UPDATE fim_entry SET attributes = 'ARCHIVE, HIDDEN'"},
		6:  {"ALTER TABLE fim_entry ADD full_path", "UPDATE fim_entry SET full_path = file, type = 'registry_key'"},
		7:  {"ALTER TABLE sys_programs ADD checksum DEFAULT ''"},
		8:  {"ALTER TABLE vuln_metadata RENAME LAST_SCAN TO LAST_FULL_SCAN"},
		10: {"UPDATE sca_check SET result = 'not applicable'", "ALTER TABLE sca_check DROP status"},
		11: {"UPDATE sys_programs SET location = ''"},
	}
	db, err := sqlitedb.Open(t.Context(), sqlitedb.Options{Path: path, Rollback: version >= 5, Setup: func(c *sqlitedb.Conn) error {
		for step := range version + 1 {
			check.Must(t, sqlitedb.ExecAll(c, steps[step]...))
		}
		return nil
	}})
	check.Must(t, err)
	check.Must(t, db.Close())
}

// hotfix returns the command that stores a hotfix.
func hotfix(name string) string {
	return `dbsync hotfixes INSERTED {"checksum":"c","hotfix":"` + name + `"}`
}

func addHotfix(t *testing.T, s *Store, id agent.ID, name string) error {
	reply, err := s.Exec(t.Context(), id, hotfix(name))
	if err == nil && reply != "ok " {
		return errors.New(reply)
	}
	return err
}

func TestUpgrade_EachVersion(t *testing.T) {
	s := openStore(t, Options{Backups: t.TempDir()})
	const (
		shape = "SELECT sql FROM sqlite_schema WHERE name <> 'notes' ORDER BY name"
		rows  = `SELECT concat_ws("|", value, full_path, type, attributes, f.inode, p.checksum, quote(location), pid, result, note, last_full_scan) r` +
			" FROM metadata, fim_entry f, sys_programs p, sys_ports, sca_check, notes, vuln_metadata"
		want = `[{"r":"13|HKLM|registry_key|ARCHIVE, HIDDEN|9007199254740993|legacy|''|5|not applicable|mine|0"}]`
	)
	for id := range agent.ID(agenttable.Oldest) {
		oldFile(t, s.path(id), int(id))
		if got := query(t, s, id, rows); got != want {
			t.Errorf("version %d: %s", id, got)
		}
		if query(t, s, id, shape) != query(t, s, 99, shape) {
			t.Errorf("version %d: the schema isn't that of a new file", id)
		}
		for _, command := range []string{hotfix("KB1"), packageCommand(1), fileCommand(1), "sca query 1", "rootcheck save 1 x"} {
			if reply, err := s.Exec(t.Context(), id, command); err != nil || !strings.HasPrefix(reply, "ok") {
				t.Errorf("version %d: %.30s: %q, %v", id, command, reply, err)
			}
		}
		_, err := os.Stat(filepath.Join(s.o.Backups, fmt.Sprintf("%s.db-backup-v%d-pre_upgrade", id, id)))
		check.Must(t, err)
	}
}

func TestUpgrade_NewerIsOnlyRead(t *testing.T) {
	s := openStore(t, Options{})
	oldFile(t, s.path(1), int(agenttable.Newest)+1)
	before, _ := os.ReadFile(s.path(1))
	check.Must(t, s.Post(t.Context(), 1, hotfix("KB0")))
	query(t, s, 1, "SELECT * FROM notes")
	if lost := s.Status().Lost; lost != 1 {
		t.Errorf("%d commands are counted as lost", lost)
	}
	_, err := s.SQL(t.Context(), 1, "delete from fim_entry")
	if after, _ := os.ReadFile(s.path(1)); err == nil || !bytes.Equal(before, after) {
		t.Errorf("the file was written: %v", err)
	}
	check.Must(t, os.Remove(s.path(1)))
	check.Must(t, addHotfix(t, s, 1, "KB1"))
}

func TestSQL_ClearsSyscheckWithoutTheSetting(t *testing.T) {
	s := openStore(t, Options{})
	oldFile(t, s.path(1), 3)
	query(t, s, 1, "delete from fim_entry")
	query(t, s, 1, "UPDATE VULN_METADATA SET LAST_FULL_SCAN='5';")
	if got := query(t, s, 1, "SELECT * FROM fim_entry"); got != "[]" {
		t.Error(got)
	}
	if _, err := s.SQL(t.Context(), 1, "delete from notes"); !errors.Is(err, ErrWriteRefused) {
		t.Error(err)
	}
}

func TestStore_FileVanishes(t *testing.T) {
	for name, tt := range map[string]struct {
		accident func(path string) error
		want     string
	}{
		"deleted":         {os.Remove, "KB1,KB2"},
		"directory moved": {func(p string) error { return os.Rename(filepath.Dir(p), filepath.Dir(p)+".old") }, "KB1,KB2"},
		"emptied":         {func(p string) error { return os.Truncate(p, 0) }, "KB2"},
		"cut":             {func(p string) error { return os.Truncate(p, 5000) }, "KB2"},
	} {
		t.Run(name, func(t *testing.T) {
			s := openStore(t, Options{})
			check.Must(t, addHotfix(t, s, 1, "KB1"))
			check.Must(t, tt.accident(s.path(1)))
			check.Must(t, addHotfix(t, s, 1, "KB2"))
			check.Must(t, addHotfix(t, s, 2, "KB9"))
			if got := query(t, openStore(t, s.o), 1, "SELECT group_concat(hotfix) h FROM sys_hotfixes"); got != `[{"h":"`+tt.want+`"}]` {
				t.Error(got)
			}
		})
	}
}

// An up-to-date file with Wazuh's indexes gets our indexes and keeps its rows.
func TestOpen_ReplacesIndexes(t *testing.T) {
	s := openStore(t, Options{Writable: true})
	check.Must(t, addHotfix(t, s, 1, "KB1"))
	query(t, s, 1, "DROP INDEX fim_file_sync")
	query(t, s, 1, "CREATE INDEX fim_file_index ON fim_entry (file)")
	check.Must(t, s.CloseFile(t.Context(), 1))
	const want = `[{"name":"fim_file_sync","hotfix":"KB1"}]`
	if got := query(t, s, 1, "SELECT name, hotfix FROM sqlite_schema, sys_hotfixes WHERE name LIKE 'fim_file%'"); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
