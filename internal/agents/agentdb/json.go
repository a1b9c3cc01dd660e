package agentdb

import (
	"bytes"
	"strconv"
	"unicode/utf8"

	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/sqlitedb"
)

// appendText appends s as a JSON string the way the database socket writes them
// (docs/agentdb.md §5): up to the first NUL, bytes above 127 as they are.
func appendText[T jsontext.Text](dst []byte, s T) []byte { return jsontext.AppendCString(dst, s) }

// appendColumn appends the value in a column, which must not be NULL.
func appendColumn(dst []byte, s *sqlitedb.Stmt, col int) []byte {
	switch s.ColumnType(col) {
	case sqlitedb.TypeInteger:
		return strconv.AppendInt(dst, s.ColumnInt64(col), 10)
	case sqlitedb.TypeFloat:
		if f := s.ColumnFloat(col); f != 0 {
			return jsontext.AppendFloat(dst, f)
		}
		return append(dst, '0') // also for -0
	default:
		return appendColumnText(dst, s, col)
	}
}

// appendColumnText appends a text or blob. Most need no escape, so they are
// copied first and looked at then.
func appendColumnText(dst []byte, s *sqlitedb.Stmt, col int) []byte {
	dst = append(dst, '"')
	from := len(dst)
	dst = sqlitedb.AppendColumn(dst, s, col)
	if jsontext.IsPlain(dst[from:]) {
		return append(dst, '"')
	}
	text := bytes.Clone(dst[from:])
	return appendText(dst[:from-1], text)
}

// members are the beginnings `"name":` of a row's members.
type members [][]byte

// membersOf reads the names from the statement: those that SQLite gives to the
// columns, which is the text of an expression without a name.
func membersOf(s *sqlitedb.Stmt) members {
	m := make(members, s.ColumnCount())
	for i := range m {
		m[i] = append(appendText(nil, s.ColumnName(i)), ':')
	}
	return m
}

// membersNamed makes members of known names.
func membersNamed(names ...string) members {
	m := make(members, len(names))
	for i, name := range names {
		m[i] = append(appendText(nil, name), ':')
	}
	return m
}

// appendRow appends the current row as an object: a member a column, in their
// order, NULLs left out (docs/agentdb.md §5).
func (m members) appendRow(dst []byte, s *sqlitedb.Stmt) []byte {
	return append(m.appendOpenRow(dst, s), '}')
}

// appendOpenRow is appendRow without the closing brace, for more members.
func (m members) appendOpenRow(dst []byte, s *sqlitedb.Stmt) []byte {
	dst = append(dst, '{')
	first := true
	for i, name := range m {
		if s.ColumnIsNull(i) {
			continue
		}
		if !first {
			dst = append(dst, ',')
		}
		first = false
		dst = appendColumn(append(dst, name...), s, i)
	}
	return dst
}

// appendUTF8 appends s as a JSON string that any reader takes: bytes that are no
// UTF-8 become the replacement character. For what our own programs read.
func appendUTF8(dst []byte, s string) []byte {
	if utf8.ValidString(s) {
		return appendText(dst, s)
	}
	return appendText(dst, string([]rune(s)))
}
