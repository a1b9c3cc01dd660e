package userdb

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/filelimit"
)

// newStore returns a Store in an empty home.
func newStore(t testing.TB) *Store {
	return openStore(t, Config{
		Home: t.TempDir(), Health: status.NewBoard(),
		NewPassword: func(_ context.Context, user string) (string, string, error) {
			return "secret-of-" + user, "hash-of-" + user, nil
		},
	})
}

func openStore(t testing.TB, cfg Config) *Store {
	s := New(cfg)
	t.Cleanup(s.Close)
	return s
}

func read(t testing.TB, s *Store) *Snapshot {
	t.Helper()
	snapshot, err := s.Read(t.Context())
	check.Must(t, err)
	return snapshot
}

func update(t testing.TB, s *Store, fn func(*Tx) error) *Snapshot {
	t.Helper()
	snapshot, err := s.Update(t.Context(), fn)
	check.Must(t, err)
	return snapshot
}

func content(t *testing.T, path string) []byte {
	t.Helper()
	data, err := os.ReadFile(path)
	check.Must(t, err)
	return data
}

// execSQL writes to the database as another program would. Like Wazuh, it enforces no
// foreign keys.
func execSQL(t *testing.T, path string, statements ...string) {
	t.Helper()
	db, err := openFile(t.Context(), path, func(c *sqlitedb.Conn) error { return sqlitedb.ExecAll(c, statements...) })
	check.Must(t, err)
	check.Must(t, db.Close())
}

func addUser(name string) func(*Tx) error {
	return func(tx *Tx) error {
		_, err := tx.AddUser(name, "hash")
		return err
	}
}

func TestStore_CreatesOnFirstUse(t *testing.T) {
	var log bytes.Buffer
	cfg := newStore(t).cfg
	cfg.Log = slog.New(slog.NewTextHandler(&log, nil))
	s := openStore(t, cfg)
	if entries, _ := os.ReadDir(cfg.Home); len(entries) > 0 {
		t.Fatalf("New created %v", entries)
	}
	if u := read(t, s).User("wazuh-wui"); u.ID != 2 || u.Hash != "hash-of-wazuh-wui" {
		t.Errorf("got user %+v", u)
	}
	for name, want := range map[string]os.FileMode{File: 0o640, PasswordsFile: 0o600} {
		if info, err := os.Stat(s.path(name)); err != nil || info.Mode().Perm() != want {
			t.Errorf("%s: %v, %v; want mode %v", name, info, err, want)
		}
	}
	if text := string(content(t, s.path(PasswordsFile))); !strings.HasSuffix(text, "\nwazuh secret-of-wazuh\nwazuh-wui secret-of-wazuh-wui\n") {
		t.Errorf("the file of passwords has %q", text)
	}
	if text := log.String(); !strings.Contains(text, PasswordsFile) || strings.Contains(text, "-of-wazuh") {
		t.Errorf("the log has %q", text)
	}
}

func TestCreate_OnlyOnce(t *testing.T) {
	cfg := newStore(t).cfg
	var created atomic.Int32
	var all sync.WaitGroup
	for range 4 {
		all.Go(func() {
			credentials, err := Create(t.Context(), cfg)
			if err != nil {
				t.Error(err)
			} else if credentials != nil {
				created.Add(1)
			}
		})
	}
	all.Wait()
	if entries, _ := os.ReadDir(New(cfg).path(Dir)); created.Load() != 1 || len(entries) != 1 {
		t.Errorf("%d calls returned passwords; the directory holds %v", created.Load(), entries)
	}
}

func TestStore_FullDisk(t *testing.T) {
	filelimit.Run(t, func(limit filelimit.Limit) {
		s := newStore(t)
		limit(4096, func() {
			if _, err := s.Read(t.Context()); !errcode.Has(err, errcode.SecurityStorage) {
				t.Errorf("Read: %v", err)
			}
		})
		if _, err := os.Stat(s.path(File)); !errors.Is(err, os.ErrNotExist) {
			t.Fatalf("a partial database is left: %v", err)
		}
		read(t, s)
		limit(4096, func() {
			if _, err := s.Update(t.Context(), addUser("alice")); !errcode.Has(err, errcode.SecurityStorage) {
				t.Errorf("Update: %v", err)
			}
		})
		if read(t, s).User("alice") != nil {
			t.Error("the failed write has an effect")
		}
		update(t, s, addUser("alice"))
	})
}

func TestStore_NoticesOtherWriters(t *testing.T) {
	s := newStore(t)
	first := read(t, s)
	if read(t, s) != first {
		t.Error("an unchanged database was loaded again")
	}
	backup := content(t, s.path(File))
	other := openStore(t, s.cfg)
	version := first.Version
	for _, step := range []struct {
		name  string
		write func()
		users int
	}{
		{"another store", func() { update(t, other, addUser("alice")) }, 3},
		{"a write that keeps the file's time", func() {
			info, err := os.Stat(s.path(File))
			check.Must(t, err)
			execSQL(t, s.path(File), "INSERT INTO users VALUES (200, 'bob', 'hash', 0, NULL)")
			check.Must(t, os.Chtimes(s.path(File), info.ModTime(), info.ModTime()))
		}, 4},
		{"a backup copied over the file", func() { check.Must(t, os.WriteFile(s.path(File), backup, 0o640)) }, 2},
		{"a write after another store's", func() { update(t, other, addUser("carol")); update(t, s, addUser("dave")) }, 4},
		{"a deletion", func() { check.Must(t, os.Remove(s.path(File))) }, 2},
	} {
		step.write()
		got := read(t, s)
		if len(got.Users) != step.users || got.Version <= version {
			t.Errorf("after %s: %d users, want %d; version %d after %d", step.name, len(got.Users), step.users, got.Version, version)
		}
		version = got.Version
	}
}

// The database must not use WAL mode: Wazuh's API may open it at any time, as a user who
// can't create the -wal file.
func TestStore_KeepsRollbackJournal(t *testing.T) {
	s := newStore(t)
	update(t, s, func(tx *Tx) error {
		if level, err := pragma(tx.c, "synchronous"); err != nil || level != 3 {
			t.Errorf("synchronous is %d, %v; want EXTRA", level, err)
		}
		return addUser("alice")(tx)
	})
	s.Close()
	const writeVersion = 18 // offset of the header byte that is 1 for a rollback journal and 2 for a write-ahead log
	if got := content(t, s.path(File))[writeVersion]; got != 1 {
		t.Errorf("the file has write version %d", got)
	}
}

func TestStore_LeavesCorruptFileAlone(t *testing.T) {
	write := func(data []byte) func(string) {
		return func(path string) { check.Must(t, os.WriteFile(path, data, 0o640)) }
	}
	run := func(statement string) func(string) { return func(path string) { execSQL(t, path, statement) } }
	for name, damage := range map[string]func(path string){
		"empty":           write(nil),
		"text":            write(bytes.Repeat([]byte("junk"), 1000)),
		"truncated":       func(path string) { check.Must(t, os.Truncate(path, 8192)) },
		"missing table":   run("DROP TABLE roles_rules"),
		"broken policy":   run("UPDATE policies SET policy = '{' WHERE id = 3"),
		"a later version": run("PRAGMA user_version = 2"),
	} {
		s := newStore(t)
		read(t, s)
		good := content(t, s.path(File))
		s.Close()
		damage(s.path(File))
		damaged := content(t, s.path(File))

		s = openStore(t, s.cfg)
		_, readErr := s.Read(t.Context())
		_, writeErr := s.Update(t.Context(), addUser("alice"))
		if !errcode.Has(readErr, errcode.UserDBCorrupt) || !errcode.Has(writeErr, errcode.UserDBCorrupt) {
			t.Errorf("%s: Read: %v; Update: %v", name, readErr, writeErr)
		}
		if all := s.cfg.Health.All(); len(all) != 1 || !strings.Contains(all[0].Detail, "rbac.db") || !strings.Contains(all[0].Remedy, "backup") {
			t.Errorf("%s: conditions %v", name, all)
		}
		if !bytes.Equal(content(t, s.path(File)), damaged) {
			t.Errorf("%s: the file was changed", name)
		}
		write(good)(s.path(File))
		read(t, s)
		if len(s.cfg.Health.All()) > 0 {
			t.Errorf("%s: the condition stays after a restore", name)
		}
	}
}

func TestVerify_ReportsDamageBeforeAnyRequest(t *testing.T) {
	s := newStore(t)
	s.Verify(t.Context())
	if !s.isMissing(File) {
		t.Error("Verify has created the database")
	}
	read(t, s)
	s.Close()
	check.Must(t, os.Truncate(s.path(File), 8192))

	s = openStore(t, s.cfg)
	ctx, stop := context.WithCancel(t.Context())
	var verifying sync.WaitGroup
	verifying.Go(func() { s.Verify(ctx) })
	check.Eventually(t, "the condition is raised", func() bool { return len(s.cfg.Health.All()) == 1 })
	stop()
	verifying.Wait()
}

func TestUpdate_RollsBack(t *testing.T) {
	s := newStore(t)
	_, err := s.Update(t.Context(), func(tx *Tx) error { return errors.Join(addUser("alice")(tx), addUser("wazuh")(tx)) })
	if !errors.Is(err, ErrExists) || read(t, s).User("alice") != nil || len(s.cfg.Health.All()) > 0 {
		t.Errorf("got %v, users %v, conditions %v", err, read(t, s).IDs(Users), s.cfg.Health.All())
	}
}

func TestTx_Limits(t *testing.T) {
	const numbers = "WITH RECURSIVE n(i) AS (SELECT 100 UNION ALL SELECT i + 1 FROM n WHERE i < 10092) "
	s := newStore(t)
	update(t, s, addUser("alice"))
	full := func(what string, fn func(*Tx) error) {
		t.Helper()
		if _, err := s.Update(t.Context(), fn); !errcode.Has(err, errcode.SecurityLimit) {
			t.Errorf("%s: %v", what, err)
		}
	}
	execSQL(t, s.path(File), numbers+"INSERT INTO roles SELECT i, i, NULL FROM n",
		"INSERT INTO user_roles (user_id, role_id, level) SELECT 100, id, id FROM roles WHERE id BETWEEN 100 AND 1099")
	full("roles", func(tx *Tx) error {
		_, err := tx.AddRole("one more")
		return err
	})
	full("roles of a user", func(tx *Tx) error { return tx.Link(UserRoles, 100, 1, -1) })
	execSQL(t, s.path(File), "CREATE TABLE ballast AS SELECT zeroblob(32 << 20)")
	full("size", addUser("bob"))
	update(t, s, func(tx *Tx) error { return errors.Join(tx.SetPassword(100, "new"), tx.Delete(Roles, 100)) })
}

func TestTx_ReusedIDHasNoLinks(t *testing.T) {
	s := newStore(t)
	read(t, s)
	execSQL(t, s.path(File), "INSERT INTO user_roles (user_id, role_id, level) VALUES (100, 1, 0)")
	if u := update(t, s, addUser("alice")).User("alice"); u.ID != FirstID || len(u.Roles) > 0 {
		t.Errorf("got %+v", u)
	}
}

func TestSettings(t *testing.T) {
	s := newStore(t)
	if got := read(t, s).Settings; got != (Settings{900, rbac.White}) {
		t.Errorf("without a file: %v", got)
	}
	for text, want := range map[string]any{
		"# nothing\n":                   Settings{900, rbac.White},
		"rbac_mode: Black\n":            Settings{900, rbac.Black},
		"auth_token_exp_timeout: 5\n":   Settings{5, rbac.White},
		"rbac_mode: grey\n":             "white or black",
		"\nrbac_mod: black\n":           "line 2",
		"auth_token_exp_timeout: 0\n":   "between 1 and",
		"auth_token_exp_timeout: one\n": "line 1",
		strings.Repeat("#", 70000):      "larger than",
	} {
		check.Must(t, os.WriteFile(s.path(SettingsFile), []byte(text), 0o640))
		got, err := s.Read(t.Context())
		if problem, invalid := want.(string); !invalid && (err != nil || got.Settings != want) {
			t.Errorf("%q: got %v, %v", text, got, err)
		} else if invalid && (!errcode.Has(err, errcode.SecurityConfig) || !strings.Contains(s.cfg.Health.All()[0].Detail, problem)) {
			t.Errorf("%.40q: got %v, %v", text, err, s.cfg.Health.All())
		}
	}
	check.Must(t, s.SetSettings(t.Context(), Settings{60, rbac.White}))
	before := read(t, s)
	check.Must(t, s.SetSettings(t.Context(), Settings{60, rbac.Black}))
	if after := read(t, s); after.Settings != (Settings{60, rbac.Black}) || after.Version == before.Version || before.Settings.Mode != rbac.White {
		t.Errorf("before %v, after %v", before.Settings, after.Settings)
	}
}

func TestRolesFor(t *testing.T) {
	db := update(t, newStore(t), func(tx *Tx) error {
		rule, err := tx.AddDefinition(Rules, "ops", []byte(`{"MATCH": {"team": "ops"}}`))
		return errors.Join(err, tx.Link(RoleRules, 7, rule, -1), tx.Link(RoleRules, 4, rule, -1))
	})
	for _, test := range []struct {
		user, context string
		want          []int
	}{
		{"wazuh", `{}`, []int{1}},
		{"wazuh", `{"team": "ops"}`, []int{4, 7}},
		{"wazuh", `{"username": "elastic"}`, nil}, // the default rules apply only to wazuh-wui
		{"wazuh-wui", `{"username": "elastic", "user_name": "admin", "team": "ops"}`, []int{1, 4, 7}},
	} {
		context, err := rbac.ParseContext([]byte(test.context))
		check.Must(t, err)
		if got := db.RolesFor(db.User(test.user), context); !slices.Equal(got, test.want) {
			t.Errorf("%s with %s: got %v, want %v", test.user, test.context, got, test.want)
		}
	}
}

func BenchmarkRead(b *testing.B) {
	s := newStore(b)
	check.Must(b, s.SetSettings(b.Context(), DefaultSettings()))
	for b.Loop() {
		read(b, s)
	}
}
