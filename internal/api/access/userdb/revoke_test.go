package userdb

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
)

// addTeam adds alice, whose role has a policy and a rule, and bob without a role. Alice,
// the role, the policy and the rule each have id 100.
func addTeam(tx *Tx) error {
	_, roleErr := tx.AddRole("team")
	_, policyErr := tx.AddDefinition(Policies, "nothing", []byte(`{"actions": [], "resources": [], "effect": "allow"}`))
	_, ruleErr := tx.AddDefinition(Rules, "never", []byte(`{}`))
	return errors.Join(roleErr, policyErr, ruleErr, addUser("alice")(tx), addUser("bob")(tx),
		tx.Link(UserRoles, 100, 100, -1), tx.Link(RolePolicies, 100, 100, -1), tx.Link(RoleRules, 100, 100, -1))
}

func TestTx_Revokes(t *testing.T) {
	tests := []struct {
		name   string
		change func(*Tx) error
		ended  string // whose tokens are revoked: alice, bob, or wazuh (who has role 100 through run_as)
	}{
		{"logout without a role", func(tx *Tx) error { return tx.RevokeUser(101) }, "bob"},
		{"password", func(tx *Tx) error { return tx.SetPassword(101, "new") }, "bob"},
		{"upgraded hash", func(tx *Tx) error { return tx.UpgradeHash(100, "hash", "new") }, ""},
		{"run_as flag", func(tx *Tx) error { return tx.SetRunAs(100, true) }, "alice"},
		{"new user", addUser("carol"), ""},
		{"deleted user", func(tx *Tx) error { return tx.Delete(Users, 100) }, "alice"},
		{"linked role", func(tx *Tx) error { return tx.Link(UserRoles, 101, 1, -1) }, "bob"},
		{"unlinked role", func(tx *Tx) error { return tx.Unlink(UserRoles, 100, 100) }, "alice"},
		{"renamed role", func(tx *Tx) error { return tx.RenameRole(100, "other") }, "alice wazuh"},
		{"deleted role", func(tx *Tx) error { return tx.Delete(Roles, 100) }, "alice wazuh"},
		{"linked policy", func(tx *Tx) error { return tx.Link(RolePolicies, 100, 1, 0) }, "alice wazuh"},
		{"unlinked policy", func(tx *Tx) error { return tx.Unlink(RolePolicies, 100, 100) }, "alice wazuh"},
		{"changed policy", func(tx *Tx) error { return tx.Redefine(Policies, 100, "other", nil) }, "alice wazuh"},
		{"deleted policy", func(tx *Tx) error { return tx.Delete(Policies, 100) }, "alice wazuh"},
		{"linked rule", func(tx *Tx) error { return tx.Link(RoleRules, 2, 100, -1) }, "wazuh"},
		{"unlinked rule", func(tx *Tx) error { return tx.Unlink(RoleRules, 100, 100) }, "wazuh"},
		{"changed rule", func(tx *Tx) error { return tx.Redefine(Rules, 100, "", []byte(`{"OR": []}`)) }, "alice wazuh"},
		{"deleted rule", func(tx *Tx) error { return tx.Delete(Rules, 100) }, "alice wazuh"},
	}
	for _, test := range tests {
		s := newStore(t)
		before := update(t, s, addTeam)
		after := update(t, s, test.change)
		var ended []string
		for _, name := range []string{"alice", "bob", "wazuh"} {
			u, runAs := before.User(name), name == "wazuh"
			roles := u.Roles
			if runAs {
				roles = []int{100}
			}
			if after.RevokedUntil(u, roles, runAs).After(before.RevokedUntil(u, roles, runAs)) {
				ended = append(ended, name)
			}
		}
		if got := strings.Join(ended, " "); got != test.ended {
			t.Errorf("%s ends the tokens of %q, want %q", test.name, got, test.ended)
		}
	}
}

func TestRevokedUntil_Precision(t *testing.T) {
	s := newStore(t)
	until := func() time.Time {
		db := read(t, openStore(t, s.cfg))
		return db.RevokedUntil(db.User("wazuh"), nil, false)
	}
	logOut := func(tx *Tx) error { return tx.RevokeUser(1) }

	start := time.Now().Truncate(time.Microsecond)
	update(t, s, logOut)
	if got := until(); got.Before(start) || got.After(time.Now()) {
		t.Errorf("a logout after %v revokes until %v", start, got)
	}

	// Simulate a logout by Wazuh, which records whole seconds. Date it an hour ahead, as if
	// the clock had since been set back.
	second := start.Unix() + 3600
	execSQL(t, s.path(File), fmt.Sprintf("REPLACE INTO users_token_blacklist VALUES (1, %d, %d)", second, second+900))
	foreign := until()
	if want := time.Unix(second, 999_999_000); !foreign.Equal(want) {
		t.Errorf("Wazuh's logout revokes until %v, want %v", foreign, want)
	}
	update(t, s, logOut)
	if got := until(); !got.After(foreign) {
		t.Errorf("a later logout revokes until %v, not after %v", got, foreign)
	}
}

func TestAddUser_EndsTokensOfDeletedNamesake(t *testing.T) {
	s := newStore(t)
	update(t, s, addTeam)
	issued := time.Now().Truncate(time.Microsecond)
	update(t, s, func(tx *Tx) error { return tx.Delete(Users, 100) })
	db := update(t, s, addUser("alice"))
	if u := db.User("alice"); u.ID == 100 || issued.After(db.RevokedUntil(u, nil, false)) {
		t.Errorf("the old token is valid for user %d", u.ID)
	}
}

func TestRevocations_OfDeletedObjectsExpire(t *testing.T) {
	s := newStore(t)
	update(t, s, addTeam)
	update(t, s, func(tx *Tx) error { return tx.Delete(Roles, 100) })
	execSQL(t, s.path(File), "UPDATE roles_token_blacklist SET is_valid_until = 1", "UPDATE users_token_blacklist SET is_valid_until = 1")
	db := update(t, s, func(tx *Tx) error { return tx.RevokeUser(1) })
	_, role := db.revoked[subject{scopeRole, 100}]
	_, user := db.revoked[subject{scopeUser, 100}]
	if role || !user {
		t.Errorf("kept the revocation of the deleted role: %t; of the existing user: %t", role, user)
	}
}

// Other processes must not read the database during an update. Otherwise a node could
// accept the old password after "testudo api password" has chosen the revocation time, and
// issue a token that survives the reset.
func TestUpdate_HidesOldContentFromOtherProcesses(t *testing.T) {
	node := newStore(t)
	read(t, node)
	update(t, openStore(t, node.cfg), func(tx *Tx) error {
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		if _, err := node.Read(ctx); err == nil {
			t.Error("the node read the database during the transaction")
		}
		return tx.SetPassword(1, "new")
	})
	if hash := read(t, node).Users[1].Hash; hash != "new" {
		t.Errorf("the node sees the hash %q", hash)
	}
}
