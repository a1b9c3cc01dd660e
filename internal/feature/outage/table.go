package outage

import (
	"encoding/json"
	"time"

	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/statefile"
)

// Table holds the outages, as one list.
var Table = &ledger.Declaration{
	Name:         "outages",
	Holds:        "the periods in which no node analysed events",
	Storage:      ledger.MasterTable,
	OnRestore:    ledger.KeepPresent,
	IfLost:       "Searches may not mention outages of the cluster in the meantime.",
	IfUnreadable: ledger.SetAside,
	Check:        ledger.IsJSON[records],

	WhileUnreadable: "Searches may not mention earlier outages of the cluster.",
}

// listKey is the key of the list. The 1 is the format's version; other keys are left alone.
const listKey = "1/list"

func decodeRecords(stored ledger.Records) records { return ledger.DecodeJSON[records](stored)[listKey] }

// encode returns the value of listKey, or nil without records.
func (all records) encode() ([]byte, error) {
	if len(all) == 0 {
		return nil, nil
	}
	return json.Marshal(all)
}

// caveatOf says why the table may lack outages.
func caveatOf(isReadable bool, gaps ledger.Gaps) alertsearch.Caveat {
	if !isReadable {
		return alertsearch.Caveat{
			Text: "The master’s record of outages is unreadable, so outages may go unreported; 'testudo status' says why.",
		}
	}
	for _, g := range gaps {
		if g.Cause == ledger.Damage {
			text := "The master’s record of outages was damaged, so outages " + g.Period() + " may go unreported."
			return alertsearch.Caveat{Text: text, Until: g.Until}
		}
	}
	return alertsearch.Caveat{}
}

// Stored returns the outages that the stopped node in home knew as a master.
func Stored(home string) []alertsearch.Outage {
	dir, err := confine.Open(home)
	if err != nil { // the search reports it
		return nil
	}
	defer dir.Close()
	stored, _ := Table.Read(ledger.ReaderOf(dir)) // the answer of a stopped node is incomplete anyway
	own := report{Now: time.Now().UTC()}
	if h, err := statefile.Load(dir, uptimeFile); err == nil {
		own.Uptimes = h.Uptimes
	}
	return decodeRecords(stored).asOf(own).outages()
}
