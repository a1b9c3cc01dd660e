package query

import (
	"path/filepath"
	"testing"

	"testudo/internal/platform/sqlitedb"
)

// No argument can break out of its SQL string literal.
func TestInlineArgs(t *testing.T) {
	db, err := sqlitedb.Open(t.Context(), sqlitedb.Options{Path: filepath.Join(t.TempDir(), "test.db"), Setup: sqlitedb.AnySchema})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	for _, value := range []string{"", "a", "it's", "''", "a\x00b", "\x00", "?", `\`, "ü'--", "'||char(0)||'"} {
		text, err := inlineArgs(Statement{SQL: "SELECT '?' || ? || '?'", Args: []any{value}})
		if err != nil {
			t.Fatal(err)
		}
		var got string
		err = db.Read(t.Context(), func(c *sqlitedb.Conn) error {
			return sqlitedb.SelectOnce(c, text, func(s *sqlitedb.Stmt) error {
				got = string(sqlitedb.Blob(s, 0))
				return nil
			})
		})
		if want := "?" + value + "?"; got != want || err != nil {
			t.Errorf("%s gives %q, %v; want %q", text, got, err, want)
		}
	}
	if text, err := inlineArgs(Statement{SQL: "a ? b ?", Args: []any{int64(-7), int64(8)}}); text != "a -7 b 8" || err != nil {
		t.Errorf("numbers: %q, %v", text, err)
	}
	for _, s := range []Statement{{SQL: "?"}, {SQL: "x", Args: []any{"a"}}, {SQL: "?", Args: []any{1.5}}} {
		if text, err := inlineArgs(s); err == nil {
			t.Errorf("%v: %q", s, text)
		}
	}
}
