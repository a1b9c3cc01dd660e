package apitest

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"

	"testudo/internal/api/access/password"
	"testudo/internal/api/access/userdb"
	"testudo/internal/api/call/rbac"
	"testudo/internal/testkit/sqlfile"
)

// The credentials of a Fixture's main user, who has id 99. All other users share this
// password, except the two default users, whose passwords equal their names.
const (
	User         = "testing"
	UserPassword = "wazuh"
)

// Users describes the users of a Fixture.
type Users struct {
	// Mode is the RBAC mode. The default is "white", which denies whatever no policy
	// allows.
	Mode rbac.Mode
	// Policies are the policies of User's only role, which has id 99. If Policies is nil,
	// User is an administrator; if it is empty, User has no role.
	Policies []json.RawMessage
	// Extra adds six users, roles and rules, and ten policies, with ids from 100.
	Extra bool
}

// WriteUsers writes the master's user database and security settings.
func (n *Node) WriteUsers(u Users) {
	t := n.cluster.t
	t.Helper()
	hasher := password.New(password.Config{Cost: password.Cheap})
	hash, err := hasher.Hash(t.Context(), UserPassword)
	if err != nil {
		t.Fatal(err)
	}
	n.Write(userdb.SettingsFile, fmt.Sprintf("rbac_mode: %s\n", cmp.Or(u.Mode, rbac.White)))
	_, err = userdb.Create(t.Context(), userdb.Config{Home: n.Home,
		NewPassword: func(ctx context.Context, user string) (first, hash string, err error) {
			hash, err = hasher.Hash(ctx, user)
			return user, hash, err
		}})
	if err != nil {
		t.Fatal(err)
	}
	s := &seed{hash: hash}
	firstPolicy := userdb.FirstID
	if u.Extra {
		firstPolicy = s.extra()
	}
	switch {
	case u.Policies == nil:
		s.user(99, User, 1)
	case len(u.Policies) == 0:
		s.user(99, User)
	default:
		ids := make([]int, len(u.Policies))
		for i, policy := range u.Policies {
			ids[i] = firstPolicy + i
			s.policy(ids[i], fmt.Sprint("testing", i), string(policy))
		}
		s.role(99, User, ids...)
		s.user(99, User, 99)
	}
	sqlfile.Exec(t, n.Path(userdb.File), s.statements...)
}

// seed collects statements for rbac.db. It uses SQL because the API can't create objects
// with reserved ids.
type seed struct {
	hash       string
	statements []string
}

func (s *seed) add(format string, args ...any) {
	s.statements = append(s.statements, fmt.Sprintf(format, args...))
}

func (s *seed) user(id int, name string, roles ...int) {
	s.add("INSERT INTO users (id, username, password, allow_run_as) VALUES (%d, '%s', '%s', 0)", id, name, s.hash)
	for level, role := range roles {
		s.add("INSERT INTO user_roles (user_id, role_id, level) VALUES (%d, %d, %d)", id, role, level)
	}
}

func (s *seed) role(id int, name string, policies ...int) {
	s.add("INSERT INTO roles (id, name) VALUES (%d, '%s')", id, name)
	for level, policy := range policies {
		s.add("INSERT INTO roles_policies (role_id, policy_id, level) VALUES (%d, %d, %d)", id, policy, level)
	}
}

func (s *seed) policy(id int, name, text string) {
	s.add("INSERT INTO policies (id, name, policy) VALUES (%d, '%s', '%s')", id, name, text)
}

// extra adds the objects described at Users.Extra, and returns the next free policy id.
func (s *seed) extra() (nextPolicy int) {
	policies := []string{"wazuh", "wazuh-wui", "technical", "administrator", "normal", "ossec", "first", "second", "third", "fourth"}
	for i, name := range policies {
		s.policy(100+i, name+"Policy", fmt.Sprintf(`{"actions": ["agent:read"], "resources": ["agent:id:%d"], "effect": "allow"}`, 100+i))
	}
	for i, name := range []string{"wazuh", "wazuh-wui", "technical", "administrator_test", "normalUser", "ossec"} {
		id, department := 100+i, "support"
		if i%2 == 0 {
			department = "administrator"
		}
		s.role(id, name, id)
		s.add(`INSERT INTO rules (id, name, rule) VALUES (%d, 'rule%d', '{"FIND": {"department": "%s%[2]d"}}')`, id, i+1, department)
		s.add("INSERT INTO roles_rules (role_id, rule_id) VALUES (%d, %[1]d)", id)
	}
	s.add("INSERT INTO roles_policies (role_id, policy_id, level) VALUES (103, 104, 1)")
	s.user(100, "administrator", 100, 101)
	s.user(101, "normal", 104, 105, 103)
	s.user(102, "ossec", 101, 104)
	s.user(103, "python", 101)
	s.user(104, "rbac", 104, 102, 103)
	s.user(105, "guest")
	return 100 + len(policies)
}
