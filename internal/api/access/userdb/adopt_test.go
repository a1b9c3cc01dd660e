package userdb

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"os"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/ledger"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/filelimit"
	"testudo/internal/testkit/ledgertest"
)

const someKey = "-----BEGIN ANYTHING-----\nAAAA\n-----END ANYTHING-----\n"

// elect starts a new term with node as the master. It returns the lease and a new Store
// that uses it, opened in the same directory as node.
func elect(t *testing.T, l *ledgertest.Ledger, node *Store) (*Store, *ledgertest.Lease) {
	t.Helper()
	lease := l.Elect()
	return adopted(t, lease, node), lease
}

func adopted(t *testing.T, lease ledger.Lease, node *Store) *Store {
	t.Helper()
	cfg := node.cfg
	cfg.Ledger = lease
	s := openStore(t, cfg)
	check.Must(t, s.Adopt(t.Context()))
	return s
}

// successor makes a new node with an empty home directory the master, and returns its
// Store.
func successor(t *testing.T, l *ledgertest.Ledger) *Store {
	t.Helper()
	s, _ := elect(t, l, newStore(t))
	return s
}

func writeText(t *testing.T, s *Store, name, text string) {
	t.Helper()
	check.Must(t, s.makeDir())
	check.Must(t, os.WriteFile(s.path(name), []byte(text), 0o600))
}

func wantDeposed(t *testing.T, err error) {
	t.Helper()
	if !errors.Is(err, ledger.ErrDeposed) || !errcode.Has(err, errcode.MasterChanged) {
		t.Errorf("got %v, want the error of a change of master", err)
	}
}

func TestAdopt_NextMasterHasEverything(t *testing.T) {
	var l ledgertest.Ledger
	founder := newStore(t)
	update(t, founder, addUser("imported"))
	writeText(t, founder, PrivateKeyFile, someKey)
	first, _ := elect(t, &l, founder)
	check.Must(t, first.SetSettings(t.Context(), Settings{TokenSeconds: 60, Mode: rbac.Black}))
	update(t, first, func(tx *Tx) error {
		_, userErr := tx.AddUser("zoë", "hash")
		_, roleErr := tx.AddRole("team")
		_, ruleErr := tx.AddDefinition(Rules, "ops", []byte(`{"MATCH":  {"team": "<ops>"}}`))
		return errors.Join(userErr, roleErr, ruleErr, tx.Link(UserRoles, 101, 100, -1), tx.Link(UserRoles, 101, 2, -1),
			tx.Link(RolePolicies, 100, 7, -1), tx.Link(RolePolicies, 100, 3, -1), tx.Link(RoleRules, 100, 100, -1))
	})
	want := *update(t, first, func(tx *Tx) error { return tx.Delete(Users, 100) })

	next := successor(t, &l)
	commits := l.Commits()
	got := *read(t, next)
	got.Version = want.Version
	if !reflect.DeepEqual(got, want) {
		t.Errorf("the next master has\n%v\nwant\n%v", got.records(), want.records())
	}
	if l.Commits() != commits {
		t.Error("reading the adopted files made a commit")
	}
	if string(content(t, next.path(PrivateKeyFile))) != someKey || !next.isMissing(PasswordsFile) {
		t.Error("want the founder's key, and no file of passwords")
	}
}

func TestAdopt_WithoutUsersCreatesNothing(t *testing.T) {
	var l ledgertest.Ledger
	for range 2 {
		s := successor(t, &l)
		check.Must(t, s.Sync(t.Context()))
		if entries, _ := os.ReadDir(s.cfg.Home); len(entries) > 0 {
			t.Fatalf("the home has %v", entries)
		}
	}
	created := read(t, successor(t, &l))
	if !maps.Equal(read(t, successor(t, &l)).records(), created.records()) {
		t.Error("the users that were created on first use didn't reach the next master")
	}
}

func TestAdopt_SetsOtherUsersAside(t *testing.T) {
	tests := []struct {
		name           string
		prepare        func(t *testing.T, founder *Store) (node *Store)
		keepsPasswords bool
	}{
		{"a former master that lags", func(_ *testing.T, founder *Store) *Store { return founder }, true},
		{"a node with users of its own", func(t *testing.T, _ *Store) *Store {
			node := newStore(t)
			update(t, node, addUser("stranger"))
			writeText(t, node, SettingsFile, "rbac_mode: black")
			writeText(t, node, PrivateKeyFile, someKey)
			return node
		}, false},
		{"a former master with damaged files", func(t *testing.T, founder *Store) *Store {
			writeText(t, founder, File, "no database")
			writeText(t, founder, SettingsFile, "no settings")
			return founder
		}, true},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var l ledgertest.Ledger
			founder := successor(t, &l)
			read(t, founder)
			want := update(t, successor(t, &l), addUser("alice"))
			node := test.prepare(t, founder)
			own := content(t, node.path(File))

			s, _ := elect(t, &l, node)
			if got := read(t, s); !maps.Equal(got.records(), want.records()) || got.Settings != want.Settings || !s.isMissing(PrivateKeyFile) {
				t.Errorf("the node has kept something of its own: users %v, settings %v", got.IDs(Users), got.Settings)
			}
			if !bytes.Equal(content(t, s.path(File+replacedSuffix)), own) {
				t.Error("the backup isn't the node's former database")
			}
			if kept := !s.isMissing(PasswordsFile); kept != test.keepsPasswords {
				t.Errorf("the first passwords are kept: %v", kept)
			}
		})
	}
}

func TestAdopt_KeepsLinks(t *testing.T) {
	var l ledgertest.Ledger
	want := update(t, successor(t, &l), addUser("alice"))
	node, volume := newStore(t), t.TempDir()
	update(t, node, addUser("stranger"))
	writeText(t, node, SettingsFile, "rbac_mode: black")
	targets := map[string]string{File: volume + "/users", SettingsFile: volume + "/settings"}
	for name, target := range targets {
		check.Must(t, errors.Join(os.Rename(node.path(name), target), os.Symlink(target, node.path(name))))
	}
	s, _ := elect(t, &l, node)
	if got := read(t, s); !maps.Equal(got.records(), want.records()) || got.Settings != want.Settings {
		t.Errorf("the node has kept something of its own: users %v, settings %v", got.IDs(Users), got.Settings)
	}
	for name, target := range targets {
		if got, err := os.Readlink(s.path(name)); got != target || len(content(t, s.path(name+replacedSuffix))) == 0 {
			t.Errorf("%s is no link any more, or has no backup: %v", name, err)
		}
	}
}

func TestAdopt_RefusesToImportDamage(t *testing.T) {
	for _, name := range []string{File, SettingsFile} {
		node, lease := newStore(t), new(ledgertest.Ledger).Elect()
		writeText(t, node, name, "nonsense")
		node.cfg.Ledger = lease
		if err := node.Adopt(t.Context()); err == nil || !strings.Contains(err.Error(), name) || ledger.IsImported(lease, ledger.Security) {
			t.Errorf("%s: got %v, want an error that names the file, and no import", name, err)
		}
	}
}

func TestAdopt_RecordsOfOtherReleases(t *testing.T) {
	var l ledgertest.Ledger
	s, lease := elect(t, &l, newStore(t))
	read(t, s)
	later := ledger.Put(ledger.Security, "roles/100", []byte(`{"name":"team","created":"2020-01-01 00:00:00.000000","colour":"red"}`))
	unknown := ledger.Put(ledger.Security, "tenants/1", []byte("?"))
	check.Must(t, lease.Commit(t.Context(), later, unknown))
	s, lease = elect(t, &l, newStore(t))
	if update(t, s, addUser("alice")).Roles[100] == nil {
		t.Error("a record with an unknown field is missing")
	}
	for _, want := range []ledger.Change{later, unknown} {
		if got, _ := lease.Get(ledger.Security, want.Key); !bytes.Equal(got.Value, want.Value) {
			t.Errorf("%s has become %q", want.Key, got.Value)
		}
	}

	check.Must(t, lease.Commit(t.Context(), ledger.Put(ledger.Security, "users/100", []byte("{"))))
	node := newStore(t)
	node.cfg.Ledger = l.Elect()
	if err := node.Adopt(t.Context()); err == nil || !strings.Contains(err.Error(), "users/100") {
		t.Errorf("got %v, want an error that names the invalid record", err)
	}
}

func TestDeposed_AnswersNothing(t *testing.T) {
	change := func(fn func(*Tx) error) func(context.Context, *Store) error {
		return func(ctx context.Context, s *Store) error { _, err := s.Update(ctx, fn); return err }
	}
	for name, request := range map[string]func(context.Context, *Store) error{
		"a change":  change(addUser("alice")),
		"a refusal": change(addUser("wazuh")),
		"no change": change(func(*Tx) error { return nil }),
		"settings": func(ctx context.Context, s *Store) error {
			return s.SetSettings(ctx, Settings{TokenSeconds: 1, Mode: rbac.Black})
		},
	} {
		t.Run(name, func(t *testing.T) {
			var l ledgertest.Ledger
			s := successor(t, &l)
			read(t, s)
			before := content(t, s.path(File))
			l.Elect()
			wantDeposed(t, request(t.Context(), s))
			if !bytes.Equal(content(t, s.path(File)), before) || !s.isMissing(SettingsFile) {
				t.Error("a file has changed")
			}
			if raised := s.cfg.Health.All(); len(raised) > 0 {
				t.Errorf("the end of a term raised %v", raised)
			}
		})
	}
}

func TestUpdate_LostAnswerIsAdoptedLater(t *testing.T) {
	var l ledgertest.Ledger
	s, lease := elect(t, &l, newStore(t))
	read(t, s)
	lease.LoseNextAnswer()
	_, err := s.Update(t.Context(), addUser("alice"))
	wantDeposed(t, err)
	_, err = s.Read(t.Context())
	wantDeposed(t, err)
	if s, _ = elect(t, &l, s); read(t, s).User("alice") == nil {
		t.Error("the committed user is missing in the next term")
	}
}

func TestRead_UncommittedUsersHaveNoFirstPasswords(t *testing.T) {
	var l ledgertest.Ledger
	s := successor(t, &l)
	l.Elect()
	_, err := s.Read(t.Context())
	wantDeposed(t, err)
	if !s.isMissing(PasswordsFile) {
		t.Error("the file of passwords is for users that the cluster doesn't have")
	}
}

// hookedLease calls a function after each commit.
type hookedLease struct {
	*ledgertest.Lease
	after func()
}

func (h *hookedLease) Commit(ctx context.Context, changes ...ledger.Change) error {
	defer h.after()
	return h.Lease.Commit(ctx, changes...)
}

func TestUpdate_CallerHangsUpAfterTheCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lease := &hookedLease{new(ledgertest.Ledger).Elect(), func() {}}
		s := adopted(t, lease, newStore(t))
		read(t, s)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		lease.after = func() { cancel(); synctest.Wait() }
		_, err := s.Update(ctx, addUser("alice"))
		if err != nil || lease.Resigned() != nil || read(t, s).User("alice") == nil {
			t.Errorf("error %v, resigned for %v; want the user in the file", err, lease.Resigned())
		}
	})
}

func TestUpdate_ResignsIfItCannotWrite(t *testing.T) {
	filelimit.Run(t, func(limit filelimit.Limit) {
		var l ledgertest.Ledger
		s, lease := elect(t, &l, newStore(t))
		size := len(read(t, s).Users)
		limit(int64(len(content(t, s.path(File)))), func() { // this file size limit allows the journal, but stops the database from growing
			_, err := s.Update(t.Context(), addUser(strings.Repeat("a", 10000)))
			wantDeposed(t, err)
		})
		if s, _ = elect(t, &l, s); lease.Resigned() == nil || len(read(t, s).Users) != size+1 {
			t.Errorf("resigned for %v; want the user in the next term", lease.Resigned())
		}
	})
}

func TestSetSettings_ResignsIfItCannotWrite(t *testing.T) {
	var l ledgertest.Ledger
	lease := &hookedLease{l.Elect(), func() {}}
	s := adopted(t, lease, newStore(t))
	lease.after = func() { check.Must(t, os.Mkdir(s.path(SettingsFile), 0o750)) }
	want := Settings{TokenSeconds: 60, Mode: rbac.Black}
	wantDeposed(t, s.SetSettings(t.Context(), want))
	if got := read(t, successor(t, &l)).Settings; lease.Resigned() == nil || got != want {
		t.Errorf("resigned for %v, and the next master has %v", lease.Resigned(), got)
	}
}

func TestWatch_CommitsChangesOfOtherPrograms(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l ledgertest.Ledger
		s := successor(t, &l)
		read(t, s)
		go s.Watch(t.Context())
		settle := func() { <-time.After(watchInterval); synctest.Wait() }

		execSQL(t, s.path(File), "UPDATE users SET password = 'other' WHERE id = 1")
		writeText(t, s, SettingsFile, "rbac_mode: black")
		writeText(t, s, PrivateKeyFile, someKey)
		settle()
		commits := l.Commits()
		for name, damaged := range map[string]string{PrivateKeyFile: someKey[:30], File: "", SettingsFile: "rbac_mode: ["} {
			good := string(content(t, s.path(name)))
			writeText(t, s, name, damaged)
			settle()
			writeText(t, s, name, good)
		}
		check.Must(t, os.Remove(s.path(File)))
		if l.Commits() != commits {
			t.Error("a damaged file was committed")
		}
		if read(t, s).User("wazuh").Hash != "other" {
			t.Error("a deleted database wasn't written again from the ledger")
		}

		next := successor(t, &l)
		if got := read(t, next); got.User("wazuh").Hash != "other" || got.Settings.Mode != rbac.Black || string(content(t, next.path(PrivateKeyFile))) != someKey {
			t.Errorf("the next master lacks an edit: %v", got.Settings)
		}
	})
}
