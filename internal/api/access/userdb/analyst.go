package userdb

import (
	"context"
	"slices"
)

const (
	// analystID is the id of the role analyst and of its own policy. It is reserved, and far from
	// those of Wazuh's defaults.
	analystID = 80
	readonly  = 2

	analystName  = "analyst"
	triagePolicy = "alerts_triage_agents"
)

var triageDefinition = allow("alert:triage", "agent:id:* agent:group:*")

// analyst returns a role that has the policies of readonly, and works on the inbox.
func (s *Snapshot) analyst() (*Role, *Definition) {
	policies := append(slices.Clone(s.Roles[readonly].Policies), analystID)
	role := &Role{ID: analystID, Name: analystName, Policies: policies}
	policy := &Definition{ID: analystID, Name: triagePolicy, JSON: triageDefinition}
	return role, policy
}

// lacksAnalyst reports whether the role is absent, and no other role or policy has its ids or names.
func (s *Snapshot) lacksAnalyst() bool {
	if s.Roles[analystID] != nil || s.Policies[analystID] != nil || s.Roles[readonly] == nil {
		return false
	}
	for _, r := range s.Roles {
		if r.Name == analystName {
			return false
		}
	}
	for _, p := range s.Policies {
		if p.Name == triagePolicy || slices.Equal(p.JSON, triageDefinition) {
			return false
		}
	}
	return true
}

// addAnalyst adds the role to a database of Wazuh or of Testudo before 0.4. It returns the new content, or
// the argument "before" if the change fails.
func (s *Store) addAnalyst(ctx context.Context, before *Snapshot) *Snapshot {
	if !s.cfg.AddsAnalyst || !before.lacksAnalyst() {
		return before
	}
	if s.noAnalyst.Swap(true) { // another call is adding it, or has failed
		return before
	}
	after, err := s.Update(ctx, (*Tx).insertAnalyst)
	s.noAnalyst.Store(err != nil && ctx.Err() == nil) // Update has logged the error
	if err != nil {
		return before
	}
	return after
}

func (tx *Tx) insertAnalyst() error {
	if !tx.Before.lacksAnalyst() {
		return nil
	}
	role, policy := tx.Before.analyst()
	if err := tx.insertDefinition(Policies, policy); err != nil {
		return err
	}
	if err := tx.insertRole(role); err != nil {
		return err
	}
	for level, id := range role.Policies {
		if err := tx.insertLink(RolePolicies, analystID, id, level); err != nil {
			return err
		}
	}
	return nil
}
