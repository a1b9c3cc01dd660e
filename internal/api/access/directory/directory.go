// Package directory lists and changes users and roles by their names, through the API's functions.
// It serves "testudo users" and the web UI (docs/users.md).
package directory

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"testudo/internal/api/access/audit"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/contract"
)

// Item is a user, a role, a policy or a security rule, as the API's functions return them.
type Item struct {
	ID                     int
	Name, Username         string
	RunAs                  bool `json:"allow_run_as"`
	IsLocked               bool `json:"locked"`
	Roles, Users, Policies []int
	Rules                  []int
	Policy                 Policy
	Rule                   json.RawMessage
}

// Policy is one of the policies of a user's roles.
type Policy struct {
	Effect    string   `json:"effect"`
	Actions   []string `json:"actions"`
	Resources []string `json:"resources"`
}

// IsHidden reports whether the caller may not read the policy.
func (p Policy) IsHidden() bool { return p.Actions == nil }

func (p Policy) parsed() rbac.Policy {
	return rbac.Policy{Effect: p.Effect, Actions: p.Actions, Resources: p.Resources}
}

// Args are the named arguments of a function.
type Args map[string]any

// Caller runs a function of the module wazuh.security. A failed item is an error.
type Caller func(ctx context.Context, function string, args Args) ([]Item, error)

// IncompleteError is the error of a change that has several steps, of which some may be made.
type IncompleteError struct {
	Left string // says what state the change has left
	Err  error
}

func (e *IncompleteError) Error() string { return e.Left + ": " + e.Err.Error() }
func (e *IncompleteError) Unwrap() error { return e.Err }

// Directory holds the users and roles that the caller may read, and changes them.
type Directory struct {
	Users, Roles []Item
	policies     []Item // nil until allPolicies has read them
	call         Caller
}

// Open reads the users and roles.
func Open(ctx context.Context, call Caller) (_ *Directory, err error) {
	d := &Directory{call: call}
	if d.Users, err = d.list(ctx, "get_users"); err != nil {
		return nil, err
	}
	if d.Roles, err = d.list(ctx, "get_roles"); err != nil {
		return nil, err
	}
	return d, nil
}

// maxPage is the largest page of a list. It exceeds the limit of objects.
const maxPage = 100000

func (d *Directory) list(ctx context.Context, function string) ([]Item, error) {
	return d.call(ctx, function, Args{"limit": maxPage})
}

func (d *Directory) allPolicies(ctx context.Context) (_ []Item, err error) {
	if d.policies == nil {
		d.policies, err = d.list(ctx, "get_policies")
	}
	return d.policies, err
}

// addOne calls a function that adds an object, and returns the object.
func (d *Directory) addOne(ctx context.Context, function string, args Args) (Item, error) {
	added, err := d.call(ctx, function, args)
	if err != nil {
		return Item{}, err
	}
	if len(added) == 0 {
		return Item{}, errors.New("the master's answer doesn't name what it has added")
	}
	return added[0], nil
}

// CheckUserName returns an error unless the API takes the name for a new user.
func CheckUserName(name string) error { return checkName("user", name, 4) }

// CheckRoleName is like CheckUserName, for a role.
func CheckRoleName(name string) error { return checkName("role", name, 1) }

func checkName(kind, name string, shortest int) error {
	length := utf8.RuneCountInString(name)
	if length < shortest || length > 64 || !contract.Format("names").Check(name, "") {
		return fmt.Errorf("a %s's name has %d to 64 letters, digits or characters of _-.%%", kind, shortest)
	}
	return nil
}

func ids(id int) []string { return []string{strconv.Itoa(id)} }

// withID returns the item with an ID. If the caller may not read it, the result has the ID as its name.
func withID(items []Item, id int) Item {
	if i := slices.IndexFunc(items, func(item Item) bool { return item.ID == id }); i >= 0 {
		return items[i]
	}
	return Item{ID: id, Name: strconv.Itoa(id)}
}

// NamesOf returns the names of the items with the given IDs.
func NamesOf(items []Item, ids []int) []string {
	names := make([]string, len(ids))
	for i, id := range ids {
		item := withID(items, id)
		names[i] = cmp.Or(item.Username, item.Name)
	}
	return names
}

// User returns the named user.
func (d *Directory) User(name string) (Item, error) {
	if i := slices.IndexFunc(d.Users, func(u Item) bool { return u.Username == name }); i >= 0 {
		return d.Users[i], nil
	}
	if len(d.Users) == 0 { // the reserved users always exist
		return Item{}, errors.New("the user who has logged in may not read users; that needs the role administrator or users_admin")
	}
	return Item{}, fmt.Errorf("the API has no user %q; its users are %.200s", name, allNames(d.Users))
}

// Role returns the named role, or false.
func (d *Directory) Role(name string) (Item, bool) {
	i := slices.IndexFunc(d.Roles, func(role Item) bool { return role.Name == name })
	if i < 0 {
		return Item{}, false
	}
	return d.Roles[i], true
}

// RoleIDs returns the IDs of the named roles.
func (d *Directory) RoleIDs(names []string) ([]int, error) {
	roles := make([]int, len(names))
	for n, name := range names {
		role, ok := d.Role(name)
		if !ok {
			return nil, fmt.Errorf("the API has no role %q; its roles are %.200s", name, allNames(d.Roles))
		}
		roles[n] = role.ID
	}
	return roles, nil
}

func allNames(items []Item) string {
	names := make([]string, len(items))
	for i, item := range items {
		names[i] = cmp.Or(item.Username, item.Name)
	}
	return cmp.Or(strings.Join(names, ", "), "hidden from this user")
}

// Policies returns the policies of a user's roles, in the order in which they apply. A policy that
// the caller may not read is empty.
func (d *Directory) Policies(ctx context.Context, u Item) (policies []Policy, err error) {
	all, err := d.allPolicies(ctx)
	if err != nil {
		return nil, err
	}
	for _, role := range u.Roles {
		for _, id := range withID(d.Roles, role).Policies {
			policies = append(policies, withID(all, id).Policy)
		}
	}
	return policies, nil
}

// ManagesUsers reports whether one of the named roles lets its holders give out permissions.
func (d *Directory) ManagesUsers(ctx context.Context, roles []string) (bool, error) {
	roleIDs, err := d.RoleIDs(roles)
	if err != nil {
		return false, err
	}
	policies, err := d.Policies(ctx, Item{Roles: roleIDs})
	manages := func(p Policy) bool { return audit.ManagesUsers(p.parsed()) }
	return slices.ContainsFunc(policies, manages), err
}

// Add adds a user with the given roles. If it can't give them, it removes the user again.
func (d *Directory) Add(ctx context.Context, name, password string, roles []int) (Item, error) {
	added, err := d.addOne(ctx, "create_user", Args{"username": name, "password": password})
	if err != nil {
		return Item{}, err
	}
	err = d.setRoles(ctx, &added, roles)
	if err != nil && d.Remove(ctx, added) == nil {
		return Item{}, err
	}
	if err != nil {
		return Item{}, &IncompleteError{fmt.Sprintf("%s was added, but lacks roles; see 'testudo users roles %[1]s'", name), err}
	}
	return added, nil
}

// Remove removes a user, which ends the user's tokens.
func (d *Directory) Remove(ctx context.Context, u Item) error {
	_, err := d.call(ctx, "remove_users", Args{"user_ids": ids(u.ID)})
	return err
}

// SetPassword sets a user's password, which ends the user's tokens.
func (d *Directory) SetPassword(ctx context.Context, u Item, password string) error {
	_, err := d.call(ctx, "update_user", Args{"user_id": ids(u.ID), "password": password})
	return err
}

// RolesAfter returns the roles that a user would have after ChangeRoles.
func (d *Directory) RolesAfter(u Item, set, add, remove []string) ([]int, error) {
	named, addErr := d.RoleIDs(slices.Concat(set, add))
	removed, removeErr := d.RoleIDs(remove)
	if err := cmp.Or(addErr, removeErr); err != nil {
		return nil, err
	}
	if len(set) == 0 {
		named = slices.Concat(u.Roles, named)
	}
	var roles []int
	for _, id := range named {
		if !slices.Contains(removed, id) && !slices.Contains(roles, id) {
			roles = append(roles, id)
		}
	}
	return roles, nil
}

// ChangeRoles replaces a user's roles with set, unless that is empty, and then adds and removes
// roles. It returns the changed user.
func (d *Directory) ChangeRoles(ctx context.Context, name string, set, add, remove []string) (Item, error) {
	u, err := d.User(name)
	if err != nil {
		return u, err
	}
	wanted, err := d.RolesAfter(u, set, add, remove)
	if err != nil {
		return u, err
	}
	if err := d.setRoles(ctx, &u, wanted); err != nil {
		return u, &IncompleteError{fmt.Sprintf("the change may be incomplete, see 'testudo users roles %s'", name), err}
	}
	return u, nil
}

// setRoles gives a user exactly these roles, in this order. It takes roles away last, so that
// callers who change their own roles can finish.
func (d *Directory) setRoles(ctx context.Context, u *Item, wanted []int) (err error) {
	change := func(function string, role int) {
		if err == nil {
			_, err = d.call(ctx, function, Args{"user_id": ids(u.ID), "role_ids": ids(role)})
		}
	}
	var placed []int
	rest := u.Roles // the old roles that can still stay where they are
	for _, role := range wanted {
		if slices.Contains(placed, role) {
			continue
		}
		placed = append(placed, role)
		if i := slices.Index(rest, role); i >= 0 {
			rest = rest[i+1:]
			continue
		}
		rest = nil
		if slices.Contains(u.Roles, role) {
			change("remove_user_role", role)
		}
		change("set_user_role", role)
	}
	for _, role := range u.Roles {
		if !slices.Contains(placed, role) {
			change("remove_user_role", role)
		}
	}
	u.Roles = placed
	return err
}
