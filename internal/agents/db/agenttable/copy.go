package agenttable

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/platform/sqlitedb"
)

// This file copies parts from one node's database to another's, whose schema version may differ.

// Rows holds some rows of a part.
type Rows struct {
	Part    Parts    `json:"part"`
	Table   string   `json:"table"`
	Columns []string `json:"columns"`
	// Cells has the values row by row: a varint that is 0 for NULL, and otherwise one more than
	// the length of the text that follows. The columns' types turn the texts back into numbers.
	Cells []byte `json:"cells"`
}

// Cursor is a position in an export. The zero value is its start.
type Cursor struct {
	Set int `json:"set"`
	Row int `json:"row"`
}

// Export returns about maxBytes of the parts' rows from a position on. next is nil after the last
// row. The database must have the parts' tables.
func (p Parts) Export(c *sqlitedb.Conn, from Cursor, maxBytes int) (page []Rows, next *Cursor, err error) {
	s := &session{conn: c}
	at := Cursor{Set: -1}
	for one := range p.Each() {
		for _, set := range one.first().sets {
			at = Cursor{Set: at.Set + 1}
			if at.Set < from.Set {
				continue
			}
			if at.Set == from.Set {
				at = from
			}

			rows := Rows{Part: one, Table: set.table}
			s.each("SELECT *"+set.from()+" LIMIT -1 OFFSET ?1", func(row *sqlitedb.Stmt) bool {
				rows.add(row)
				at.Row++
				return len(rows.Cells) < maxBytes
			}, integer(int64(at.Row)))
			if len(rows.Cells) > 0 {
				page = append(page, rows)
			}
			maxBytes -= len(rows.Cells)
			if maxBytes <= 0 {
				return page, &at, s.err
			}
		}
	}
	return page, nil, s.err
}

func (r *Rows) add(row *sqlitedb.Stmt) {
	for i := range row.ColumnCount() {
		if i == len(r.Columns) {
			r.Columns = append(r.Columns, row.ColumnName(i))
		}
		if row.ColumnIsNull(i) {
			r.Cells = append(r.Cells, 0)
			continue
		}
		cell := row.ColumnText(i)
		r.Cells = binary.AppendUvarint(r.Cells, uint64(len(cell))+1)
		r.Cells = append(r.Cells, cell...)
	}
}

// FilledBy returns the parts of which an export has items.
func FilledBy(export []Rows) (filled Parts) {
	for _, rows := range export {
		filled |= rows.Part & PartOfTable(rows.Table)
	}
	return filled
}

// Import replaces the parts with their rows in an export, inside the caller's transaction. It
// ignores other parts, and the tables and columns that the database lacks.
func (p Parts) Import(c *sqlitedb.Conn, v Version, export []Rows) error {
	for one := range (p & v.Parts()).Each() {
		for _, set := range one.first().sets {
			if err := set.replace(c, one, export); err != nil {
				return fmt.Errorf("import %s: %w", set.table, err)
			}
		}
	}
	return nil
}

func (r rowSet) replace(c *sqlitedb.Conn, of Parts, export []Rows) error {
	s := &session{conn: c}
	if r.table != "sync_info" && r.table != "scan_info" { // their rows must always exist
		s.exec("DELETE" + r.from())
	}
	for _, rows := range export {
		if rows.Part != of || rows.Table != r.table {
			continue
		}
		if err := rows.insert(s); err != nil {
			return err
		}
	}
	return s.err
}

var errCells = errors.New("malformed rows")

// insert stores the rows. The caller has checked r.Table, and the statement names only the table's
// own columns.
func (r *Rows) insert(s *session) error {
	own, err := sqlitedb.Columns(s.conn, r.Table)
	if err != nil {
		return err
	}

	var names, params []string
	for _, name := range own {
		i := slices.IndexFunc(r.Columns, func(other string) bool { return strings.EqualFold(other, name) })
		if i >= 0 {
			names = append(names, `"`+name+`"`)
			params = append(params, parameter(i))
		}
	}
	if len(names) == 0 || len(r.Columns) > 2*maxColumns {
		return errCells
	}

	statement := fmt.Sprintf("REPLACE INTO %s (%s) VALUES (%s)", r.Table, strings.Join(names, ", "), strings.Join(params, ", "))
	row := make([]value, len(r.Columns))
	for rest := r.Cells; len(rest) > 0; {
		for i := range row {
			if row[i], rest, err = cutCell(rest); err != nil {
				return err
			}
		}
		if !s.exec(statement, row...) {
			return errors.Join(s.err, s.refusal)
		}
	}
	return nil
}

func cutCell(cells []byte) (v value, rest []byte, err error) {
	size, n := binary.Uvarint(cells)
	switch {
	case n <= 0 || size > uint64(len(cells)-n)+1:
		return v, nil, errCells
	case size == 0:
		return v, cells[n:], nil
	}
	end := n + int(size) - 1
	return text(string(cells[n:end])), cells[end:], nil
}
