package coveragewatch

import (
	"encoding/json"
	"fmt"

	"testudo/internal/analysis/coverage"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/statefile"
)

// version is the format of the records of both tables.
const version = 1

// Table holds a record for each agent, by its id.
var Table = &ledger.Declaration{
	Name:         "coverage",
	Holds:        "the times at which each agent has last sent each type of events",
	Storage:      ledger.MasterTable,
	OnRestore:    ledger.GoBack,
	IfLost:       "For a week, coverage calls the kinds of events that it lacks \"not seen yet\".",
	IfUnreadable: ledger.SetAside,
	Check:        checkRecord[record],
	IsLarge:      true,
}

// AcceptedTable holds the acceptances, by GROUP/KIND.
var AcceptedTable = &ledger.Declaration{
	Name:            "coverage.accepted",
	Holds:           "the kinds of events that groups may lack",
	Storage:         ledger.MasterTable,
	OnRestore:       ledger.GoBack,
	IfLost:          "Newer acceptances of missing kinds of events are gone, and revoked ones come back; 'testudo coverage accepted' lists them.",
	IfUnreadable:    ledger.AwaitRepair,
	WhileUnreadable: "Coverage shows accepted kinds of events as missing.",
	Check:           checkRecord[storedAcceptance],
}

type storedAcceptance struct {
	Version int `json:"version"`
	coverage.Acceptance
}

func checkRecord[T any](key string, value []byte) error {
	var head struct{ Version int }
	if err := json.Unmarshal(value, &head); err != nil {
		return err
	}
	if head.Version > version {
		return fmt.Errorf("it is %w", statefile.ErrTooNew)
	}
	return ledger.IsJSON[T](key, value)
}
