package agentapi

import (
	"context"
	"encoding/json"
	"math"
	"strconv"

	"testudo/internal/api/call/query"
	"testudo/internal/installation/agent"
)

// Foreign is an agent database that another process serves. wdb.External implements it.
type Foreign interface {
	query.SQLQuerier
	EachNode(ctx context.Context, ids []agent.ID, f func(id agent.ID, node string)) error
}

// External adapts a [Foreign] database to the [Database] interface. It works with any
// SQLite version. It fetches rows page by page, so a row that changes meanwhile may
// appear twice or not at all, as in Wazuh.
type External struct{ Foreign }

// keysPerQuery limits the primary keys in one statement, to keep the statement short.
const keysPerQuery = 2000

// Rows implements Database.
func (e External) Rows(ctx context.Context, s query.Statement, each func(Row) error) error {
	return pagedSource{e.Foreign}.Rows(ctx, s, each)
}

// pagedSource implements the [source] interface by fetching rows page by page.
type pagedSource struct{ query.SQLQuerier }

// Rows runs the statement and calls each for every row of its result.
func (e pagedSource) Rows(ctx context.Context, s query.Statement, each func(Row) error) error {
	return query.EachRow(ctx, e, s, func(values []json.RawMessage) error { return each(foreignRow(values)) })
}

// foreignRow implements Row for a row that arrived as JSON.
type foreignRow []json.RawMessage

// Null implements Row.
func (r foreignRow) Null(column int) bool {
	v := r[column]
	return len(v) == 0 || string(v) == "null"
}

// Int64 implements Row. As in SQLite, a non-numeric value is 0.
func (r foreignRow) Int64(column int) int64 {
	text := string(r.AppendText(nil, column))
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		return n
	}
	f, err := strconv.ParseFloat(text, 64)
	if err != nil || math.IsNaN(f) || math.Abs(f) >= math.MaxInt64 {
		return 0
	}
	return int64(f)
}

// AppendText implements Row.
func (r foreignRow) AppendText(dst []byte, column int) []byte {
	v := r[column]
	if r.Null(column) {
		return dst
	}
	if v[0] != '"' {
		return append(dst, v...)
	}
	var text string
	if json.Unmarshal(v, &text) != nil { // cannot happen: v was already parsed as JSON
		return dst
	}
	return append(dst, text...)
}
