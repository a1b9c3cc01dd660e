package directory

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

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

// administrator is the ID of the default role that may do everything.
const administrator = 1

// ErrExceeds means that a change would hand out a right that the caller may lack.
var ErrExceeds = errors.New("you can't give rights that you don't have")

// CheckGrant returns ErrExceeds unless a caller with the permissions own may hand out the
// policies. A caller with all rights of the role administrator may hand out any.
func (d *Directory) CheckGrant(ctx context.Context, own rbac.Permissions, policies []rbac.Policy) error {
	return d.exemptAdministrator(ctx, own, checkCovered(own, policies))
}

// CheckRoles is like CheckGrant, for all roles that a user is to have. Taking a role away needs
// the check too, because that role may deny something.
func (d *Directory) CheckRoles(ctx context.Context, own rbac.Permissions, roles []int) error {
	return d.exemptAdministrator(ctx, own, d.checkCovers(ctx, own, roles))
}

// exemptAdministrator returns err, or nil if err is ErrExceeds and own has all rights of the role administrator.
func (d *Directory) exemptAdministrator(ctx context.Context, own rbac.Permissions, err error) error {
	if errors.Is(err, ErrExceeds) && d.checkCovers(ctx, own, []int{administrator}) == nil {
		return nil
	}
	return err
}

// CheckTakeover is like CheckRoles, for a caller who is to learn a user's password.
func (d *Directory) CheckTakeover(ctx context.Context, own rbac.Permissions, u Item) error {
	if u.RunAs { // the user can claim further roles
		return d.checkCovers(ctx, own, []int{administrator})
	}
	return d.CheckRoles(ctx, own, u.Roles)
}

func (d *Directory) checkCovers(ctx context.Context, own rbac.Permissions, roles []int) error {
	policies, err := d.Policies(ctx, Item{Roles: roles})
	if err != nil {
		return err
	}
	hasHiddenRole := slices.ContainsFunc(roles, func(id int) bool { return withID(d.Roles, id).Policies == nil })
	if hasHiddenRole || slices.ContainsFunc(policies, Policy.IsHidden) {
		return fmt.Errorf("%w, and you may not read what these roles allow", ErrExceeds)
	}
	parsed := make([]rbac.Policy, len(policies))
	for i, p := range policies {
		parsed[i] = p.parsed()
	}
	return checkCovered(own, parsed)
}

func checkCovered(own rbac.Permissions, policies []rbac.Policy) error {
	granted, err := rbac.Merge(own.Mode(), policies)
	if err != nil {
		return err
	}
	if err := own.Covers(granted); err != nil {
		return fmt.Errorf("%w: %w", ErrExceeds, err)
	}
	return nil
}
