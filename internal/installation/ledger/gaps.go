package ledger

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"
)

// GapsTable remembers the periods that accidents have cost the other tables. A key is gapsPrefix
// and a table's name, and a value is Gaps in JSON.
var GapsTable = &Declaration{
	Name:         gapsName,
	Holds:        "the periods that accidents have cost the other tables",
	Storage:      MasterTable,
	OnRestore:    Merge("joined with the backup's", joinGaps),
	IfLost:       "Answers may not name the periods that earlier accidents have cost.",
	IfUnreadable: SetAside,
	Check:        checkGaps,
}

const (
	gapsName   = "gaps"
	gapsPrefix = "1/" // the 1 is the format's version; other keys are left alone
	// maxGaps bounds a table's gaps. Beyond it, a new gap widens an earlier one with the same cause.
	maxGaps = 16
)

// Cause says why a table may lack changes.
type Cause string

// The causes that a Store knows. A table's owner may add others.
const (
	Restored Cause = "restore"
	Promoted Cause = "promotion"
	Damage   Cause = "damage"
)

// Reason completes "The table may lack changes, because …".
func (c Cause) Reason() string {
	switch c {
	case Restored:
		return "a backup was restored"
	case Promoted:
		return "a worker has replaced the master"
	case Damage:
		return "a file was damaged"
	}
	return "of an accident"
}

// Gap is a period whose changes may be missing.
type Gap struct {
	Cause Cause     `json:"cause"`
	From  time.Time `json:"from,omitzero"` // zero if unknown
	Until time.Time `json:"until"`
}

// Period returns a text such as "from 2026-01-02 15:04 UTC until 2026-01-02 16:00 UTC".
func (g Gap) Period() string {
	const minute = "2006-01-02 15:04 UTC"
	until := "until " + g.Until.Add(time.Minute).UTC().Format(minute)
	if g.From.IsZero() {
		return until
	}
	return "from " + g.From.UTC().Format(minute) + " " + until
}

// Overlaps reports whether the gap touches a period. A zero until means no end.
func (g Gap) Overlaps(since, until time.Time) bool {
	return !since.After(g.Until) && (until.IsZero() || g.From.Before(until))
}

// Gaps lists the gaps of one table.
type Gaps []Gap

// With returns a copy with a further gap, which it merges with an overlapping one of the same cause.
func (gaps Gaps) With(g Gap) Gaps {
	next := slices.Clone(gaps)
	i := slices.IndexFunc(gaps, func(old Gap) bool {
		isSame := old.Until.Equal(g.Until)
		return old.Cause == g.Cause && (isSame || old.Overlaps(g.From, g.Until) || len(gaps) >= maxGaps)
	})
	if i < 0 {
		return append(next, g)
	}
	merged := &next[i]
	if g.From.Before(merged.From) {
		merged.From = g.From
	}
	if g.Until.After(merged.Until) {
		merged.Until = g.Until
	}
	return next
}

func checkGaps(key string, value []byte) error {
	if !strings.HasPrefix(key, gapsPrefix) {
		return nil
	}
	return IsJSON[Gaps](key, value)
}

// addGaps adds gaps to one record of GapsTable.
func addGaps(records Records, key string, more ...Gap) {
	var gaps Gaps
	_ = json.Unmarshal(records[key], &gaps) // the record may be missing
	for _, g := range more {
		gaps = gaps.With(g)
	}
	records[key], _ = json.Marshal(gaps) // it has only times and texts
}

func joinGaps(r Restore) (Records, bool) {
	joined := Records{}
	maps.Copy(joined, r.Backup)
	for key, gaps := range DecodeJSON[Gaps](r.Present) {
		if r.IsCurrent && strings.HasPrefix(key, gapsPrefix) {
			addGaps(joined, key, gaps...)
		}
	}
	return joined, r.IsCurrent
}

// Gaps returns the periods whose changes the master's tables may lack. It never waits, so it knows
// none until Run has opened the tables.
func (t *Tables) Gaps() map[Table]Gaps {
	if !t.cfg.IsMaster {
		return nil
	}
	records := t.Store(GapsTable).All()
	all := map[Table]Gaps{}
	for key, gaps := range DecodeJSON[Gaps](records) {
		if name, ok := strings.CutPrefix(key, gapsPrefix); ok {
			all[Table(name)] = gaps
		}
	}
	return all
}

// ReadGaps returns the table's gaps from the files of a stopped master, as far as they are readable.
func (d *Declaration) ReadGaps(read Reader) Gaps {
	records, _ := GapsTable.Read(read) // 'testudo status' reports an unreadable file
	return DecodeJSON[Gaps](records)[gapsPrefix+string(d.Name)]
}

// NotePromotion records that an operator has made this worker the fixed master. That costs the
// tables of which workers have no copy.
func (t *Tables) NotePromotion(ctx context.Context) error {
	lost := t.cfg.Declared.Where(func(d *Declaration) bool { return !d.OnWorkers })
	return t.noteGap(ctx, Gap{Cause: Promoted, Until: time.Now().UTC()}, lost...)
}

// noteGap adds a gap to those of the tables that remember any.
func (t *Tables) noteGap(ctx context.Context, g Gap, tables ...*Declaration) error {
	tables = Declarations(tables).Where((*Declaration).remembersGaps)
	if !t.cfg.IsMaster || len(tables) == 0 {
		return nil
	}
	t.addsGap.Lock()
	defer t.addsGap.Unlock()
	store := t.Store(GapsTable)
	records, err := store.Load(ctx)
	if err != nil {
		return err
	}
	next := maps.Clone(records)
	for _, d := range tables {
		addGaps(next, gapsPrefix+string(d.Name), g)
	}
	return store.Commit(ctx, records.ChangesTo(next))
}

// remembersGaps reports whether the table has a past that is worth a gap. One that a restore discards
// describes only the present.
func (d *Declaration) remembersGaps() bool {
	return d.HasFile() && d.IsReplicated() && d.Name != gapsName && !d.OnRestore.discards
}
