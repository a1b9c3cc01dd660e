package sqlitedb

import (
	"errors"
	"reflect"

	"modernc.org/libc"
	lib "modernc.org/sqlite/lib"
	"zombiezen.com/go/sqlite"
)

// allowDoubleQuotes sets whether "word" is a string literal when no column has that
// name. That is SQLite's default, and clients rely on it. The Go library disables it
// and has no method to enable it, so we call SQLite directly with the connection's
// handle.
func allowDoubleQuotes(c *Conn, allow bool) error {
	handle, err := handleOf(c)
	if err != nil {
		return err
	}
	var on int32
	if allow {
		on = 1
	}
	tls := libc.NewTLS()
	defer tls.Close()
	args := libc.NewVaList(on, uintptr(0))
	if args == 0 {
		return sqlite.ResultNoMem.ToError()
	}
	defer libc.Xfree(tls, args)
	return sqlite.ResultCode(lib.Xsqlite3_db_config(tls, handle, lib.SQLITE_DBCONFIG_DQS_DML, args)).ToError()
}

// handleOf returns the connection's handle in SQLite's C interface.
func handleOf(c *Conn) (uintptr, error) {
	handle := reflect.ValueOf(c).Elem().FieldByName("conn")
	if handle.Kind() != reflect.Uintptr {
		return 0, errors.New("this version of the SQLite library hides its handle")
	}
	return uintptr(handle.Uint()), nil
}
