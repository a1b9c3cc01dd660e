package operation

import (
	"context"
	"encoding/json"
	"slices"
	"sort"
	"strconv"

	"testudo/internal/api/access/audit"
	"testudo/internal/api/access/userdb"
	"testudo/internal/api/call/rbac"
)

// This file finds the requests that make an administrator. If a look-up fails, it assumes that they do.

// securityItem holds the members of a role, policy or security rule that lead to permissions.
type securityItem struct {
	ID              int
	Roles, Policies []int
	Policy          json.RawMessage
}

// makesAdministrator reports whether a request can give someone the permission to manage users.
func (f finder) makesAdministrator(ctx context.Context, q *request) bool {
	switch q.op.ID {
	case "addUserRoles":
		return f.leadsToAdminPolicy(ctx, roleNames, idsIn(q.params["role_ids"]))
	case "addRoleRules":
		return f.leadsToAdminPolicy(ctx, roleNames, idsIn(q.params["role_id"]))
	case "addRolePolicies":
		return f.leadsToAdminPolicy(ctx, policyNames, idsIn(q.params["policy_ids"]))
	case "updatePolicy":
		return audit.DefinitionManagesUsers(q.members.Get("policy"))
	case "updateSecurityRule":
		return q.members.Get("rule") != nil && f.leadsToAdminPolicy(ctx, ruleNames, idsIn(q.params["rule_id"]))
	case "setRunAs": // the user can then state any claims
		return q.params.flag("allow_run_as") && f.anyClaimMakesAdministrator(ctx)
	case "updateSecurityConfig": // this mode allows all actions that no policy denies
		mode := q.members.Get("rbac_mode")
		return mode != nil && plainText(mode) == string(rbac.Black)
	}
	return false
}

// leadsToAdminPolicy follows security rules to their roles, and roles to their policies. It reports
// whether one of the policies manages users.
func (f finder) leadsToAdminPolicy(ctx context.Context, d directory, ids []string) bool {
	if len(ids) == 0 {
		return false
	}
	found := f.securityItems(ctx, d, ids)
	var roles, policies []int
	for _, item := range found {
		roles = append(roles, item.Roles...)
		policies = append(policies, item.Policies...)
	}
	switch {
	case len(found) == 0:
		return true
	case d == ruleNames:
		return f.leadsToAdminPolicy(ctx, roleNames, distinctIDs(roles))
	case d == roleNames:
		return f.leadsToAdminPolicy(ctx, policyNames, distinctIDs(policies))
	}
	return slices.ContainsFunc(found, func(item securityItem) bool { return audit.DefinitionManagesUsers(item.Policy) })
}

// anyClaimMakesAdministrator reports whether a security rule gives a role that manages users.
func (f finder) anyClaimMakesAdministrator(ctx context.Context) bool {
	rules := f.securityItems(ctx, ruleNames, nil)
	var roles []int
	for _, rule := range rules {
		if rule.ID >= userdb.FirstID { // the default rules apply only to the dashboard's user
			roles = append(roles, rule.Roles...)
		}
	}
	return len(rules) == 0 || f.leadsToAdminPolicy(ctx, roleNames, distinctIDs(roles))
}

// securityItems is like find, but decodes the objects.
func (f finder) securityItems(ctx context.Context, d directory, ids []string) []securityItem {
	found := f.find(ctx, d, ids)
	decoded := make([]securityItem, len(found))
	for i, text := range found {
		if json.Unmarshal(text, &decoded[i]) != nil {
			return nil
		}
	}
	return decoded
}

func distinctIDs(ids []int) []string {
	texts := make([]string, len(ids))
	for i, id := range ids {
		texts[i] = strconv.Itoa(id)
	}
	sort.Strings(texts)
	return slices.Compact(texts)
}
