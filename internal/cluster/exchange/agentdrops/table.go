package agentdrops

import "testudo/internal/installation/ledger"

// Table holds the master's records, by agent ID.
var Table = &ledger.Declaration{
	Name:         "drops",
	Holds:        "the agents' dropped log lines that an alert has announced",
	Storage:      ledger.MasterTable,
	OnRestore:    ledger.Discard,
	IfLost:       ifLost,
	IfUnreadable: ledger.SetAside,
	Check:        ledger.IsJSON[record],
	IsLarge:      true,
}

// OwnTable holds the records of a worker whose master keeps none.
var OwnTable = &ledger.Declaration{
	Name:         "own-drops",
	Holds:        "the dropped log lines that a worker of a Wazuh master has announced",
	Storage:      ledger.NodeTable,
	OnRestore:    ledger.Discard,
	IfLost:       ifLost,
	IfUnreadable: ledger.SetAside,
	Check:        ledger.IsJSON[record],
	IsLarge:      true,
}

const ifLost = "An alert about an agent's dropped log lines may come twice."
