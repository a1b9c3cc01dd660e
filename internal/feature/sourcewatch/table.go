package sourcewatch

import (
	"encoding/json"
	"errors"

	"testudo/internal/installation/ledger"
)

// Table holds the master's records, by the source's ID. After a restore, an alert that is newer than the backup
// comes again if its source is still silent, and otherwise never gets its end.
var Table = &ledger.Declaration{
	Name:         "sources",
	Holds:        "the record of which sources of logs are steady, silent or accepted",
	Storage:      ledger.MasterTable,
	OnRestore:    ledger.GoBack,
	IfLost:       "Newer sources of logs are learnt again, and raise no alert if they are silent by now; repeat 'testudo sources accept SOURCE'.",
	IfUnreadable: ledger.SetAside,
	Check:        checkRecord,
	IsLarge:      true,
}

func checkRecord(_ string, value []byte) error {
	var r record
	if err := json.Unmarshal(value, &r); err != nil {
		return err
	}
	if !r.IsValid() {
		return errors.New("it names no valid source")
	}
	return nil
}
