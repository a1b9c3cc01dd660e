package userdb

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/ledger"
	"testudo/internal/testkit/check"
)

// restoreUsers returns the users after a restore, read back from the files that it writes.
func restoreUsers(t testing.TB, r ledger.Restore) (*Snapshot, string) {
	t.Helper()
	r.IsCurrent = true
	outcome := ledger.Declarations{Table}.Restore(map[*ledger.Declaration]ledger.Restore{Table: r}, time.Time{})
	database, settings, err := FilesOf(outcome.Tables[Table])
	check.Must(t, err)
	restored, err := snapshotOf(RecordsInFiles(database, settings))
	check.Must(t, err)
	return restored, strings.Join(outcome.Notes, "\n")
}

func recordsOf(t *testing.T, s *Store) ledger.Records {
	read(t, s)
	records, err := RecordsInHome(t.Context(), s.cfg.Home)
	check.Must(t, err)
	return records
}

func TestRestore_WithholdsRevokedAccess(t *testing.T) {
	s := newStore(t)
	ids := map[string]int{}
	for _, name := range []string{"same", "gone", "leaked", "demoted", "proxy"} {
		ids[name] = update(t, s, addUser(name)).User(name).ID
		update(t, s, func(tx *Tx) error { return tx.Link(UserRoles, ids[name], administrator, -1) })
	}
	update(t, s, func(tx *Tx) error { return tx.SetRunAs(ids["proxy"], true) })
	update(t, s, func(tx *Tx) (err error) {
		ids["rule"], err = tx.AddDefinition(Rules, "contractors", []byte(`{"MATCH":{"groups":"contractors"}}`))
		check.Must(t, err)
		return tx.Link(RoleRules, administrator, ids["rule"], -1)
	})
	check.Must(t, s.SetSettings(t.Context(), Settings{TokenSeconds: 60, Mode: rbac.Black}))
	backup := recordsOf(t, s)

	update(t, s, func(tx *Tx) error { return tx.Delete(Users, ids["gone"]) })
	update(t, s, func(tx *Tx) error { return tx.SetPassword(ids["leaked"], "new hash") })
	update(t, s, func(tx *Tx) error { return tx.Unlink(UserRoles, ids["demoted"], administrator) })
	update(t, s, func(tx *Tx) error { return tx.SetRunAs(ids["proxy"], false) })
	update(t, s, func(tx *Tx) error { return tx.Delete(Rules, ids["rule"]) })
	update(t, s, addUser("intruder"))
	check.Must(t, s.SetSettings(t.Context(), DefaultSettings()))
	present := recordsOf(t, s)

	describe := func(db *Snapshot) string {
		text := fmt.Sprint(db.Settings, slices.Contains(db.Roles[administrator].Rules, ids["rule"]))
		for _, id := range db.IDs(Users)[len(DefaultUsers):] {
			u := db.Users[id]
			text += fmt.Sprintf(", %s %s %v %t", u.Name, u.Hash, u.Roles, u.RunAs)
		}
		return text
	}
	const asInBackup = "{60 black} true, same hash [1] false, gone hash [1] false, leaked hash [1] false, " +
		"demoted hash [1] false, proxy hash [1] true"
	for _, c := range []struct {
		ledger.Restore
		want  string
		notes []string
	}{
		{
			ledger.Restore{Present: present},
			"{60 white} false, same hash [1] false, gone ! [1] false, leaked ! [1] false, demoted hash [] false, proxy hash [1] false",
			[]string{"lacks them: intruder.", "backup: gone.", "backup: leaked.", "demoted (administrator).", ": proxy.", "contractors (", "white"},
		},
		{
			ledger.Restore{Present: present, Access: ledger.AccessOfPresent},
			"{900 white} false, same hash [1] false, leaked new hash [1] false, demoted hash [] false, proxy hash [1] false, " +
				"intruder hash [] false",
			nil,
		},
		{ledger.Restore{Present: present, Access: ledger.AccessOfBackup}, asInBackup, nil},
		{ledger.Restore{Present: backup}, asInBackup, nil},
		{ledger.Restore{Present: recordsOf(t, newStore(t))}, asInBackup, []string{"another installation"}},
	} {
		c.Backup = backup
		restored, notes := restoreUsers(t, c.Restore)
		if got := describe(restored); got != c.want {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
		isMissing := func(want string) bool { return !strings.Contains(notes, want) }
		if slices.ContainsFunc(c.notes, isMissing) || c.notes == nil && notes != "" {
			t.Errorf("the notes are %q, want %q", notes, c.notes)
		}
	}
}

// drawUsers returns a database with three users, roles, policies and rules. Each is either as in base, or random.
func drawUsers(t *rapid.T, base *Snapshot) *Snapshot {
	ids := []int{FirstID, FirstID + 1, FirstID + 2}
	someIDs := rapid.SliceOfDistinct(rapid.SampledFrom(ids), rapid.ID)
	isChanged := func() bool { return base == nil || rapid.IntRange(0, 3).Draw(t, "change") == 3 }
	s := newSnapshot()
	if base != nil {
		*s = Snapshot{
			Settings: base.Settings, Users: maps.Clone(base.Users), Roles: maps.Clone(base.Roles),
			Policies: maps.Clone(base.Policies), Rules: base.Rules, byName: s.byName,
		}
	}
	if isChanged() {
		s.Settings = Settings{TokenSeconds: 900, Mode: rapid.SampledFrom([]rbac.Mode{rbac.White, rbac.Black}).Draw(t, "mode")}
	}
	s.Users[dashboardUser] = &User{ID: dashboardUser, Name: "built-in", Hash: "hash"}
	s.byName["built-in"] = s.Users[dashboardUser]
	for _, id := range ids {
		name := fmt.Sprint(id)
		if isChanged() {
			p := rbac.Policy{
				Actions:   []string{rapid.SampledFrom([]string{"agent:read", "agent:delete"}).Draw(t, "action"), "own:action" + name},
				Resources: []string{rapid.SampledFrom([]string{"agent:id:*", "agent:id:001", "agent:group:web"}).Draw(t, "resource")},
				Effect:    rapid.SampledFrom([]string{"allow", "allow", "deny"}).Draw(t, "effect"),
			}
			s.Policies[id] = &Definition{ID: id, Name: name, JSON: p.JSON()}
		}
		if isChanged() {
			s.Roles[id] = &Role{ID: id, Name: name, Policies: someIDs.Draw(t, "policies"), Rules: someIDs.Draw(t, "rules")}
		}
		if isChanged() {
			hash := rapid.SampledFrom([]string{"first", "first", "second"}).Draw(t, "hash")
			s.Users[id] = &User{ID: id, Name: name, Hash: hash, Roles: someIDs.Draw(t, "roles")}
		}
		s.byName[name] = s.Users[id]
		s.Rules[id] = &Definition{ID: id, Name: name, JSON: fmt.Appendf(nil, `{"MATCH":{"id":%d}}`, id)}
	}
	return s
}

func TestRestore_GrantsNoMoreThanEitherSide(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		backup := drawUsers(rt, nil)
		present := drawUsers(rt, backup)
		restored, _ := backup.withoutRevoked(present)
		matching := rapid.SliceOfDistinct(rapid.IntRange(FirstID, FirstID+2), rapid.ID).Draw(rt, "rules that match a person")
		rolesOfPerson := func(db *Snapshot) []int {
			return slices.DeleteFunc(db.IDs(Roles), func(id int) bool {
				return !slices.ContainsFunc(db.Roles[id].Rules, func(rule int) bool { return slices.Contains(matching, rule) })
			})
		}
		for _, side := range []*Snapshot{backup, present} {
			for id, u := range restored.Users {
				isAllowed := u.Hash == side.Users[id].Hash && covers(side, side.Users[id].Roles, restored, u.Roles)
				if !u.IsLocked() && !isAllowed {
					rt.Fatalf("user %d has gained access", id)
				}
			}
			if roles := rolesOfPerson(restored); len(roles) > 0 && !covers(side, rolesOfPerson(side), restored, roles) {
				rt.Fatalf("a person has gained access")
			}
		}
		for id, role := range present.Roles {
			if restored.RoleOf(role.Ref()) != nil && !covers(present, []int{id}, restored, []int{id}) {
				rt.Fatalf("an API token with role %d has gained access", id)
			}
		}
	})
}
