package inventory

import "testudo/internal/platform/droppedinput"

// The reasons for which this package drops inputs.
var (
	// DropRefused means that an agent's database has refused a change, which is lost.
	DropRefused = droppedinput.Reason{Name: "data refused"}
	// DropUnknownAgent means that data is lost, because its agent has been removed or isn't in the database yet.
	DropUnknownAgent = droppedinput.Reason{Name: "data of unknown agent"}
	// dropFull means that changes are lost, because the agent's database has reached agentdb.file_bytes
	// (docs/reference/databases.md#limits).
	dropFull = droppedinput.Reason{Name: "database full"}
	// dropUnwritable means that changes are lost, because the agent's database can't be written
	// (docs/reference/databases.md#agents-databases).
	dropUnwritable = droppedinput.Reason{Name: "database unwritable"}
)
