package webui

import (
	"strings"
	"testing"

	"testudo/internal/api/contract"
	"testudo/internal/api/web/operation"
)

// formOperations names the operation of the API through which each form makes its change, and so gets
// its record. A form that changes nothing has "".
var formOperations = map[string]string{
	"POST /page/checklist/dismiss":            "dismissChecklistItem",
	"POST /page/checklist/restore":            "restoreChecklistItem",
	"POST /page/rules/try":                    "",
	"POST /page/inbox/{action}":               "triageAlerts",
	"POST /page/signout/everywhere":           "logOut",
	"POST /page/password":                     "changeOwnPassword",
	"POST /page/settings/users/new":           "createUser",
	"POST /page/settings/users/roles":         "addUserRoles",
	"POST /page/settings/users/password":      "updateUser",
	"POST /page/settings/users/remove":        "deleteUsers",
	"POST /page/settings/roles/new":           "createRole",
	"POST /page/settings/roles/remove":        "deleteRoles",
	"POST /page/settings/senders":             "runCommand",
	"POST /page/settings/senders/remove":      "runCommand",
	"POST /page/agents/remove":                "deleteAgents",
	"POST /page/agents/upgrades":              "upgradeAgents",
	"POST /page/agents/{id}/restart":          "restartAgent",
	"POST /page/agents/{id}/move":             "addAgentToGroup",
	"POST /page/vulnerabilities/accept":       "acceptFindings",
	"POST /page/vulnerabilities/revoke":       "revokeAcceptance",
	"POST /page/sources/{id}/accept":          "acceptSource",
	"POST /page/blocks/new":                   "addBlock",
	"POST /page/blocks/{id}/lift":             "liftBlock",
	"POST /page/coverage/accept":              "acceptKind",
	"POST /page/coverage/revoke":              "revokeKind",
	"POST /page/settings/destinations/new":    "addDestination",
	"POST /page/settings/destinations/edit":   "editDestination",
	"POST /page/settings/destinations/test":   "testDestination",
	"POST /page/settings/destinations/remove": "removeDestination",
	"POST /page/settings/tokens/remove":       "removeAPIToken",
	"POST /page/trusted/new":                  "addTrustedAddress",
	"POST /page/trusted/remove":               "removeTrustedAddress",
	"POST /page/silence/{node}/{position}":    "addSilence",
	"POST /page/rules/silences":               "removeSilence",
	"POST /page/rules/file":                   "putFileText",
	"POST /page/groups":                       "createGroup",
	"POST /page/groups/{name}":                "removeAgentsFromGroup",
	"POST /page/groups/{name}/add":            "addAgentsToGroup",
	"POST /page/groups/{name}/configuration":  "putFileText",
	"POST /page/agents/{id}/join":             "addAgentToGroup",
	"POST /page/settings":                     "updateSettings",
}

func TestEachFormIsRecordedOrDeclaredAsReading(t *testing.T) {
	for _, v := range new(Handler).views() {
		id, isDeclared := formOperations[v.pattern]
		switch op := contract.ByID(id); {
		case strings.HasPrefix(v.pattern, "GET "):
		case !isDeclared:
			t.Errorf("%s must make its change with Config.API.Do, and needs a row in formOperations", v.pattern)
		case id != "" && (op == nil || operation.ChangeOf(op).Title == ""):
			t.Errorf("%s: %s is no operation with a record", v.pattern, id)
		}
	}
}
