package agentrecord

import "testudo/internal/installation/ledger"

// KeysTable holds the lines of client.keys, and the highest agent id. Package keystore owns it.
var KeysTable = &ledger.Declaration{
	Name:         ledger.Keys,
	Holds:        "agents' keys, and the highest agent id",
	Storage:      ledger.OwnFiles,
	OnWorkers:    true,
	OnRestore:    ledger.GoBack,
	IfLost:       "Newer agents must enrol again, and removed ones can connect again. Workers report the highest id.",
	IfUnreadable: "it is held back, and no key can change",
}

// GroupsTable has a key for each group. Package agentdb owns it, and MembersTable.
var GroupsTable = &ledger.Declaration{
	Name:         ledger.Groups,
	Holds:        "the groups",
	Storage:      ledger.OwnFiles,
	OnWorkers:    true,
	OnRestore:    ledger.GoBack,
	IfLost:       "Newer groups are gone, and removed ones come back.",
	IfUnreadable: ifDatabaseUnreadable,
}

// MembersTable holds each agent's groups.
var MembersTable = &ledger.Declaration{
	Name:         ledger.Members,
	Holds:        "each agent's groups",
	Storage:      ledger.OwnFiles,
	OnWorkers:    true,
	OnRestore:    ledger.GoBack,
	IfLost:       "Agents return to their earlier groups.",
	IfUnreadable: ifDatabaseUnreadable,
}

const ifDatabaseUnreadable ledger.Reaction = "the node doesn't start"
