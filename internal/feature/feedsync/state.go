package feedsync

import "testudo/internal/installation/ledger"

// State declares the compiled feeds, which are too large for the ledger.
var State = &ledger.Declaration{
	Name:         "feeds",
	Holds:        "the feeds of vulnerabilities",
	Storage:      ledger.OutsideLedger,
	OnWorkers:    true,
	OnRestore:    ledger.GoBack,
	IfLost:       "The master takes later feeds from its standbys, or downloads them again.",
	IfUnreadable: "another node sends it again",
}
