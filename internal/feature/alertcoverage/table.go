package alertcoverage

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/sorted"
)

// Table holds the records.
var Table = &ledger.Declaration{
	Name:         "holdings",
	Holds:        "the record of which node holds, or has lost, which alerts",
	Storage:      ledger.MasterTable,
	OnWorkers:    true, // see snapshot
	OnRestore:    ledger.KeepPresent,
	IfLost:       "Searches may not mention alerts that a node has lost in the meantime.",
	IfUnreadable: ledger.SetAside,
	Check:        checkEntry,
	IsLarge:      true,

	WhileUnreadable: "Searches may not mention alerts that were lost before now.",
}

// A node has two entries in the table, so that a new alert rewrites only the small one. The
// prefixes of their keys hold the version of the format; other keys are left alone.
const (
	recentPrefix = "1/recent/" // the record with only the newest file
	pastPrefix   = "1/past/"   // the older files and the losses
)

// records holds the record of each node, by name.
type records map[string]*record

func checkEntry(key string, value []byte) error {
	if !strings.HasPrefix(key, recentPrefix) && !strings.HasPrefix(key, pastPrefix) {
		return nil
	}
	return ledger.IsJSON[record](key, value)
}

// decodeRecords joins the two entries of each node. Damage may have cost one of them.
func decodeRecords(stored ledger.Records) records {
	all := records{}
	entries := ledger.DecodeJSON[record](stored)
	for key := range entries {
		node, ok := strings.CutPrefix(key, recentPrefix)
		if !ok {
			node, ok = strings.CutPrefix(key, pastPrefix)
		}
		if !ok {
			continue
		}
		r, past := entries[recentPrefix+node], entries[pastPrefix+node]
		r.Files = slices.Concat(past.Files, r.Files)
		r.Losses = past.Losses
		all[node] = &r
	}
	return all
}

// Nodes returns the sorted names of the nodes in the records of Table.
func Nodes(stored ledger.Records) []string { return sorted.Keys(decodeRecords(stored)) }

// commit stores the records that differ from those in saved.
func (all records) commit(ctx context.Context, store *ledger.Store, saved records) error {
	entries := store.All()
	changes := ledger.Records{}
	put := func(key string, r record) {
		text, _ := json.Marshal(r) // it has only numbers and texts
		if !bytes.Equal(text, entries[key]) {
			changes[key] = text
		}
	}
	for node, r := range all {
		if !r.equals(saved[node]) {
			older, newest := split(r.Files)
			put(recentPrefix+node, record{facts: r.facts, Seen: r.Seen, Files: newest, Spells: r.Spells})
			put(pastPrefix+node, record{Files: older, Losses: r.Losses})
		}
	}
	for node := range saved {
		if all[node] == nil {
			changes[recentPrefix+node], changes[pastPrefix+node] = nil, nil
		}
	}
	return store.Commit(ctx, changes)
}

// periods returns the losses of all nodes, sorted by node and time. The result isn't nil.
func (all records) periods() []alertsearch.Loss {
	periods := make([]alertsearch.Loss, 0, len(all))
	for _, node := range sorted.Keys(all) {
		periods = append(periods, all[node].periods(node)...)
	}
	return periods
}

// caveatOf says why the table may lack losses.
func caveatOf(isReadable bool, gaps ledger.Gaps) alertsearch.Caveat {
	if !isReadable {
		return alertsearch.Caveat{
			Text: "The master’s record of lost alerts is unreadable, so losses may go unreported; 'testudo status' says why.",
		}
	}
	for _, g := range gaps {
		if g.Cause == ledger.Damage {
			text := "The master’s record of lost alerts was damaged, so losses " + g.Period() + " may go unreported."
			return alertsearch.Caveat{Text: text, Until: g.Until}
		}
	}
	return alertsearch.Caveat{}
}

// Stored returns the losses that the stopped node in home knew as a master.
func Stored(home string) alertsearch.Coverage {
	dir, err := confine.Open(home)
	if err != nil { // the search reports it
		return alertsearch.Coverage{}
	}
	defer dir.Close()
	read := ledger.ReaderOf(dir)
	stored, err := Table.Read(read)
	return alertsearch.Coverage{
		Losses: decodeRecords(stored).periods(),
		Caveat: caveatOf(err == nil, Table.ReadGaps(read)),
	}
}
