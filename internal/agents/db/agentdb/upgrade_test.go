package agentdb

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/testkit/check"
)

// oldFile creates an installation directory with a global.db of the given schema
// version, and returns the file's path. Agent 1 is in the groups web and default; agent
// 2 has no group and has never connected.
func oldFile(t *testing.T, version int, more ...string) string {
	t.Helper()
	steps := [][]string{{
		"CREATE TABLE agent (id INTEGER PRIMARY KEY, name, ip, register_ip, date_add, last_keepalive, fim_offset, `group`)",
		"CREATE INDEX agent_name ON agent (name)",
		"CREATE TABLE `group` (id INTEGER PRIMARY KEY AUTOINCREMENT, name)",
		"CREATE TABLE belongs (id_agent, id_group)",
		"INSERT INTO agent (id, name, date_add, last_keepalive, `group`) VALUES (1, 'one', 100, 200, 'web,default'), (2, 'two', 100, NULL, NULL)",
		"INSERT INTO `group` (name) VALUES ('default'), ('web'), ('web')",
		"INSERT INTO belongs VALUES (1, 1), (1, 2), (9, 1)",
	}, {
		"CREATE TABLE metadata (key PRIMARY KEY, value)",
		fmt.Sprintf("INSERT INTO metadata VALUES ('db_version', %d)", version),
		"CREATE TABLE labels (id, key, value)",
		"INSERT INTO labels VALUES (1, 'site', 'north'), (9, 'site', 'gone')",
		"ALTER TABLE agent ADD sync_status DEFAULT 'synced'",
	}, {
		"ALTER TABLE agent DROP fim_offset",
		"ALTER TABLE agent ADD connection_status DEFAULT 'never_connected'",
		"UPDATE agent SET connection_status = 'disconnected' WHERE id = 1",
	}, {
		"ALTER TABLE agent ADD disconnection_time DEFAULT 0",
		"UPDATE agent SET disconnection_time = 200 WHERE id = 1",
	}, {
		"ALTER TABLE agent ADD group_hash",
		"ALTER TABLE belongs ADD priority",
		"UPDATE belongs SET priority = 2 - id_group",
	}, {
		"ALTER TABLE agent ADD status_code DEFAULT 0",
	}}
	path := filepath.Join(t.TempDir(), "queue", "db", "global.db")
	check.Must(t, sqlitedb.MakeDir(filepath.Dir(path)))
	db, err := sqlitedb.Open(t.Context(), sqlitedb.Options{Path: path, Rollback: true, Setup: func(c *sqlitedb.Conn) error {
		for _, step := range steps[:min(version+1, len(steps))] {
			check.Must(t, sqlitedb.ExecAll(c, step...))
		}
		return sqlitedb.ExecAll(c, more...)
	}})
	check.Must(t, err)
	check.Must(t, db.Close())
	return path
}

func wantRows(t *testing.T, s *Store, query, want string) {
	t.Helper()
	if got := dump(t, s, query); got != want {
		t.Errorf("%s:\n got %s\nwant %s", query, got, want)
	}
}

func TestUpgrade_EachVersion(t *testing.T) {
	current := describeSchema(t, start(t))
	for version := range BaseSchema {
		t.Run(fmt.Sprint(version), func(t *testing.T) {
			s := startAt(t, Options{Path: oldFile(t, version), Backups: BackupOptions{MaxFiles: 1}})
			verify := func() {
				if got := describeSchema(t, s); got != current {
					t.Errorf("schema:\n%s\nwant:\n%s", got, current)
				}
				wantRows(t, s, "SELECT date_add a, connection_status s, disconnection_time d, `group` g, group_hash h FROM agent WHERE id > 0",
					`[{"a":100,"s":"disconnected","d":200,"g":"web,default","h":"4b323b42"},{"a":100,"s":"never_connected","d":0}]`)
				wantRows(t, s, "SELECT id_group g FROM belongs ORDER BY priority", `[{"g":2},{"g":1}]`)
				wantRows(t, s, "SELECT count(*) n FROM labels", fmt.Sprintf(`[{"n":%d}]`, min(version, 1)))
			}
			verify()
			_, err := s.Backup(t.Context())
			check.Must(t, err)
			names, _ := s.Backups()
			if len(names) != 2 || !strings.Contains(names[0], tagPreUpgrade) {
				t.Fatal(names)
			}
			saved := filepath.Join(t.TempDir(), "saved.db")
			check.Must(t, unpack(t.Context(), filepath.Join(s.backupOptions().Dir, names[0]), saved))
			if got, err := FileVersion(t.Context(), saved); got != version || err != nil {
				t.Errorf("the backup has version %d, %v", got, err)
			}
			check.Must(t, s.DeleteAgent(t.Context(), 1))
			check.Must(t, s.Restore(t.Context(), names[0], false))
			verify()
		})
	}
}

func TestUpgrade_TimesAsText(t *testing.T) {
	const at = 1500000000
	path := oldFile(t, 0, "UPDATE agent SET last_keepalive = '"+time.Unix(at, 0).Format(time.DateTime)+"'")
	db, _, err := openAnyVersion(t.Context(), path)
	check.Must(t, err)
	const query = "SELECT last_keepalive t, connection_status s FROM agent WHERE id = 1"
	p := newPager()
	check.Must(t, db.Read(t.Context(), func(c *sqlitedb.Conn) error {
		view, err := AgentView(c)
		return errors.Join(err, addRows(c, p, view+query))
	}))
	check.Must(t, db.Close())
	want := fmt.Sprintf(`[{"t":%d,"s":"disconnected"}]`, at)
	if got := string(p.page().JSON); got != want {
		t.Errorf("through the view: %s", got)
	}
	wantRows(t, startAt(t, Options{Path: path}), query, want)
}

func TestUpgrade_RefusalLeavesTheFile(t *testing.T) {
	noBackup := oldFile(t, 3)
	check.Must(t, os.WriteFile(filepath.Join(noBackup, "../../../backup"), nil, 0o600))
	for text, path := range map[string]string{
		"it has version 8":    oldFile(t, 8),
		"before its upgrade":  noBackup,
		"convert table agent": oldFile(t, 3, "ALTER TABLE agent DROP date_add"),
	} {
		before, _ := os.ReadFile(path)
		if _, err := Open(t.Context(), Options{Path: path}); err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("%v, want %q", err, text)
		}
		if after, _ := os.ReadFile(path); !bytes.Equal(before, after) {
			t.Errorf("%s: the file has changed", text)
		}
	}
}

func TestImportGroupFiles(t *testing.T) {
	for version, want := range map[int]struct{ first, left string }{
		3: {"web", "002.skipped 009.skipped"},
		5: {"web,default", "001.skipped 002.skipped 009.skipped"},
	} {
		s := startAt(t, Options{Path: oldFile(t, version), Master: true})
		dir := s.homePath(layout.OldGroupsDir)
		check.Must(t, os.Mkdir(dir, 0o750))
		for name, text := range map[string]string{"001": "web", "002": "default,gone,web\r\n", "009": "web"} {
			check.Must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		}
		for range 2 {
			check.Must(t, s.importGroupFiles(t.Context(), dir))
		}
		wantRows(t, s, "SELECT `group` g FROM agent WHERE id > 0", `[{"g":"`+want.first+`"},{"g":"default,web"}]`)
		left, _ := filepath.Glob(dir + "/*")
		if got := strings.ReplaceAll(strings.Join(left, " "), dir+"/", ""); got != want.left {
			t.Errorf("version %d: left %s", version, got)
		}
	}
}

func FuzzSplitGroups(f *testing.F) {
	f.Add("default, web,,web\r")
	f.Fuzz(func(t *testing.T, text string) {
		names := splitGroups(text)
		if again := splitGroups(agent.GroupsText(names)); len(again) != len(names) || len(names) > agent.MaxGroups {
			t.Errorf("%q, then %q", names, again)
		}
	})
}
