package userdb

import (
	"strings"

	"testudo/internal/platform/sqlitedb"
)

// Notes and records name their author only by name. So the name of a removed person stays reserved
// for that person's account.

// removedTable holds the latest maxObjects removed people. Wazuh and Testudo 0.3 ignore it.
const removedTable = "testudo_removed_people"

// removedPerson is a row of removedTable.
type removedPerson struct {
	id      int    // ascends with each removal
	account string // see Account.key
}

func (s *Snapshot) loadRemoved(c *sqlitedb.Conn) error {
	return selectOptional(c, removedTable, "name, id, account", func(row *sqlitedb.Stmt) error {
		s.removed[row.ColumnText(0)] = removedPerson{row.ColumnInt(1), row.ColumnText(2)}
		return nil
	})
}

// reserveName keeps the name of a person who is being removed.
func (tx *Tx) reserveName(u *User) error {
	if tx.lastRemoved == 0 {
		for _, p := range tx.Before.removed {
			tx.lastRemoved = max(tx.lastRemoved, p.id)
		}
	}
	tx.lastRemoved++
	account, _, _ := strings.Cut(u.Hash, ",")
	if err := tx.insertRemoved(u.Name, removedPerson{tx.lastRemoved, account}); err != nil {
		return err
	}
	return sqlitedb.Exec(tx.c, "DELETE FROM "+removedTable+" WHERE id <= ?", tx.lastRemoved-maxObjects)
}

func (tx *Tx) insertRemoved(name string, p removedPerson) error {
	const create = "CREATE TABLE IF NOT EXISTS " + removedTable +
		" (id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE, account TEXT NOT NULL)"
	if err := sqlitedb.Exec(tx.c, create); err != nil {
		return err
	}
	return sqlitedb.Exec(tx.c, "REPLACE INTO "+removedTable+" VALUES (?, ?, ?)", p.id, name, p.account)
}

// isFreeFor reports whether an account may take a name.
func (s *Snapshot) isFreeFor(a Account, name string) bool {
	p, isReserved := s.removed[name]
	return s.User(name) == nil && (!isReserved || p.account == a.key())
}
