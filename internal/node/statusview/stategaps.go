package statusview

import (
	"sort"
	"strings"
	"time"

	"testudo/internal/cluster/exchange/health"
	"testudo/internal/installation/ledger"
)

// gapShownFor is how long "testudo status" mentions an accident.
const gapShownFor = 7 * 24 * time.Hour

// StateGaps shows the periods whose changes the master's tables may lack.
type StateGaps struct {
	Tables map[ledger.Table]ledger.Gaps `json:"state_gaps,omitempty"`
}

// Explain implements health.Explainer. It names the tables that the latest accident has hit.
func (s StateGaps) Explain() health.Finding {
	var latest ledger.Gap
	var tables []string
	for table, gaps := range s.Tables {
		for _, g := range gaps {
			if g.Until.After(latest.Until) {
				latest = g
				tables = nil
			}
			if g.Until.Equal(latest.Until) {
				tables = append(tables, string(table))
			}
		}
	}
	if len(tables) == 0 || time.Since(latest.Until) > gapShownFor {
		return health.Finding{}
	}
	sort.Strings(tables)
	f := note("Because %s, these tables may lack the changes %s: %s.", latest.Cause.Reason(), latest.Period(), strings.Join(tables, ", "))
	f.Name = "state-gap"
	f.Remedy = "docs/reference/state.md says what that means for each table."
	return f
}
