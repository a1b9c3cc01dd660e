package operation

import (
	"net/http"

	"testudo/internal/api/access/audit"
	"testudo/internal/api/contract"
	"testudo/internal/api/functions/inbox"
)

// This file says which requests are changes, and gives their audit records a title.

var (
	routine  = audit.Routine.Titled
	access   = audit.Access.Titled
	noChange = audit.Change{}
)

// changes has a row for each operation that isn't a GET or a login, by its ID.
var changes = map[string]audit.Change{
	"runLogtest":        noChange,
	"endLogtestSession": noChange,
	"checkFileText":     noChange,
	"ingestEvents":      noChange,
	runCommand:          routine("Run command"), // see Commands

	"addAgent":              routine("Add agent"),
	"insertAgent":           routine("Add agent"),
	"quickAddAgent":         routine("Add agent"),
	"deleteAgents":          routine("Remove agents"),
	"addAgentToGroup":       routine("Add agents to group"),
	"addAgentsToGroup":      routine("Add agents to group"),
	"removeAgentFromGroup":  routine("Remove agents from groups"),
	"removeAgentFromGroups": routine("Remove agents from groups"),
	"removeAgentsFromGroup": routine("Remove agents from groups"),
	"restartAgent":          routine("Restart agents"),
	"restartAgents":         routine("Restart agents"),
	"restartGroupAgents":    routine("Restart agents"),
	"restartNodeAgents":     routine("Restart agents"),
	"reconnectAgents":       routine("Reconnect agents"),
	"upgradeAgents":         routine("Upgrade agents"),
	"upgradeAgentsCustom":   routine("Upgrade agents"),
	"runActiveResponse":     routine("Run active response"),
	"addBlock":              routine("Block address"),
	"liftBlock":             routine("Lift block"),
	"runRootcheck":          routine("Start rootcheck scan"),
	"clearRootcheck":        routine("Clear rootcheck results"),
	"clearAllRootcheck":     routine("Clear rootcheck results"),
	"runSyscheck":           routine("Start file integrity scan"),
	"clearSyscheck":         routine("Clear file integrity results"),
	"clearAllSyscheck":      routine("Clear file integrity results"),

	"createGroup":         routine("Add group"),
	"deleteGroups":        routine("Remove groups"),
	"setGroupEphemeral":   routine("Change ephemeral group"),
	"unsetGroupEphemeral": routine("Change ephemeral group"),
	"putGroupConfig":      routine("Write group configuration"),
	"putRuleFile":         routine("Write rule file"),
	"deleteRuleFile":      routine("Remove rule file"),
	"putDecoderFile":      routine("Write decoder file"),
	"deleteDecoderFile":   routine("Remove decoder file"),
	"putListFile":         routine("Write list"),
	"deleteListFile":      routine("Remove list"),
	"putFileText":         routine("Write file"),
	"deleteFileText":      routine("Remove file"),
	"addSilence":          routine("Add silence"),
	"setSilenceExpiry":    routine("Change expiry of silence"),
	"removeSilence":       routine("Remove silence"),

	"updateSettings":    routine("Change settings"),
	"addDestination":    routine("Add destination"),
	"editDestination":   routine("Edit destination"),
	"removeDestination": routine("Remove destination"),
	"testDestination":   routine("Test destination"),

	"addTrustedAddress":    routine("Trust address"),
	"removeTrustedAddress": routine("Remove trusted address"),

	"putManagerConfig": routine("Write settings"),
	"putNodeConfig":    routine("Write settings"),
	"restartManager":   routine("Restart nodes"),
	"restartNodes":     routine("Restart nodes"),
	"reloadManager":    routine("Reload ruleset"),
	"reloadNodes":      routine("Reload ruleset"),

	"dismissChecklistItem": routine("Dismiss item of checklist"),
	"restoreChecklistItem": routine("Bring back item of checklist"),

	"acceptFindings":       routine("Accept findings"),
	"revokeAcceptance":     routine("Revoke acceptance"),
	"runVulnerabilityScan": routine("Start vulnerability scan"),
	"acceptSource":         routine("Accept source"),
	"acceptKind":           routine("Accept missing events"),
	"revokeKind":           routine("Revoke acceptance of missing events"),
	triageAlerts:           routine("Triage alerts"), // see triageChanges

	"logOut":               routine("Log out everywhere"),
	"revokeAllTokens":      access("Revoke all tokens"),
	addAPIToken:            access("Add API token"),
	"removeAPIToken":       access("Remove API token"),
	"createUser":           access("Add user"),
	"deleteUsers":          access("Remove users"),
	"updateUser":           access("Set password"),
	"changeOwnPassword":    access("Change own password"),
	"setRunAs":             access("Set run_as of user"),
	"addUserRoles":         access("Give roles to user"),
	"removeUserRoles":      access("Take roles from user"),
	"createRole":           access("Add role"),
	"updateRole":           access("Rename role"),
	"deleteRoles":          access("Remove roles"),
	"addRolePolicies":      access("Give policies to role"),
	"removeRolePolicies":   access("Take policies from role"),
	"addRoleRules":         access("Link security rules to role"),
	"removeRoleRules":      access("Unlink security rules from role"),
	"createPolicy":         access("Add policy"),
	"updatePolicy":         access("Change policy"),
	"deletePolicies":       access("Remove policies"),
	"createSecurityRule":   access("Add security rule"),
	"updateSecurityRule":   access("Change security rule"),
	"deleteSecurityRules":  access("Remove security rules"),
	"updateSecurityConfig": access("Change security settings"),
	"resetSecurityConfig":  access("Reset security settings"),
}

// triageChanges names the inbox's actions as the local commands do.
var triageChanges = map[inbox.Action]audit.Change{
	inbox.Take:    routine("Take alerts"),
	inbox.Release: routine("Release alerts"),
	inbox.Close:   routine("Close alerts"),
	inbox.Reopen:  routine("Reopen alerts"),
	inbox.Note:    routine("Comment on alerts"),
}

// ChangeOf returns the change that an operation makes, or the zero value. A writing operation
// without a row is recorded under its ID.
func ChangeOf(op *contract.Operation) audit.Change {
	if c, isDeclared := changes[op.ID]; isDeclared || !mayWrite(op) {
		return c
	}
	return routine(op.ID)
}

func mayWrite(op *contract.Operation) bool {
	return op.Method != http.MethodGet && op.Credentials != contract.Basic
}

// The operations whose answers list their items in a form of their own.
const (
	runCommand   = "runCommand" // it carries operators' commands
	triageAlerts = "triageAlerts"
	addAPIToken  = "addAPIToken"
)
