package posture

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"testudo/internal/installation/ledger"
	"testudo/internal/platform/statefile"
)

// A day has two keys: "1/2030-01-24" for its Totals, and that with rowsSuffix for its hostRows.
// The 1 is the version of the format. The date is in the master's time zone.
const (
	keyPrefix  = "1/"
	rowsSuffix = "/hosts"
)

// Table holds the figures of each day.
var Table = &ledger.Declaration{
	Name:         "posture",
	Holds:        "the daily figures for the overview's trends",
	Storage:      ledger.MasterTable,
	OnRestore:    ledger.Merge("joined with the backup's", join),
	IfLost:       "The overview's trends lack the days since the backup.",
	IfUnreadable: ledger.SetAside,
	Check:        checkRecord,
	IsLarge:      true,
}

// Totals holds the figures of all hosts on one day.
type Totals struct {
	Taken     time.Time `json:"taken"`
	Exploited Reading   `json:"exploited"`
	Checks    Reading   `json:"checks"`
	Sight     Reading   `json:"sight"`
}

// Reading is the stored form of a Figure.
type Reading struct {
	Value     int  `json:"value"`
	IsUnknown bool `json:"unknown,omitempty"`
	HasFault  bool `json:"fault,omitempty"`   // the Figure had Gaps
	Missing   int  `json:"missing,omitempty"` // the hosts that it left out
}

// hostRows holds the hosts' shares of a day's Totals.
type hostRows struct {
	Rows    []hostRow  `json:"rows"`
	CVESets [][]string `json:"cve_sets"` // most hosts share theirs
}

// hostRow is an array, because the names of members would take most of the table.
type hostRow [6]uint32

// The columns of a hostRow.
const (
	idColumn     = iota
	nameColumn   // an agent.NameHash, which tells the holders of a reused id apart
	stateColumn  // a state
	failedColumn // the number of failing checks
	cveColumn    // an index of CVESets
	lackColumn   // a sum of lacks
)

// The figures that can lack a host.
const (
	unscanned uint32 = 1 << iota
	unchecked
)

func keyOf(day time.Time) string { return keyPrefix + day.Format(time.DateOnly) }

func checkRecord(key string, value []byte) error {
	rest, isCurrent := strings.CutPrefix(key, keyPrefix)
	if !isCurrent {
		return fmt.Errorf("it is %w", statefile.ErrTooNew)
	}
	date, isRows := strings.CutSuffix(rest, rowsSuffix)
	if _, err := time.Parse(time.DateOnly, date); err != nil {
		return errors.New("its key has no date")
	}
	if isRows {
		_, err := decodeRows(value)
		return err
	}
	return ledger.IsJSON[Totals](key, value)
}

// join keeps the days of both versions, because a restore doesn't change the past.
func join(r ledger.Restore) (ledger.Records, bool) {
	all := ledger.Records{}
	maps.Copy(all, r.Backup)
	maps.Copy(all, r.Present)
	return all, r.HasPresent()
}
