package filestate

import (
	"context"
	"errors"
	"fmt"
	"time"

	"testudo/internal/platform/sqlitedb"
)

// shrink is the value of the column "kind" for a held-back change of files, whatever its
// cause. It is named after one cause: the master has lost many files at once.
const shrink = "shrink"

// heldSettings is the kind of a held-back change of settings.
const heldSettings = "settings"

// Held describes a file change that the master doesn't send to its workers until an
// operator accepts it.
type Held struct {
	Since  time.Time
	Detail string // one sentence about the change
}

// SetHeld records the held-back change for other processes to read. nil clears it.
func (s *Store) SetHeld(ctx context.Context, h *Held) error { return s.setHeld(ctx, shrink, h) }

// SetSettingsHeld is like SetHeld for a change of settings. An empty reason clears it. It
// deletes the decision on the previous change.
func (s *Store) SetSettingsHeld(ctx context.Context, reason string) error {
	if reason == "" {
		return s.setHeld(ctx, heldSettings, nil)
	}
	return s.setHeld(ctx, heldSettings, &Held{Since: time.Now(), Detail: "settings: " + reason})
}

func (s *Store) setHeld(ctx context.Context, kind string, h *Held) error {
	err := s.database().Write(ctx, func(c *sqlitedb.Conn) error {
		if kind == heldSettings {
			if err := sqlitedb.Exec(c, `DELETE FROM decision WHERE kind = ?1`, kind); err != nil {
				return err
			}
		}
		if h == nil {
			return sqlitedb.Exec(c, `DELETE FROM held_back WHERE kind = ?1`, kind)
		}
		return sqlitedb.Exec(c, `REPLACE INTO held_back VALUES(?1, ?2, ?3)`, kind, h.Since.UnixMilli(), h.Detail)
	})
	if err != nil {
		return fmt.Errorf("record held-back files in %s: %w", s.path, err)
	}
	return nil
}

// HeldBack returns the held-back changes recorded in the database at path, or nil.
func HeldBack(ctx context.Context, path string) (*Held, error) {
	var h *Held
	err := withDatabase(ctx, path, func(db *sqlitedb.DB) error {
		return db.Read(ctx, func(c *sqlitedb.Conn) error {
			const query = `SELECT since, detail FROM held_back ORDER BY since`
			h = nil
			return sqlitedb.Select(c, query, func(s *sqlitedb.Stmt) error {
				if h == nil {
					h = &Held{Since: columnTime(s, 0), Detail: s.ColumnText(1)}
				} else {
					h.Detail += "; " + s.ColumnText(1)
				}
				return nil
			})
		})
	})
	return h, err
}

// AcceptShrink records an operator's permission to send a held-back change to the
// workers. The permission expires at until. The database at path must exist; the node
// that owns it may be running. Held files and held settings each get their own decision.
// If nothing is held, the decision applies to the next change of files.
func AcceptShrink(ctx context.Context, path string, until time.Time) (err error) {
	o := options(path)
	o.Readers, o.Existing = 1, true
	db, err := openAnyVersion(ctx, o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	err = db.Write(ctx, func(c *sqlitedb.Conn) error {
		const query = `REPLACE INTO decision SELECT kind, ?2, ?3 FROM held_back
			UNION SELECT ?1, ?2, ?3 WHERE NOT EXISTS (SELECT 1 FROM held_back)`
		return sqlitedb.Exec(c, query, shrink, time.Now().UnixMilli(), until.UnixMilli())
	})
	if err != nil {
		return fmt.Errorf("accept a shrink in %s: %w", path, err)
	}
	return nil
}

// TakeShrinkDecision reports whether an operator has called AcceptShrink, and deletes
// that decision. An expired decision doesn't count. The call is cheap enough for every
// scan.
func (s *Store) TakeShrinkDecision(ctx context.Context) (bool, error) {
	return s.takeDecision(ctx, shrink)
}

// TakeSettingsDecision is like TakeShrinkDecision for the held-back change of settings.
func (s *Store) TakeSettingsDecision(ctx context.Context) (bool, error) {
	return s.takeDecision(ctx, heldSettings)
}

func (s *Store) takeDecision(ctx context.Context, kind string) (bool, error) {
	db := s.database()
	found, goodFor := false, time.Time{}
	find := func(c *sqlitedb.Conn) error {
		found = false
		return sqlitedb.Select(c, `SELECT good_for FROM decision WHERE kind = ?1`, func(st *sqlitedb.Stmt) error {
			found, goodFor = true, columnTime(st, 0)
			return nil
		}, kind)
	}
	err := db.Read(ctx, find)
	if err == nil && found {
		err = db.Write(ctx, func(c *sqlitedb.Conn) error {
			if err := find(c); err != nil || !found {
				return err
			}
			return sqlitedb.Exec(c, `DELETE FROM decision WHERE kind = ?1`, kind)
		})
	}
	if err != nil {
		return false, fmt.Errorf("read the operator's decision in %s: %w", s.path, err)
	}
	return found && time.Now().Before(goodFor), nil
}
