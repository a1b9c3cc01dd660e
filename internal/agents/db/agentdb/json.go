package agentdb

import (
	"bytes"
	"strconv"
	"unicode/utf8"

	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/sqlitedb"
)

// appendText appends s as a JSON string in the format of the database socket
// (docs/internals/agentdb.md#json): cut at the first NUL, with bytes above 127 unchanged.
func appendText[T jsontext.Text](dst []byte, s T) []byte { return jsontext.AppendCString(dst, s) }

// appendColumn appends a column's value as JSON. The column must not be NULL.
func appendColumn(dst []byte, s *sqlitedb.Stmt, col int) []byte {
	switch s.ColumnType(col) {
	case sqlitedb.TypeInteger:
		return strconv.AppendInt(dst, s.ColumnInt64(col), 10)
	case sqlitedb.TypeFloat:
		if f := s.ColumnFloat(col); f != 0 {
			return jsontext.AppendFloat(dst, f)
		}
		return append(dst, '0') // write negative zero as 0 too
	default:
		return appendColumnText(dst, s, col)
	}
}

// appendColumnText appends a text or blob column as a JSON string. Most values need no
// escaping, so it copies first and checks afterwards.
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

// members holds the prefix `"name":` for each column of a result.
type members [][]byte

// membersOf returns the `"name":` prefixes for a statement's result columns. For an
// expression without an alias, SQLite uses the expression's text as the name.
func membersOf(s *sqlitedb.Stmt) members {
	m := make(members, s.ColumnCount())
	for i := range m {
		m[i] = append(appendText(nil, s.ColumnName(i)), ':')
	}
	return m
}

// membersNamed returns the prefixes for the given column names.
func membersNamed(names ...string) members {
	m := make(members, len(names))
	for i, name := range names {
		m[i] = append(appendText(nil, name), ':')
	}
	return m
}

// appendRow appends the current row as a JSON object with one member per column,
// leaving out NULLs (docs/internals/agentdb.md#json).
func (m members) appendRow(dst []byte, s *sqlitedb.Stmt) []byte {
	return append(m.appendOpenRow(dst, s), '}')
}

// appendOpenRow is like appendRow, but omits the closing brace so that the caller can
// add members.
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

// appendUTF8 is like appendText, but replaces invalid UTF-8 with U+FFFD so that any
// JSON parser accepts the result. It is used for replies that only Testudo sends.
func appendUTF8(dst []byte, s string) []byte {
	if utf8.ValidString(s) {
		return appendText(dst, s)
	}
	return appendText(dst, string([]rune(s)))
}
