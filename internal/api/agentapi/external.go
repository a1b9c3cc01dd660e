package agentapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"testudo/internal/api/query"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/fault"
)

// SQLQuerier is a database that accepts only plain SQL text, without parameters.
type SQLQuerier interface {
	// SQL returns all rows of a statement as a JSON array of objects, omitting NULL
	// columns. It fails with fault.DatabaseTooLarge if the rows don't fit into one
	// reply.
	SQL(ctx context.Context, statement string) ([]byte, error)
}

// Foreign is an agent database that another process serves. wdb.External implements it.
type Foreign interface {
	SQLQuerier
	EachNode(ctx context.Context, ids []agent.ID, f func(id agent.ID, node string)) error
}

// External adapts a [Foreign] database to the [Database] interface. It works with any
// SQLite version. It fetches rows page by page, so a row that changes meanwhile may
// appear twice or not at all, as in Wazuh.
type External struct{ Foreign }

const (
	// valuesPerPage is the initial page size, in rows times columns. The page size is
	// halved whenever a reply is too large.
	valuesPerPage = 2000
	// keysPerQuery limits the primary keys in one statement, to keep the statement
	// short.
	keysPerQuery = 2000
	// maxStatementBytes is the longest statement that fits into a request
	// (docs/protocol/agentdb-socket.md#requests).
	maxStatementBytes = 65000
)

// Rows implements Database.
func (e External) Rows(ctx context.Context, s query.Statement, each func(Row) error) error {
	return pagedSource{e.Foreign}.Rows(ctx, s, each)
}

// pagedSource implements the [source] interface on an SQLQuerier by fetching rows page
// by page.
type pagedSource struct{ SQLQuerier }

// Rows runs the statement and calls each for every row of its result.
func (e pagedSource) Rows(ctx context.Context, s query.Statement, each func(Row) error) error {
	text, err := inlineArgs(s)
	if err != nil {
		return err
	}
	names := make([]string, s.Columns)
	for i := range names {
		names[i] = "c" + strconv.Itoa(i)
	}
	// Rename the columns: the statement's own names may be missing or duplicated.
	text = "WITH q(" + strings.Join(names, ", ") + ") AS (" + text + ") SELECT * FROM q"
	if len(text) > maxStatementBytes {
		return fault.New(fault.DatabaseRefused, "the database query is too long; request fewer agents")
	}
	row := &foreignRow{names: names}
	for offset, limit := 0, max(valuesPerPage/s.Columns, 1); ; {
		rows, err := e.fetchPage(ctx, text+" LIMIT "+strconv.Itoa(limit)+" OFFSET "+strconv.Itoa(offset))
		if errors.Is(err, fault.New(fault.DatabaseTooLarge, nil)) && limit > 1 {
			limit /= 2
			continue
		}
		if err != nil {
			return err
		}
		for _, row.values = range rows {
			if err := each(row); err != nil {
				return err
			}
		}
		if offset += len(rows); len(rows) < limit {
			return nil
		}
	}
}

func (e pagedSource) fetchPage(ctx context.Context, statement string) (rows []map[string]json.RawMessage, err error) {
	answer, err := e.SQL(ctx, statement)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(answer, &rows); err != nil {
		return nil, fault.Wrap(fault.DatabaseRead, "the reply is not a list of rows", err)
	}
	return rows, nil
}

// inlineArgs returns the SQL of s with each ? replaced by its argument, because
// wazuh-db's protocol has no bound parameters.
func inlineArgs(s query.Statement) (string, error) {
	var b strings.Builder
	rest, used := s.SQL, 0
	for {
		at := strings.IndexAny(rest, "?'")
		switch {
		case at < 0 && used == len(s.Args):
			b.WriteString(rest)
			return b.String(), nil
		case at < 0 || rest[at] == '?' && used == len(s.Args):
			return "", fmt.Errorf("the statement's placeholders don't match its %d arguments", len(s.Args))
		case rest[at] == '\'': // copy a string literal unchanged; our SQL has no escaped quotes
			at += 1 + strings.IndexByte(rest[at+1:], '\'')
			b.WriteString(rest[:at+1])
		default:
			b.WriteString(rest[:at])
			if err := writeLiteral(&b, s.Args[used]); err != nil {
				return "", err
			}
			used++
		}
		rest = rest[at+1:]
	}
}

// writeLiteral writes value to b as an SQL literal.
func writeLiteral(b *strings.Builder, value any) error {
	switch v := value.(type) {
	case int64:
		b.WriteString(strconv.FormatInt(v, 10))
	case string:
		v = strings.ReplaceAll(v, "'", "''")
		v = strings.ReplaceAll(v, "\x00", "'||char(0)||'") // a NUL byte would end the request
		b.WriteString("('" + v + "')")
	default:
		return fmt.Errorf("a value of type %T in a statement", value)
	}
	return nil
}

// foreignRow implements Row for a row that arrived as a JSON object.
type foreignRow struct {
	names  []string
	values map[string]json.RawMessage
}

func (r *foreignRow) value(column int) json.RawMessage { return r.values[r.names[column]] }

// Null implements Row.
func (r *foreignRow) Null(column int) bool {
	v := r.value(column)
	return len(v) == 0 || string(v) == "null"
}

// Int64 implements Row. As in SQLite, a non-numeric value is 0.
func (r *foreignRow) Int64(column int) int64 {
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
func (r *foreignRow) AppendText(dst []byte, column int) []byte {
	v := r.value(column)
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
