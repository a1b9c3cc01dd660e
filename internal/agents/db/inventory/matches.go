package inventory

import (
	"context"
	"slices"
	"time"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
)

// Agents repeat the checksums of their tables, most of which haven't changed. So the Store remembers
// the last check of each table that has matched, and answers a repeat without opening the file
// (docs/internals/agentdb.md#unchanged-checksums). The functions in this file need the file's lock.

// A match is trusted for trustTime and a part of trustSpread, which keeps the agents from being read
// all at once. Then the next check reads the rows again. With an hourly check, that is within a day.
const trustTime, trustSpread = 18 * time.Hour, 4 * time.Hour

// match is a check that has matched the rows, and has deleted none.
type match struct {
	check   agenttable.GlobalCheck // with the time of its last repeat
	expiry  time.Time
	repeats int // that the table sync_info lacks
}

func trustFor(id agent.ID) time.Duration {
	const steps = 256
	return trustTime + trustSpread*time.Duration(id%steps)/steps
}

// isRepeat reports whether a check repeats a match that still holds, and then counts it.
func (s *Store) isRepeat(f *file, check agenttable.GlobalCheck) bool {
	f.expireMatches()
	i := slices.IndexFunc(f.matches, func(m match) bool { return check.Repeats(m.check) })
	if i < 0 || !time.Now().Before(f.matches[i].expiry) || !s.isAsLeft(f) {
		return false
	}
	f.matches[i].check = check
	f.matches[i].repeats++
	s.announce(f, check.Parts(), Verified)
	return true
}

// expireMatches ends the matches whose rows may have changed since the last call.
func (f *file) expireMatches() {
	changed := agenttable.Parts(f.changed.Swap(0))
	for i := range f.matches {
		if f.matches[i].check.DependsOn(changed) {
			f.matches[i].expiry = time.Time{}
		}
	}
}

// runCheck is like run for a global check, and remembers a match. The caller has called isRepeat
// before it ran the queued commands, so any later change expires that match.
func (s *Store) runCheck(f *file, c command, check agenttable.GlobalCheck) (reply string, err error) {
	f.matches = slices.DeleteFunc(f.matches, func(m match) bool { return check.HasComponentOf(m.check) })
	before := f.writtenRows()
	reply, err = s.run(f, c)
	if reply != "ok " || f.writtenRows() != before+1 { // the one row is the record of the check
		s.announce(f, check.Parts(), Written)
		return reply, err
	}
	f.matches = append(f.matches, match{check: check, expiry: time.Now().Add(trustFor(f.id))})
	s.announce(f, check.Parts(), Verified)
	return reply, err
}

// writtenRows returns how many rows the connection of the open transaction has written, or 0 after an error.
func (f *file) writtenRows() (rows int64) {
	_ = f.tx.Do(func(c *sqlitedb.Conn) error {
		return sqlitedb.Select(c, "SELECT total_changes()", func(row *sqlitedb.Stmt) error {
			rows = row.ColumnInt64(0)
			return nil
		})
	})
	return rows
}

// commitRepeats brings the table sync_info up to date, for a reader of it.
func (s *Store) commitRepeats(ctx context.Context, f *file) error {
	if !slices.ContainsFunc(f.matches, func(m match) bool { return m.repeats > 0 }) {
		return nil
	}
	return s.attempt(ctx, f, func() error {
		if err := s.catchUp(ctx, f); err != nil {
			return err
		}
		return s.commit(f)
	})
}

// recordRepeats writes the repeats in the open transaction.
func (f *file) recordRepeats() error {
	for i := range f.matches {
		m := &f.matches[i]
		if m.repeats == 0 {
			continue
		}
		if err := f.tx.Do(func(c *sqlitedb.Conn) error { return m.check.RecordRepeats(c, m.repeats) }); err != nil {
			return err
		}
		m.repeats = 0
	}
	return nil
}
