package sqlitedb

import (
	"errors"
	"strconv"

	"testudo/internal/platform/jsontext"
)

// SelectJSON runs the first statement of a client's text under [Guard] and returns the
// rows as a JSON array. It stops adding rows once the array exceeds limit bytes.
func SelectJSON(c *Conn, statement string, limit int) (rows []byte, err error) {
	rows = []byte{'['}
	err = Guard(c, func() error {
		err := SelectOne(c, statement, func(stmt *Stmt) error {
			if len(rows) > limit {
				return errEnoughRows
			}
			if len(rows) > 1 {
				rows = append(rows, ',')
			}
			rows = AppendRow(rows, stmt)
			return nil
		})
		if errors.Is(err, errEnoughRows) {
			return nil
		}
		return err
	})
	return append(rows, ']'), err
}

// errEnoughRows stops a statement when its result has no room for more rows.
var errEnoughRows = errors.New("enough rows")

// AppendRow appends the current row of stmt as a JSON object. It keeps the column order
// and omits NULLs (docs/internals/agentdb.md#json).
func AppendRow(b []byte, stmt *Stmt) []byte {
	b = append(b, '{')
	first := true
	for i := range stmt.ColumnCount() {
		kind := stmt.ColumnType(i)
		if kind == TypeNull {
			continue
		}
		if !first {
			b = append(b, ',')
		}
		first = false
		b = jsontext.AppendCString(b, stmt.ColumnName(i))
		b = append(b, ':')
		switch kind {
		case TypeInteger:
			b = strconv.AppendInt(b, stmt.ColumnInt64(i), 10)
		case TypeFloat:
			b = jsontext.AppendFloat(b, stmt.ColumnFloat(i))
		default:
			b = jsontext.AppendCString(b, Blob(stmt, i))
		}
	}
	return append(b, '}')
}
