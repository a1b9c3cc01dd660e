package directory

import (
	"context"
	"crypto/sha256"
	"fmt"
	"math"
	"slices"

	"testudo/internal/api/access/userdb"
	"testudo/internal/api/call/rbac"
)

// policyName returns the name of a policy that AddRole adds.
func policyName(p rbac.Policy) string { return fmt.Sprintf("role_%.6x", sha256.Sum256(p.JSON())) }

// AddRole adds a role with these policies. It shares the policies that exist, because the
// database refuses a second one with the same definition.
func (d *Directory) AddRole(ctx context.Context, name string, policies []rbac.Policy) error {
	existing, err := d.allPolicies(ctx)
	if err != nil {
		return err
	}
	role, err := d.addOne(ctx, "add_role", Args{"name": name})
	if err != nil {
		return err
	}
	for _, p := range policies {
		if err := d.link(ctx, role, p, existing); err != nil {
			return &IncompleteError{"the role " + name + " lacks permissions; remove it and add it again", err}
		}
	}
	return nil
}

// findOrAddPolicy returns the existing policy with the definition p, or else adds one.
func (d *Directory) findOrAddPolicy(ctx context.Context, p rbac.Policy, existing []Item) (Item, error) {
	i := slices.IndexFunc(existing, func(item Item) bool { return slices.Equal(item.Policy.parsed().JSON(), p.JSON()) })
	if i >= 0 {
		return existing[i], nil
	}
	return d.addOne(ctx, "add_policy", Args{"name": policyName(p), "policy": p})
}

// link gives a role a policy.
func (d *Directory) link(ctx context.Context, role Item, p rbac.Policy, existing []Item) error {
	policy, err := d.findOrAddPolicy(ctx, p, existing)
	if err != nil {
		return err
	}
	_, err = d.call(ctx, "set_role_policy", Args{"role_id": ids(role.ID), "policy_ids": ids(policy.ID)})
	return err
}

// RemoveRole removes a role, and the policies that AddRole has added and no other role has.
func (d *Directory) RemoveRole(ctx context.Context, role Item) error {
	policies, err := d.allPolicies(ctx)
	if err != nil {
		return err
	}
	if _, err := d.call(ctx, "remove_roles", Args{"role_ids": ids(role.ID)}); err != nil {
		return err
	}
	for _, p := range policies {
		isUnused := slices.Equal(p.Roles, []int{role.ID}) && p.Name == policyName(p.Policy.parsed())
		if !isUnused {
			continue
		}
		if _, err := d.call(ctx, "remove_policies", Args{"policy_ids": ids(p.ID)}); err != nil {
			return &IncompleteError{"the role is removed, but its policy " + p.Name + " is left", err}
		}
	}
	return nil
}

// The functions below predict the master's refusal of a change (see userdb.ErrExceeds), so that a
// change of several steps isn't begun. A Wazuh master refuses nothing itself.

// CheckUser returns userdb.ErrExceeds unless a caller with the permissions own may create, change
// or take over a user like u.
func (d *Directory) CheckUser(ctx context.Context, own rbac.Permissions, u Item) error {
	db, err := d.readableRoles(ctx, own.Mode())
	if err != nil {
		return err
	}
	hasHiddenRole := slices.ContainsFunc(u.Roles, func(id int) bool { return db.Roles[id] == nil })
	if hasHiddenRole && !db.IsAdministrator(own) {
		return fmt.Errorf("%w; you may not read what these roles allow", userdb.ErrExceeds)
	}
	return db.CheckUser(own, &userdb.User{RunAs: u.RunAs, Roles: u.Roles})
}

// CheckGrant is like CheckUser, for a new role with these policies.
func (d *Directory) CheckGrant(ctx context.Context, own rbac.Permissions, policies []rbac.Policy) error {
	db, err := d.readableRoles(ctx, own.Mode())
	if err != nil {
		return err
	}
	role := &userdb.Role{ID: math.MaxInt}
	for i, p := range policies {
		id := math.MaxInt - i
		db.Policies[id] = &userdb.Definition{JSON: p.JSON()}
		role.Policies = append(role.Policies, id)
	}
	db.Roles[role.ID] = role
	return db.CheckUser(own, &userdb.User{Roles: []int{role.ID}})
}

// readableRoles returns the policies that the caller may read, and the roles that have no others.
func (d *Directory) readableRoles(ctx context.Context, mode rbac.Mode) (*userdb.Snapshot, error) {
	policies, err := d.allPolicies(ctx)
	if err != nil {
		return nil, err
	}
	db := &userdb.Snapshot{Settings: userdb.Settings{Mode: mode}, Roles: map[int]*userdb.Role{}, Policies: map[int]*userdb.Definition{}}
	for _, p := range policies {
		db.Policies[p.ID] = &userdb.Definition{JSON: p.Policy.parsed().JSON()}
	}
	for _, role := range d.Roles {
		if !slices.ContainsFunc(role.Policies, func(id int) bool { return db.Policies[id] == nil }) {
			db.Roles[role.ID] = &userdb.Role{ID: role.ID, Policies: role.Policies}
		}
	}
	return db, nil
}
