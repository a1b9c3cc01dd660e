package userdb

import (
	"bytes"
	"encoding/json"
	"os"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/recording"
)

func TestDefaults_AsSpecified(t *testing.T) {
	type object struct {
		ID                     int
		Name                   string
		RunAs                  bool `json:"allow_run_as"`
		Roles, Policies, Rules []int
		Rule                   any
		rbac.Policy
	}
	var want, got struct{ Users, Roles, Policies, Rules []object }
	check.Must(t, json.Unmarshal(recording.Read(t, "spec/api-rbac-defaults.json"), &want))
	db := read(t, newStore(t))
	for _, id := range db.IDs(Users) {
		u := db.Users[id]
		got.Users = append(got.Users, object{ID: id, Name: u.Name, RunAs: u.RunAs, Roles: u.Roles})
	}
	for _, id := range db.IDs(Roles) {
		r := db.Roles[id]
		got.Roles = append(got.Roles, object{ID: id, Name: r.Name, Policies: r.Policies, Rules: r.Rules})
	}
	for _, id := range db.IDs(Policies) {
		o := object{ID: id, Name: db.Policies[id].Name}
		check.Must(t, json.Unmarshal(db.Policies[id].JSON, &o.Policy))
		got.Policies = append(got.Policies, o)
	}
	for _, id := range db.IDs(Rules) {
		o := object{ID: id, Name: db.Rules[id].Name, Roles: db.Rules[id].Roles}
		check.Must(t, json.Unmarshal(db.Rules[id].JSON, &o.Rule))
		got.Rules = append(got.Rules, o)
	}
	if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("(-specified +got):\n%s", diff)
	}
}

func TestPermissions_Recorded(t *testing.T) {
	type line struct {
		Kind   string
		Role   int
		Answer result.Object
	}
	db, checked := read(t, newStore(t)), 0
	for _, l := range recording.Lines[line](t, "golden/api/rbac.jsonl") {
		if l.Kind != "role" {
			continue
		}
		checked++
		want := result.Object{{Name: "rbac_mode", Value: []byte(`"white"`)}}
		if l.Role == readonly || db.Roles[l.Role].Name == "agents_readonly" { // unlike in Wazuh 4, they read no keys
			want = append(want, result.Member{Name: rbac.ReadKey, Value: []byte(`{"agent:id:*": "deny"}`)})
		}
		for _, action := range l.Answer {
			var pairs [][2]string
			check.Must(t, json.Unmarshal(action.Value, &pairs))
			var entries result.Object
			for _, pair := range pairs {
				check.Must(t, entries.Set(pair[0], pair[1]))
			}
			want = append(want, result.Member{Name: action.Name, Value: entries.JSON()})
		}
		if got, err := db.Permissions([]int{l.Role}); err != nil || !bytes.Equal(got.JSON(), want.JSON()) {
			t.Errorf("role %d: got %s, %v; recorded %s", l.Role, got.JSON(), err, want.JSON())
		}
	}
	if checked == 0 {
		t.Error("the recording has no role")
	}
}

func TestStore_UpgradesOldDatabase(t *testing.T) {
	s := newStore(t)
	update(t, s, addTeam)
	s.Close()
	// Make the database look like that of an earlier release, which had different defaults
	// with different ids.
	execSQL(t, s.path(File),
		"PRAGMA user_version = 0", "DROP TABLE runas_token_blacklist", "DROP TABLE testudo_revocations",
		"UPDATE users SET password = 'old', allow_run_as = 1 WHERE id IN (1, 101)",
		"INSERT INTO users VALUES (99, 'cloud', 'hash', 0, NULL)",
		"UPDATE roles SET name = 'gone' WHERE id = 7",
		"UPDATE roles SET name = 'cluster_admin' WHERE id = 100", // collides with the name of a current default role
		"UPDATE policies SET id = 50 WHERE id = 4",
		"UPDATE policies SET id = 101, name = 'my_events' WHERE id = 37", // collides with the definition of a current default policy
		"INSERT INTO roles_policies (role_id, policy_id, level) VALUES (100, 50, -1), (100, 101, 5)",
		"INSERT INTO user_roles (user_id, role_id, level) VALUES (99, 2, 0), (100, 7, 1)")
	old := content(t, s.path(File))

	db := read(t, openStore(t, s.cfg))
	if u := db.User("wazuh"); u.Hash != "old" || !slices.Equal(u.Roles, []int{1}) {
		t.Errorf("wazuh: %+v", u)
	}
	if !db.User("bob").RunAs || !slices.Equal(db.User("cloud").Roles, []int{2}) || !slices.Equal(db.User("alice").Roles, []int{100}) {
		t.Errorf("users: %+v, %+v, %+v", db.User("bob"), db.User("cloud"), db.User("alice"))
	}
	if r := db.Roles[100]; r.Name != "cluster_admin_user" || !slices.Equal(r.Policies, []int{4, 100, 37}) || !slices.Equal(r.Rules, []int{100}) {
		t.Errorf("role: %+v", r)
	}
	if len(db.Policies) != len(defaultPolicies)+1 || !slices.Equal(db.Roles[administrator].Policies, defaultRoles[0].policies) {
		t.Errorf("policies %v, of the administrator %v", db.IDs(Policies), db.Roles[administrator].Policies)
	}
	if !bytes.Equal(content(t, s.path(oldFile)), old) {
		t.Error("the old file isn't kept as it was")
	}
	check.Must(t, os.Remove(s.path(oldFile)))
	read(t, openStore(t, s.cfg))
	if _, err := os.Stat(s.path(oldFile)); err == nil {
		t.Error("the database was upgraded twice")
	}
}

func storeOf(t *testing.T, r wazuhversion.Release) *Store {
	cfg := newStore(t).cfg
	cfg.Release, cfg.Presented = wazuhversion.NewCurrent(r), wazuhversion.NewCurrent(r)
	return openStore(t, cfg)
}

func allowsUninstall(s *Snapshot) bool {
	return bytes.Contains(s.Policies[agentsPolicy].JSON, []byte(`"agent:uninstall"`))
}

func TestDefaults_ByRelease(t *testing.T) {
	for of, want := range map[wazuhversion.Release]struct {
		policies  int
		uninstall bool
	}{wazuhversion.Baseline: {37, false}, {Major: 4, Minor: 9}: {35, false}, wazuhversion.Newest: {35, true}} {
		s := read(t, storeOf(t, of))
		own := s.Roles[administrator].Policies
		if len(s.Policies) != want.policies || allowsUninstall(s) != want.uninstall ||
			own[len(own)-1] != want.policies || s.Policies[want.policies].Name != "events_ingest_resourceless" {
			t.Errorf("%v: %d policies, uninstall %t, the administrator has %v", of, len(s.Policies), allowsUninstall(s), own)
		}
		if got := slices.Contains(s.Roles[2].Policies, 35); got != (of == wazuhversion.Baseline) {
			t.Errorf("%v: readonly has %v", of, s.Roles[2].Policies)
		}
	}
}
