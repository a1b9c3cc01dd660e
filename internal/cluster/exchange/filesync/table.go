package filesync

import "testudo/internal/installation/ledger"

// Table holds a record for each synchronised file except client.keys.
var Table = &ledger.Declaration{
	Name:         ledger.Files,
	Holds:        "rules, decoders, lists, silences, groups' files and accepted vulnerabilities",
	Storage:      ledger.OwnFiles,
	OnWorkers:    true,
	OnRestore:    ledger.GoBack,
	IfLost:       "Newer edits are undone on all nodes.",
	IfUnreadable: "it is held back, and workers keep theirs",
}
