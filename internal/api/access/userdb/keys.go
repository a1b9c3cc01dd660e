package userdb

import (
	"slices"

	"testudo/internal/api/call/rbac"
)

// This file withholds agents' keys from read-only roles (docs/reference/access.md#agents-keys). It
// stores nothing, so it applies to the database of any release, and Wazuh can still use the file.

const agentRead = "agent:read"

// agentChanges lists the actions that make a role one that manages agents.
var agentChanges = []string{
	"agent:create", "agent:delete", "agent:modify_group", "agent:reconnect", "agent:restart", "agent:uninstall", "agent:upgrade",
}

// keyAccess derives the policies about agents' keys from a user's roles.
type keyAccess struct {
	isLimited bool          // one of the roles reads agents, but not their keys
	policies  []rbac.Policy // the policies about agent:read that also apply to keys
}

// addRole takes the policies of the user's next role.
func (k *keyAccess) addRole(mode rbac.Mode, role *Role, policies []rbac.Policy) {
	changesAgents := func(p rbac.Policy) bool {
		return p.Allows() && slices.ContainsFunc(p.Actions, func(action string) bool { return slices.Contains(agentChanges, action) })
	}
	// In black mode, a custom role may change agents without a policy that says so.
	isReadOnly := (mode != rbac.Black || role.ID < FirstID) && !slices.ContainsFunc(policies, changesAgents)
	for _, p := range policies {
		switch {
		case !slices.Contains(p.Actions, agentRead):
		case isReadOnly && p.Allows():
			k.isLimited = true
		default:
			p.Actions = []string{rbac.ReadKey}
			k.policies = append(k.policies, p)
		}
	}
}

// defaults returns the policies that precede the user's own, which may name rbac.ReadKey themselves.
func (k *keyAccess) defaults() []rbac.Policy {
	if !k.isLimited {
		return nil
	}
	denial := rbac.Policy{Actions: []string{rbac.ReadKey}, Resources: []string{"agent:id:*"}, Effect: "deny"}
	return slices.Insert(k.policies, 0, denial)
}
