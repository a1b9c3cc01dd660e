package agenttable

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"testudo/internal/platform/sqlitedb"
)

func dbsync(c *sqlitedb.Conn, args string) (string, error) {
	w := strings.SplitN(args, " ", 3)
	if len(w) < 3 || w[2] == "" {
		return "err Invalid dbsync query syntax, near '" + w[0][:min(len(w[0]), 32)] + "'", nil
	}
	table, ok := tableOf(w[0])
	if !ok || w[1] != "INSERTED" && w[1] != "MODIFIED" && w[1] != "DELETED" {
		return "err", nil
	}
	r, err := readRecord(table, []byte(w[2]))
	if err != nil {
		return "err", nil
	}
	if w[1] == "DELETED" {
		err = sqlitedb.Exec(c, "DELETE FROM "+table.name+table.where(), r.keys...)
	} else {
		err = r.store(c, table)
	}
	if sqlitedb.IsConstraint(err) {
		return "err", nil
	}
	return "ok ", err
}

// record holds the converted values of one inventory record.
type record struct {
	keys   []any // values of the key columns
	insert []any // values of all columns for an INSERT
	update []any // values of all columns for an UPDATE; absent members are NULL
}

func readRecord(t syncTable, data []byte) (r record, err error) {
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	var members map[string]any
	if err := d.Decode(&members); err != nil {
		return r, err
	}
	if members == nil || d.More() {
		return r, errors.New("not one JSON object")
	}
	for _, c := range t.columns {
		name := c.member
		if name == "" {
			name = c.name
		}
		insert, update, err := c.rule.values(members[name])
		if err != nil {
			return r, fmt.Errorf("%s: %w", name, err)
		}
		r.insert = append(r.insert, insert)
		r.update = append(r.update, update)
		if c.key {
			r.keys = append(r.keys, insert)
		}
	}
	return r, nil
}

// where returns the WHERE clause that selects a row by its key.
func (t syncTable) where() string {
	var b strings.Builder
	b.WriteString(" WHERE scan_id = 0")
	n := 0
	for _, c := range t.columns {
		if c.key {
			n++
			fmt.Fprintf(&b, " AND %s IS ?%d", c.name, n)
		}
	}
	return b.String()
}

// store updates the row or inserts it.
func (r record) store(c *sqlitedb.Conn, t syncTable) error {
	args := append([]any{}, r.keys...)
	var sets []string
	for i, col := range t.columns {
		if !col.key {
			args = append(args, r.update[i])
			sets = append(sets, fmt.Sprintf("%s = ?%d", col.name, len(args)))
		}
	}
	if err := sqlitedb.Exec(c, "UPDATE "+t.name+" SET "+strings.Join(sets, ", ")+t.where(), args...); err != nil {
		return err
	}
	if c.Changes() > 0 {
		return nil
	}
	var names, marks []string
	args = args[:0]
	put := func(name string, value any) {
		args = append(args, value)
		names = append(names, name)
		marks = append(marks, fmt.Sprintf("?%d", len(args)))
	}
	for _, k := range t.fixed {
		put(k.name, k.value)
	}
	for i, col := range t.columns {
		put(col.name, r.insert[i])
	}
	return sqlitedb.Exec(c, "INSERT INTO "+t.name+" ("+strings.Join(names, ", ")+") VALUES ("+strings.Join(marks, ", ")+")", args...)
}

var errKind = errors.New("value of the wrong kind")

// values converts a JSON value to the column values for an INSERT and for an UPDATE.
func (r rule) values(v any) (insert, update any, err error) {
	switch v.(type) {
	case nil:
		switch r {
		case plain:
			return "", nil, nil
		case integer:
			return 0, nil, nil
		default:
			return nil, nil, nil
		}
	case string, json.Number:
	default:
		return nil, nil, errKind
	}
	written := fmt.Sprint(v) // string and json.Number both print as their text
	if r == text || r == plain {
		written, _, _ = strings.Cut(written, "\x00")
		if written == "" && r == text {
			return nil, nil, nil
		}
		return written, written, nil
	}
	if written == "" {
		return nil, nil, nil
	}
	n, err := r.number(written)
	return n, n, err
}

// number parses a decimal number and applies the rule's range limits. A nil result
// means NULL.
func (r rule) number(written string) (any, error) {
	f, err := strconv.ParseFloat(written, 64)
	if err != nil || math.IsNaN(f) || math.IsInf(f, 0) {
		return nil, errKind
	}
	if r != integer && f <= 0 || r == percent && f > 100 {
		return nil, nil
	}
	if r == speed {
		return f, nil
	}
	if n, err := strconv.ParseInt(written, 10, 64); err == nil {
		return n, nil
	}
	if math.Abs(f) >= math.MaxInt64 {
		return nil, errKind
	}
	return int64(f), nil
}
