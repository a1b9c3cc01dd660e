package mitreapi

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/mitre"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/sqlitedb"
)

// read returns all items of the kind from the database at path, or the built-in ones if
// path is "".
func (k *kind) read(ctx context.Context, path string) (items []result.Object, err error) {
	err = mitre.Read(ctx, path, func(c *sqlitedb.Conn) (err error) {
		items, err = k.readItems(c)
		return err
	})
	switch {
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case err != nil:
		return nil, errcode.Wrap(errcode.DatabaseRefused, "can't read mitre.db; check its permissions, or replace it with 'testudo ruleset mitre FILE' on the master", err)
	}
	return items, nil
}

func (k *kind) readItems(c *sqlitedb.Conn) ([]result.Object, error) {
	items, err := readRows(c, "SELECT "+strings.ReplaceAll(k.columns, " ", ", ")+" FROM `"+k.table+"` ORDER BY "+k.order)
	if err != nil || k.relations == nil {
		return items, err
	}
	for _, r := range k.relations {
		related, err := readByID(c, r.sql)
		if err != nil {
			return nil, err
		}
		for i, item := range items {
			ids := jsontext.AppendArray(nil, related[string(item.Get("id"))], func(dst []byte, row result.Object) []byte {
				return append(dst, row[0].Value...)
			})
			items[i] = append(items[i], result.Member{Name: r.name, Value: ids})
		}
	}
	references, err := readByID(c, "SELECT id, source, external_id, url, description FROM reference WHERE type = '"+k.table+"' ORDER BY id, source, url")
	if err != nil {
		return nil, err
	}
	for i, item := range items {
		items[i] = withReferences(item, references[string(item.Get("id"))])
	}
	return items, nil
}

// withReferences adds references to an item. The reference to the item's own ATT&CK page
// isn't listed: its source, external_id and url become members of the item.
func withReferences(item result.Object, references []result.Object) result.Object {
	own := slices.IndexFunc(references, func(r result.Object) bool {
		return string(r.Get("source")) == `"mitre-attack"` && r.Has("external_id") && string(r.Get("external_id")) != `""`
	})
	if own >= 0 {
		item = append(item, slices.DeleteFunc(references[own], func(m result.Member) bool { return m.Name == "description" })...)
		references = slices.Delete(references, own, own+1)
	}
	list := jsontext.AppendArray(nil, references, func(dst []byte, r result.Object) []byte { return append(dst, r.JSON()...) })
	return append(item, result.Member{Name: "references", Value: list})
}

// readByID groups the rows of a statement by the JSON value of their first column, and
// removes that column. It skips rows that have no second value.
func readByID(c *sqlitedb.Conn, sql string) (map[string][]result.Object, error) {
	rows, err := readRows(c, sql)
	byID := map[string][]result.Object{}
	for _, row := range rows {
		if len(row) > 1 {
			id := string(row[0].Value)
			byID[id] = append(byID[id], row[1:])
		}
	}
	return byID, err
}

// readRows returns the rows of a statement as objects, omitting NULL columns.
func readRows(c *sqlitedb.Conn, sql string) (rows []result.Object, err error) {
	err = sqlitedb.SelectOnce(c, sql, func(s *sqlitedb.Stmt) error {
		row := make(result.Object, 0, s.ColumnCount())
		for i := range s.ColumnCount() {
			if s.ColumnType(i) != sqlitedb.TypeNull {
				row = append(row, result.Member{Name: s.ColumnName(i), Value: value(s, i)})
			}
		}
		rows = append(rows, row)
		return nil
	})
	return rows, err
}

// value encodes a column of the current row. It converts dates to the API's format.
func value(s *sqlitedb.Stmt, column int) json.RawMessage {
	if s.ColumnType(column) == sqlitedb.TypeInteger {
		return strconv.AppendInt(nil, s.ColumnInt64(column), 10)
	}
	text := s.ColumnText(column)
	if strings.HasSuffix(s.ColumnName(column), "_time") {
		if at, err := time.Parse(time.DateTime, text); err == nil {
			text = at.Format("2006-01-02T15:04:05.000000Z")
		}
	}
	return jsontext.AppendUTF8(nil, text)
}
