package sqlitedb

import (
	"strings"

	"zombiezen.com/go/sqlite"
)

// guardedLength is the size limit in bytes of a value or row under Guard.
const guardedLength = 4 << 20

// Guard calls fn with c restricted for untrusted SQL. Statements can't access other
// files, change the connection's settings or end the transaction; those that try fail
// with "not authorized". Values are limited to 4 MiB, and this build of SQLite never
// loads extensions. Double-quoted string literals are allowed.
func Guard(c *Conn, fn func() error) error { return GuardReads(c, nil, fn) }

// GuardReads is like Guard, but also calls mayRead, if not nil, for each table column
// that a statement reads directly or through a view. If mayRead returns false, the
// statement fails as unauthorised.
func GuardReads(c *Conn, mayRead func(table, column string) bool, fn func() error) error {
	both := func(a sqlite.Action) sqlite.AuthResult {
		if mayRead != nil && a.Type() == sqlite.OpRead && !mayRead(a.Table(), a.Column()) {
			return sqlite.AuthResultDeny
		}
		return authorize(a)
	}
	if err := allowDoubleQuotes(c, true); err != nil {
		return err
	}
	defer func() { _ = allowDoubleQuotes(c, false) }() // ignore the error: setting this option has just succeeded
	if err := c.SetAuthorizer(sqlite.AuthorizeFunc(both)); err != nil {
		return err
	}
	before := c.Limit(sqlite.LimitLength, guardedLength)
	defer func() {
		c.Limit(sqlite.LimitLength, before)
		_ = c.SetAuthorizer(nil) // cannot fail for nil
	}()
	return fn()
}

func authorize(a sqlite.Action) sqlite.AuthResult {
	switch a.Type() {
	case sqlite.OpAttach, sqlite.OpDetach, sqlite.OpTransaction, sqlite.OpSavepoint, sqlite.OpCreateVTable:
		return sqlite.AuthResultDeny
	case sqlite.OpPragma:
		if !harmlessPragma(a.Pragma()) || a.PragmaArg() != "" && !takesName(a.Pragma()) {
			return sqlite.AuthResultDeny
		}
	}
	return sqlite.AuthResultOK
}

// harmlessPragma reports whether querying the pragma reveals only facts about this
// database.
func harmlessPragma(name string) bool {
	switch strings.ToLower(name) {
	case "user_version", "application_id", "schema_version", "page_count", "page_size", "freelist_count",
		"journal_mode", "foreign_keys", "encoding", "data_version", "table_list", "quick_check", "integrity_check":
		return true
	default:
		return takesName(name)
	}
}

// takesName reports whether the pragma's argument names an object to inspect rather
// than a value to set.
func takesName(name string) bool {
	switch strings.ToLower(name) {
	case "table_info", "table_xinfo", "index_list", "index_info", "index_xinfo", "foreign_key_list", "foreign_key_check":
		return true
	default:
		return false
	}
}
