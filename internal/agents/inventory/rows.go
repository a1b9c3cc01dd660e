package inventory

import (
	"strconv"

	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/sqlitedb"
)

// appendRow appends the current row of stmt as a JSON object. It keeps the column order
// and omits NULLs (docs/protocol/agentdb-socket.md#json).
func appendRow(b []byte, stmt *sqlitedb.Stmt) []byte {
	b = append(b, '{')
	first := true
	for i := range stmt.ColumnCount() {
		kind := stmt.ColumnType(i)
		if kind == sqlitedb.TypeNull {
			continue
		}
		if !first {
			b = append(b, ',')
		}
		first = false
		b = jsontext.AppendCString(b, stmt.ColumnName(i))
		b = append(b, ':')
		switch kind {
		case sqlitedb.TypeInteger:
			b = strconv.AppendInt(b, stmt.ColumnInt64(i), 10)
		case sqlitedb.TypeFloat:
			b = jsontext.AppendFloat(b, stmt.ColumnFloat(i))
		default:
			b = jsontext.AppendCString(b, sqlitedb.Blob(stmt, i))
		}
	}
	return append(b, '}')
}
