package settings

import "testudo/internal/installation/ledger"

// Table holds the accepted edition (docs/internals/formats.md#shared-settings).
var Table = &ledger.Declaration{
	Name:         ledger.Settings,
	Holds:        "the settings that follow the master, and the shipped ruleset",
	Storage:      ledger.OwnFiles,
	OnWorkers:    true,
	OnRestore:    ledger.GoBackWithout(withholdRevoked),
	IfLost:       "Newer settings are undone on the nodes that follow the master. A shorter retention waits a day.",
	IfUnreadable: "it is held back, and the last good settings stay",
}
