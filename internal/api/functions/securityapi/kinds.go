package securityapi

import (
	"encoding/json"

	"testudo/internal/api/access/userdb"
	"testudo/internal/installation/errcode"
)

// kind describes how the API presents users, roles, policies or rules.
type kind struct {
	userdb.Kind
	one, many string       // singular and plural noun, for messages
	fields    []string     // an item's fields; a list can be sorted by the first two
	absent    errcode.Code // error for an id that doesn't exist
	reserved  errcode.Code // error for a reserved id, which can't be deleted

	// item returns an existing object as it appears in answers.
	item func(s *userdb.Snapshot, id int) any
}

var (
	users = &kind{
		Kind: userdb.Users, one: "user", many: "users", fields: []string{"id", "username", "allow_run_as", "roles"},
		absent: errcode.UserAbsent, reserved: errcode.UserReserved, item: userItem,
	}
	roles = &kind{
		Kind: userdb.Roles, one: "role", many: "roles", fields: []string{"id", "name", "policies", "users", "rules"},
		absent: errcode.RoleAbsent, reserved: errcode.ReservedID, item: roleItem,
	}
	policies = &kind{
		Kind: userdb.Policies, one: "policy", many: "policies", fields: []string{"id", "name", "policy", "roles"},
		absent: errcode.PolicyAbsent, reserved: errcode.ReservedID, item: policyItem,
	}
	rules = &kind{
		Kind: userdb.Rules, one: "security rule", many: "security rules", fields: []string{"id", "name", "rule", "roles"},
		absent: errcode.SecurityRuleAbsent, reserved: errcode.ReservedID, item: ruleItem,
	}
)

// resource returns the resource type in policies, such as "user:id".
func (k *kind) resource() string { return k.Singular() + ":id" }

// userJSON is a user as shown in an API response. Lists are searched and sorted in this
// form, so that no query can reach a password hash. R is either a role id or a whole role.
type userJSON[R any] struct {
	ID    int    `json:"id"`
	Name  string `json:"username"`
	RunAs bool   `json:"allow_run_as"`
	Roles []R    `json:"roles"`

	IsLocked bool `json:"locked,omitempty"`
}

// definitionJSON is a policy or a rule in an answer.
type definitionJSON struct {
	ID     int             `json:"id"`
	Name   string          `json:"name"`
	Policy json.RawMessage `json:"policy,omitzero"`
	Rule   json.RawMessage `json:"rule,omitzero"`
	Roles  []int           `json:"roles,omitzero"` // nil when the object is nested in a role
}

func userItem(s *userdb.Snapshot, id int) any {
	u := s.Users[id]
	return userJSON[int]{u.ID, u.Name, u.RunAs, notNull(u.Roles), u.IsLocked()}
}

func roleItem(s *userdb.Snapshot, id int) any {
	r := s.Roles[id]
	return struct {
		ID       int    `json:"id"`
		Name     string `json:"name"`
		Policies []int  `json:"policies"`
		Users    []int  `json:"users"`
		Rules    []int  `json:"rules"`
	}{r.ID, r.Name, notNull(r.Policies), notNull(r.Users), notNull(r.Rules)}
}

func policyItem(s *userdb.Snapshot, id int) any {
	p := s.Policies[id]
	return definitionJSON{ID: id, Name: p.Name, Policy: p.JSON, Roles: notNull(p.Roles)}
}

func ruleItem(s *userdb.Snapshot, id int) any {
	r := s.Rules[id]
	return definitionJSON{ID: id, Name: r.Name, Rule: r.JSON, Roles: notNull(r.Roles)}
}

// notNull makes an empty list encode as [].
func notNull(ids []int) []int {
	if ids == nil {
		return []int{}
	}
	return ids
}
