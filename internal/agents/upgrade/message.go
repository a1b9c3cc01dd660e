// Package upgrade upgrades agents remotely by sending them installation packages. It
// replaces the modules agent-upgrade and task-manager of wazuh-modulesd
// (docs/agents.md#upgrade-agents).
//
// An Upgrader runs on every node and serves the agents that report to it. The master's
// TaskManager records the upgrades of all nodes. Both use Wazuh's messages.
package upgrade

import (
	"encoding/json"

	"testudo/internal/installation/agent"
)

// TaskDaemon is the name under which workers reach the master's TaskManager.
const TaskDaemon = "task-manager"

// The commands of an Upgrader and a TaskManager.
const (
	commandUpgrade = "upgrade"
	commandCustom  = "upgrade_custom"
	commandUpdate  = "upgrade_update_status"
	commandResult  = "upgrade_result"
	commandStatus  = "upgrade_get_status"   // handled only by TaskManager
	commandCancel  = "upgrade_cancel_tasks" // TaskManager only
)

// request is a message to an Upgrader or a TaskManager.
type request struct {
	Origin struct {
		Name   string `json:"name,omitempty"` // the node that sent the request
		Module string `json:"module"`
	} `json:"origin"`
	Command    string     `json:"command"`
	Parameters parameters `json:"parameters"`
}

type parameters struct {
	Agents []agent.ID `json:"agents,omitempty"`

	Version     string `json:"version,omitempty"`
	Repository  string `json:"wpk_repo,omitempty"`
	HTTP        bool   `json:"use_http,omitempty"`
	Force       bool   `json:"force_upgrade,omitempty"`
	PackageType string `json:"package_type,omitempty"` // "deb" or "rpm"
	File        string `json:"file_path,omitempty"`
	Installer   string `json:"installer,omitempty"`

	Status    string  `json:"status,omitempty"`
	ErrorText *string `json:"error_msg,omitempty"`
	ExitCode  int     `json:"error,omitempty"` // the installer's exit code, in an agent's report
}

// reply is the answer to a request. Error is 0 unless the whole request has failed.
type reply struct {
	Error   int     `json:"error"`
	Data    []entry `json:"data"`
	Message string  `json:"message"`
}

// entry is the part of a reply about one agent.
type entry struct {
	Error     int       `json:"error"`
	Message   string    `json:"message"`
	Agent     *agent.ID `json:"agent,omitempty"`
	Task      int64     `json:"task_id,omitempty"`
	Node      string    `json:"node,omitempty"`
	Module    string    `json:"module,omitempty"`
	Command   string    `json:"command,omitempty"`
	Status    string    `json:"status,omitempty"`
	ErrorText *string   `json:"error_msg,omitempty"`
	Created   string    `json:"create_time,omitempty"`
	Updated   string    `json:"update_time,omitempty"`
}

const success = "Success"

// exitDependency is the exit code with which an installer reports a missing dependency on
// the agent.
const exitDependency = 1

// failure is an upgrade or task error, with Wazuh's error code and message.
type failure struct {
	code int
	text string
}

func (f *failure) Error() string { return f.text }

// about converts the failure to a reply entry for the given agent.
func (f *failure) about(id agent.ID) entry { return entry{Error: f.code, Message: f.text, Agent: &id} }

// reply returns the failure as the reply to a whole request.
func (f *failure) reply() []byte {
	return encode(reply{Error: f.code, Message: f.text, Data: []entry{{Error: f.code, Message: f.text}}})
}

func replyWith(entries []entry) []byte {
	return encode(reply{Message: success, Data: append([]entry{}, entries...)})
}

// encode returns one of this package's messages as JSON. Encoding them can't fail.
func encode(v any) []byte {
	text, _ := json.Marshal(v)
	return text
}

// The failures of an Upgrader, with the texts and codes of Wazuh 4.7.5. For codes 14 and
// above, clients see only the text.
var (
	errNotJSON       = &failure{1, "Could not parse message JSON"}
	errMissing       = &failure{2, "Required parameters in json message where not found"}
	errParameter     = &failure{3, "JSON parameter not recognized"} //nolint:misspell // Wazuh's text
	errTaskManager   = &failure{4, "Task manager communication error"}
	errUnknownAgent  = &failure{6, "Agent information not found in database"}
	errManager       = &failure{7, "Action not available for Manager (agent 000)"}
	errInactive      = &failure{8, "Agent is not active"}
	errPlatform      = &failure{9, "The WPK for this platform is not available"}
	errUpgrading     = &failure{10, "Upgrade procedure could not start. Agent already upgrading"}
	errTooOld        = &failure{11, "Remote upgrade is not available for this agent version"}
	errNotNewer      = &failure{12, "Current agent version is greater or equal"}
	errAboveManager  = &failure{13, "Upgrading an agent to a version higher than the manager requires the force flag"}
	errRepository    = &failure{14, "The repository is not reachable"}
	errNoVersion     = &failure{15, "The version of the WPK does not exist in the repository"}
	errNoPackage     = &failure{16, "The WPK file does not exist"}
	errChecksum      = &failure{17, "The WPK sha1 of the file is not valid"}
	errSendLock      = &failure{18, "Send lock restart error"}
	errSendOpen      = &failure{19, "Send open file error"}
	errSendWrite     = &failure{20, "Send write file error"}
	errSendClose     = &failure{21, "Send close file error"}
	errSendChecksum  = &failure{22, "Send verify sha1 error"}
	errSendInstall   = &failure{23, "Send upgrade command error"}
	errInstaller     = &failure{24, "Upgrade procedure exited with error code"}
	errDependency    = &failure{24, "Upgrade procedure exited with error code, missing dependency in agent"}
	errCouldNotStart = &failure{25, "Upgrade procedure could not start"}
)

// The failures of a TaskManager, with Wazuh's numbers and texts.
var (
	errTaskMessage  = &failure{1, "Invalid message"}
	errTaskCommand  = &failure{2, "Invalid command"}
	errNoTask       = &failure{3, "No task in DB"}
	errTaskDatabase = &failure{4, "Database error"}
)
