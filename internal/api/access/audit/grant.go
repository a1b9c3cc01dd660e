package audit

import (
	"encoding/json"
	"slices"

	"testudo/internal/api/call/rbac"
)

// adminActions lists the actions with which a user can give out permissions.
var adminActions = []string{
	"security:create",
	"security:create_user",
	"security:update",
	"security:update_config",
	"security:edit_run_as",
}

// ManagesUsers reports whether a policy lets its holders give out permissions. The grant of such a
// policy has the kind Administrator.
func ManagesUsers(p rbac.Policy) bool {
	isAdminAction := func(action string) bool { return slices.Contains(adminActions, action) }
	return p.Allows() && slices.ContainsFunc(p.Actions, isAdminAction)
}

// DefinitionManagesUsers is like ManagesUsers, for a policy's JSON. An invalid policy allows nothing.
func DefinitionManagesUsers(definition json.RawMessage) bool {
	p, err := rbac.ParsePolicy(definition)
	return err == nil && ManagesUsers(p)
}
