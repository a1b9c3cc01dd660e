package userdb

import (
	"time"

	"testudo/internal/platform/sqlitedb"
)

// endedTable holds the latest sessions of the web UI that have logged out
// (docs/internals/formats.md#ended-sessions-and-confirmed-rules-in-rbacdb).
const endedTable = "testudo_ended_sessions"

// maxEndedSessions bounds endedTable. Only this bound removes a row, so a wrong clock doesn't.
const maxEndedSessions = 1000

// endedSession is a row of endedTable.
type endedSession struct {
	id      int // ascends with each logout
	user    int
	expires time.Time // of the session's last token
}

// HasEnded reports whether a session has logged out.
func (s *Snapshot) HasEnded(session string) bool {
	_, hasEnded := s.ended[session]
	return hasEnded
}

func (s *Snapshot) loadEnded(c *sqlitedb.Conn) error {
	return selectOptional(c, endedTable, "session, id, user_id, expires", func(row *sqlitedb.Stmt) error {
		s.ended[row.ColumnText(0)] = endedSession{row.ColumnInt(1), row.ColumnInt(2), time.UnixMicro(row.ColumnInt64(3))}
		return nil
	})
}

// EndSession revokes the tokens of one session of a user, the last of which expires at the given
// time. If it must forget a session whose tokens haven't expired, it revokes all tokens of that
// session's user instead.
func (tx *Tx) EndSession(session string, user int, expires time.Time) error {
	if tx.Before.HasEnded(session) {
		return nil
	}
	id := 1
	for _, e := range tx.Before.ended {
		id = max(id, e.id+1)
	}
	if err := tx.insertEnded(session, endedSession{id, user, expires}); err != nil {
		return err
	}
	for _, e := range tx.Before.ended {
		if e.id > id-maxEndedSessions || e.expires.Before(time.Now()) {
			continue
		}
		if err := tx.RevokeUser(e.user); err != nil {
			return err
		}
	}
	return sqlitedb.Exec(tx.c, "DELETE FROM "+endedTable+" WHERE id <= ?", id-maxEndedSessions)
}

func (tx *Tx) insertEnded(session string, e endedSession) error {
	const create = "CREATE TABLE IF NOT EXISTS " + endedTable +
		" (id INTEGER PRIMARY KEY, session TEXT NOT NULL UNIQUE, user_id INTEGER NOT NULL, expires INTEGER NOT NULL)"
	if err := sqlitedb.Exec(tx.c, create); err != nil {
		return err
	}
	return sqlitedb.Exec(tx.c, "REPLACE INTO "+endedTable+" VALUES (?, ?, ?, ?)", e.id, session, e.user, e.expires.UnixMicro())
}
