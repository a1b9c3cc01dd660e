package statusview

import (
	"fmt"
	"sort"
	"strings"
	"time"

	"testudo/internal/cluster/exchange/health"
	"testudo/internal/feature/statetables"
	"testudo/internal/installation/ledger"
)

// gapShownFor is how long "testudo status" mentions an accident.
const gapShownFor = 7 * 24 * time.Hour

// StateGaps shows the periods whose changes the master's tables may lack.
type StateGaps struct {
	Tables map[ledger.Table]ledger.Gaps `json:"state_gaps,omitempty"`
}

// Explain implements health.Explainer. It says which records the latest accident has hit.
func (s StateGaps) Explain() health.Finding {
	var latest ledger.Gap
	var tables []ledger.Table
	for table, gaps := range s.Tables {
		for _, g := range gaps {
			if g.Until.After(latest.Until) {
				latest = g
				tables = nil
			}
			if g.Until.Equal(latest.Until) {
				tables = append(tables, table)
			}
		}
	}
	if len(tables) == 0 || time.Since(latest.Until) > gapShownFor {
		return health.Finding{}
	}
	f := note("Because %s, the changes %s may be missing from %s.", latest.Cause.Reason(), latest.Period(), describeTables(tables))
	f.Name = "state-gap"
	f.Remedy = "Repeat the changes that you miss; docs/reference/state.md says what each kind of record can lose."
	return f
}

// describeTables returns the descriptions of a few tables, or the number of many.
func describeTables(tables []ledger.Table) string {
	const maxDescribed = 3
	if len(tables) > maxDescribed {
		return fmt.Sprintf("%d kinds of the master's records", len(tables))
	}
	texts := make([]string, len(tables))
	for i, name := range tables {
		texts[i] = "the table " + string(name) // of a later release
		if d := statetables.All().Find(name); d != nil {
			texts[i] = d.Holds
		}
	}
	sort.Strings(texts)
	return strings.Join(texts, "; and from ")
}
