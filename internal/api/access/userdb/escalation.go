package userdb

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"testudo/internal/api/call/rbac"
)

// This file holds the rule against privilege escalation: nobody grants a right that they lack, or
// changes a user who has one (docs/reference/access.md#nobody-gives-more-than-they-have). It compares
// the database before and after a change, so it covers every kind of change.

// ErrExceeds means that a change concerns a right that the caller lacks.
var ErrExceeds = errors.New("you can't give rights that you don't have, or change a user or role that has them")

var (
	errRunAs  = errors.New("a user with allow_run_as can claim any role that a rule gives")
	errDenial = errors.New("a rule gives a role that denies something, which may also apply to an administrator")
)

// IsAdministrator reports whether own has all rights of the role administrator. Such a caller may
// make any change, and so can also give actions that no default policy names.
func (s *Snapshot) IsAdministrator(own rbac.Permissions) bool {
	if s.Roles[administrator] == nil {
		return own.IsUnlimited()
	}
	return s.covers(own, []int{administrator}) == nil
}

// CheckUser returns ErrExceeds unless a caller with the permissions own may create, change or take
// over a user like u.
func (s *Snapshot) CheckUser(own rbac.Permissions, u *User) error {
	if s.IsAdministrator(own) {
		return nil
	}
	return exceeds(newCoverage(s, own).user(u))
}

// CheckChange returns ErrExceeds unless a caller with the permissions own may turn s into after.
// tokens lists the roles of each API token. Don't call it for an administrator, who is exempt.
func (s *Snapshot) CheckChange(own rbac.Permissions, after *Snapshot, tokens [][]int) error {
	if err := newCoverage(s, own).changesFrom(after, tokens); err != nil {
		return exceeds(err)
	}
	return exceeds(newCoverage(after, own).changesFrom(s, tokens))
}

func exceeds(reason error) error {
	if reason == nil {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrExceeds, reason)
}

// covers returns an error unless own allows everything that the roles allow together.
func (s *Snapshot) covers(own rbac.Permissions, roles []int) error {
	granted, err := s.Permissions(roles)
	if err != nil {
		return err
	}
	return own.Covers(granted)
}

// coverage compares a caller's permissions with those in one snapshot.
type coverage struct {
	db      *Snapshot
	own     rbac.Permissions
	covered map[string]bool // lists of roles that have passed; many users share one
}

func newCoverage(db *Snapshot, own rbac.Permissions) coverage {
	return coverage{db, own, map[string]bool{}}
}

func (c coverage) roles(ids []int) error {
	key := fmt.Sprint(ids)
	if c.covered[key] {
		return nil
	}
	err := c.db.covers(c.own, ids)
	c.covered[key] = err == nil
	return err
}

// user counts a user with the run_as flag as an administrator, because that user also gets the
// roles of rules that are added later.
func (c coverage) user(u *User) error {
	if u.RunAs {
		return errRunAs
	}
	return c.roles(u.heldRoles())
}

// changesFrom checks each role, user and API token that is different or absent in other.
func (c coverage) changesFrom(other *Snapshot, tokens [][]int) error {
	redefined, err := c.changedRoles(other)
	if err != nil {
		return err
	}
	isRedefined := func(role int) bool { return redefined[role] }
	for _, id := range c.db.IDs(Users) {
		u := c.db.Users[id]
		if c.db.hasSameUser(other, u) && !slices.ContainsFunc(u.heldRoles(), isRedefined) {
			continue
		}
		if err := c.user(u); err != nil {
			return fmt.Errorf("user %s: %w", u.Name, err)
		}
	}
	for _, roles := range tokens {
		if !slices.ContainsFunc(roles, isRedefined) {
			continue
		}
		if err := c.roles(roles); err != nil {
			return fmt.Errorf("an API token: %w", err)
		}
	}
	return nil
}

// changedRoles checks each role that is different or absent in other. It returns those whose policies differ.
func (c coverage) changedRoles(other *Snapshot) (redefined map[int]bool, _ error) {
	redefined = map[int]bool{}
	changesClaims := false
	for _, id := range c.db.IDs(Roles) {
		role := c.db.Roles[id]
		theirs := other.Roles[id]
		redefined[id] = theirs == nil || !sameDefinitions(role.Policies, c.db.Policies, theirs.Policies, other.Policies)
		if !redefined[id] && c.db.hasSameRole(other, role) {
			continue
		}
		if err := c.roles([]int{id}); err != nil {
			return nil, fmt.Errorf("role %s: %w", role.Name, err)
		}
		changesClaims = changesClaims || len(role.Rules) > 0
	}
	// Nobody knows which rules match one person together. Without a denial that doesn't matter,
	// because each role then adds only its own rights.
	if changesClaims && c.db.rulesGiveDenial() {
		return nil, errDenial
	}
	return redefined, nil
}

// hasSameUser reports whether other has u unchanged. A revocation counts as a change.
func (s *Snapshot) hasSameUser(other *Snapshot, u *User) bool {
	theirs := other.Users[u.ID]
	tokens := subject{scopeUser, u.ID}
	return theirs != nil && u.Name == theirs.Name && u.Hash == theirs.Hash && u.RunAs == theirs.RunAs &&
		slices.Equal(u.Roles, theirs.Roles) && s.revoked[tokens].Equal(other.revoked[tokens])
}

// hasSameRole is like hasSameUser, for a role that other has. It ignores the policies.
func (s *Snapshot) hasSameRole(other *Snapshot, role *Role) bool {
	theirs := other.Roles[role.ID]
	tokens := subject{scopeRole, role.ID}
	return role.Name == theirs.Name && sameDefinitions(role.Rules, s.Rules, theirs.Rules, other.Rules) &&
		s.revoked[tokens].Equal(other.revoked[tokens])
}

// sameDefinitions reports whether two lists of policies or rules have the same content in the same order.
func sameDefinitions(ids []int, all map[int]*Definition, otherIDs []int, others map[int]*Definition) bool {
	return slices.EqualFunc(ids, otherIDs, func(id, otherID int) bool { return bytes.Equal(all[id].JSON, others[otherID].JSON) })
}

// rulesGiveDenial reports whether a security rule gives a role that denies something.
func (s *Snapshot) rulesGiveDenial() bool {
	for _, role := range s.Roles {
		if len(role.Rules) > 0 && s.Denies(role) {
			return true
		}
	}
	return false
}

// Denies reports whether a role can take away a right that its holder would have without it. Besides a
// policy that denies something, that is a read-only role in black mode, which withholds agents' keys.
func (s *Snapshot) Denies(role *Role) bool {
	policies := make([]rbac.Policy, len(role.Policies))
	for i, id := range role.Policies {
		if json.Unmarshal(s.Policies[id].JSON, &policies[i]) != nil || !policies[i].Allows() {
			return true
		}
	}
	var keys keyAccess
	keys.addRole(s.Settings.Mode, role, policies)
	return s.Settings.Mode == rbac.Black && keys.isLimited
}
