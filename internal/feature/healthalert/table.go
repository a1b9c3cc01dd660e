package healthalert

import "testudo/internal/installation/ledger"

// Table holds the master's records, by keyOf.
var Table = &ledger.Declaration{
	Name:         "alarms",
	Holds:        "the problems that the master has announced with an alert",
	Storage:      ledger.MasterTable,
	OnRestore:    ledger.Discard,
	IfLost:       ifLost,
	IfUnreadable: ledger.SetAside,
	Check:        ledger.IsJSON[record],
}

// OwnTable holds the records of the problems that no master can report.
var OwnTable = &ledger.Declaration{
	Name:         "own-alarms",
	Holds:        "the problems that a node has announced without a master",
	Storage:      ledger.NodeTable,
	OnRestore:    ledger.Discard,
	IfLost:       ifLost,
	IfUnreadable: ledger.SetAside,
	Check:        ledger.IsJSON[record],
}

const ifLost = "Open problems are announced again, and those that have ended meanwhile get no alert about their end."
