package userdb

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/errcode"
)

// FirstID is the id of the first user, role, policy or rule that is created through the
// API. Lower ids are reserved.
const FirstID = 100

// maxPolicyBytes limits the policy JSON that is decoded for one user. The database's size
// doesn't bound it, because many roles can share one policy.
const maxPolicyBytes = 16 << 20

// User is a user of the API.
type User struct {
	ID    int
	Name  string
	Hash  string `json:"-"` // password hash
	RunAs bool   // may log in with an authorization context
	Roles []int  // in the order in which they apply

	created string
}

// Created returns when the user was created, or the zero time if that is unknown.
func (u *User) Created() time.Time {
	created, _ := time.Parse(timeLayout, u.created)
	return created
}

// Role is a named list of policies.
type Role struct {
	ID       int
	Name     string
	Policies []int // in the order in which they apply
	Rules    []int // ids in ascending order
	Users    []int // user ids in ascending order

	created string
}

// Definition is a policy or a security rule.
type Definition struct {
	ID    int
	Name  string
	JSON  json.RawMessage
	Roles []int // role ids, in ascending order

	created   string
	confirmed string // of a rule: the digest in confirmedTable, or ""
}

// Snapshot is the content of the database and the settings at one moment. It is shared,
// so callers must not modify any part of it. The maps are keyed by id.
type Snapshot struct {
	// Version changes whenever the content of the Store changes.
	Version  uint64
	Settings Settings

	Users    map[int]*User
	Roles    map[int]*Role
	Policies map[int]*Definition
	Rules    map[int]*Definition

	byName  map[string]*User
	revoked map[subject]time.Time    // tokens issued up to this time are invalid
	removed map[string]removedPerson // by name
	ended   map[string]endedSession  // by session
}

func newSnapshot() *Snapshot {
	return &Snapshot{
		Users: map[int]*User{}, Roles: map[int]*Role{}, Policies: map[int]*Definition{}, Rules: map[int]*Definition{},
		byName: map[string]*User{}, revoked: map[subject]time.Time{}, removed: map[string]removedPerson{},
		ended: map[string]endedSession{},
	}
}

// User returns the user with the given name, or nil.
func (s *Snapshot) User(name string) *User { return s.byName[name] }

// IDs returns the ids of all objects of a kind, in ascending order.
func (s *Snapshot) IDs(k Kind) []int {
	switch k {
	case Users:
		return slices.Sorted(maps.Keys(s.Users))
	case Roles:
		return slices.Sorted(maps.Keys(s.Roles))
	case Policies:
		return slices.Sorted(maps.Keys(s.Policies))
	default:
		return slices.Sorted(maps.Keys(s.Rules))
	}
}

// Has reports whether an object exists.
func (s *Snapshot) Has(k Kind, id int) bool {
	switch k {
	case Users:
		return s.Users[id] != nil
	case Roles:
		return s.Roles[id] != nil
	case Policies:
		return s.Policies[id] != nil
	default:
		return s.Rules[id] != nil
	}
}

// RolesFor returns the roles that a login gets. If the authorization context is nil or
// empty, these are the user's linked roles. Otherwise they are the roles with a rule
// that matches the context, in ascending order; the caller must then check User.RunAs.
func (s *Snapshot) RolesFor(u *User, context *rbac.Context) []int {
	roles := []int{}
	if context == nil || context.Empty() {
		return append(roles, u.Roles...)
	}
	for id, d := range s.Rules {
		if len(d.Roles) == 0 || id < FirstID && u.ID != dashboardUser {
			continue
		}
		// Wazuh may have stored a rule beyond our limits. Such a rule grants nothing.
		if rule, err := rbac.ParseStoredRule(d.JSON); err == nil && rule.Matches(context) {
			roles = append(roles, d.Roles...)
		}
	}
	slices.Sort(roles)
	return slices.Compact(roles)
}

// Permissions merges the policies of the given roles, using the RBAC mode from the
// settings. It skips roles that don't exist. The error is errcode.BadResources. It decodes
// each policy, so callers should cache the result until Version changes.
func (s *Snapshot) Permissions(roles []int) (rbac.Permissions, error) {
	var policies []rbac.Policy
	var keys keyAccess
	size := 0
	for _, id := range roles {
		role := s.Roles[id]
		if role == nil {
			continue
		}
		first := len(policies)
		for _, id := range role.Policies {
			if size += len(s.Policies[id].JSON); size > maxPolicyBytes {
				return rbac.Permissions{}, errcode.New(errcode.BadResources, "the policies are too large")
			}
			var p rbac.Policy
			if err := json.Unmarshal(s.Policies[id].JSON, &p); err != nil {
				return rbac.Permissions{}, errcode.Wrap(errcode.BadResources, nil, err)
			}
			policies = append(policies, p)
		}
		keys.addRole(s.Settings.Mode, role, policies[first:])
	}
	return rbac.Merge(s.Settings.Mode, append(keys.defaults(), policies...))
}
