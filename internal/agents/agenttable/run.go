// Package agenttable executes the commands on one agent's database.
package agenttable

import (
	"strings"
	"time"

	"testudo/internal/platform/sqlitedb"
)

// Run executes one command, a request without its prefix "agent NNN ", inside the
// caller's open transaction and returns the complete reply. A refused command changes
// nothing and returns an "err ..." reply with a nil error. An error is a failure of the
// database itself, after which the caller must roll back.
func Run(c *sqlitedb.Conn, command string, _ time.Time) (reply string, err error) {
	verb, args, found := strings.Cut(command, " ")
	if !found || !Knows(verb) {
		return "err Invalid DB query syntax, near '" + verb[:min(len(verb), 32)] + "'", nil
	}
	return dbsync(c, args)
}

// Knows reports whether Run handles commands that start with the word verb.
func Knows(verb string) bool { return verb == "dbsync" }
