package agentapi

import (
	"context"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
)

const agentUninstall = "agent:uninstall"

// checkUninstall implements check_uninstall_permission. An agent with <anti_tampering> lets
// its package be removed only if this call succeeds.
func checkUninstall(_ context.Context, c *dapi.Call, _ struct{}) (result.Result, error) {
	if !c.Permissions.Allows(agentUninstall, noResource+":*") {
		return nil, rbac.Denied(noResource)
	}
	return result.Message("User has permission to uninstall agents")
}
