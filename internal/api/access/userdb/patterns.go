package userdb

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"testudo/internal/api/call/rbac"
	"testudo/internal/platform/sqlitedb"
)

// Earlier releases read the patterns in security rules differently; see rbac.Pattern.HasNewMeaning.
// This file tells the rules that were written for them from those that were saved since.

// confirmedTable holds the digests of the latter
// (docs/internals/formats.md#ended-sessions-and-confirmed-rules-in-rbacdb).
const confirmedTable = "testudo_confirmed_rules"

func digestOf(rule []byte) string { return fmt.Sprintf("%x", sha256.Sum256(rule)) }

// SuspectPatterns returns the patterns of a stored rule that don't mean what its author expects:
// the malformed ones, and those whose meaning has changed since the rule was saved.
func (d *Definition) SuspectPatterns() []rbac.Pattern {
	rule, err := rbac.ParseStoredRule(d.JSON)
	if err != nil || d.confirmed == digestOf(d.JSON) {
		return nil
	}
	return slices.DeleteFunc(rule.Patterns(), func(p rbac.Pattern) bool { return !p.IsMalformed && !p.HasNewMeaning() })
}

func (s *Snapshot) loadConfirmed(c *sqlitedb.Conn) error {
	return selectOptional(c, confirmedTable, "id, digest", func(row *sqlitedb.Stmt) error {
		if rule := s.Rules[row.ColumnInt(0)]; rule != nil {
			rule.confirmed = row.ColumnText(1)
		}
		return nil
	})
}

// confirm records that a validated definition was written for this release, if it is a rule for
// which that matters.
func (tx *Tx) confirm(k Kind, id int, definition []byte) error {
	if k != Rules || len((&Definition{JSON: definition}).SuspectPatterns()) == 0 {
		return nil
	}
	if err := tx.insertConfirmed(id, digestOf(definition)); err != nil {
		return err
	}
	return sqlitedb.Exec(tx.c, "DELETE FROM "+confirmedTable+" WHERE id NOT IN (SELECT id FROM rules)")
}

func (tx *Tx) insertConfirmed(id int, digest string) error {
	const create = "CREATE TABLE IF NOT EXISTS " + confirmedTable + " (id INTEGER PRIMARY KEY, digest TEXT NOT NULL)"
	if err := sqlitedb.Exec(tx.c, create); err != nil {
		return err
	}
	return sqlitedb.Exec(tx.c, "REPLACE INTO "+confirmedTable+" VALUES (?, ?)", id, digest)
}
