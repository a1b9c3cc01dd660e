package inventory

import (
	"log/slog"
	"time"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/platform/status"
)

const (
	// fullWarningTime is how long condFull stays raised after the last refused command.
	fullWarningTime = 10 * time.Minute

	replyFull = "err Database of the agent is full"
)

// condFull means that an agent's database has reached its size limit
// (docs/reference/databases.md#limits).
var condFull = status.Declaration{
	Name:     "agent-data-full",
	Severity: status.Warning,
	Title:    "An agent's database is full",
}

// IsFull reports whether an agent's database has reached Options.FileBytes.
func (s *Store) IsFull(id agent.ID) bool {
	st, _ := readStamp(s.path(id))
	return s.o.FileBytes > 0 && st.size >= s.o.FileBytes
}

// runWithoutGrowth is like [agenttable.Run], but undoes a command that makes the file
// grow, and returns replyFull. The agent can still delete rows and reuse their space. The transaction that
// reaches the limit may exceed it.
func runWithoutGrowth(conn *sqlitedb.Conn, version agenttable.Version, c command) (reply string, err error) {
	before, err := pageCount(conn)
	if err != nil {
		return "", err
	}
	if err := sqlitedb.Exec(conn, "SAVEPOINT command"); err != nil {
		return "", err
	}
	if reply, err = agenttable.Run(conn, version, c.text, c.arrived); err != nil {
		return "", err // no RELEASE needed: the caller's rollback discards the savepoint
	}
	after, err := pageCount(conn)
	if err == nil && after > before {
		reply, err = replyFull, sqlitedb.Exec(conn, "ROLLBACK TO command")
	}
	if err != nil {
		return "", err
	}
	return reply, sqlitedb.Exec(conn, "RELEASE command")
}

func pageCount(conn *sqlitedb.Conn) (pages int64, err error) {
	err = sqlitedb.Select(conn, "PRAGMA page_count", func(row *sqlitedb.Stmt) error {
		pages = row.ColumnInt64(0)
		return nil
	})
	return pages, err
}

// noteFull reports that a command was refused because its file is at the limit.
func (s *Store) noteFull(f *file) {
	s.dropped.Note(slog.LevelWarn, dropFull, "agent "+f.id.String(), "The database of an agent has reached agentdb.file_bytes; refusing further data.",
		slog.String("file", s.path(f.id)))
	s.mu.Lock()
	defer s.mu.Unlock()
	s.counts.OverLimit++
	s.forgetResultsLocked(f)
	s.o.Health.Raise(condFull, "The database "+s.path(f.id)+" has reached its size limit; further data of that agent is refused.",
		"Monitor fewer files on the agent, remove the agent, or raise agentdb.file_bytes in etc/testudo.yaml.")
	if s.fullExpiry == nil {
		s.fullExpiry = time.AfterFunc(fullWarningTime, func() { s.o.Health.Clear(condFull) })
	}
	s.fullExpiry.Reset(fullWarningTime)
}
