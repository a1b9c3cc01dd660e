package query

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"testudo/internal/installation/errcode"
)

// SQLQuerier is a database that accepts only plain SQL text, without parameters.
type SQLQuerier interface {
	// SQL returns all rows of a statement as a JSON array of objects, omitting NULL
	// columns. It fails with errcode.DatabaseTooLarge if the rows don't fit into one
	// reply.
	SQL(ctx context.Context, statement string) ([]byte, error)
}

const (
	// valuesPerPage is the initial page size, in rows times columns. The page size is
	// halved whenever a reply is too large.
	valuesPerPage = 2000
	// maxStatementBytes is the longest statement that fits into a request
	// (docs/internals/agentdb.md#requests).
	maxStatementBytes = 65000
)

// EachRow runs a statement and calls each with the JSON values of every row; NULL is
// nil. The slice is reused for the next row, but the values aren't. EachRow fetches the
// rows page by page, so a row that changes meanwhile may appear twice or not at all.
func EachRow(ctx context.Context, db SQLQuerier, s Statement, each func(values []json.RawMessage) error) error {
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
		return errcode.New(errcode.DatabaseRefused, "the database query is too long; use fewer agents or conditions")
	}
	values := make([]json.RawMessage, s.Columns)
	for offset, limit := 0, max(valuesPerPage/s.Columns, 1); ; {
		rows, err := fetchPage(ctx, db, text+" LIMIT "+strconv.Itoa(limit)+" OFFSET "+strconv.Itoa(offset))
		if errcode.Has(err, errcode.DatabaseTooLarge) && limit > 1 {
			limit /= 2
			continue
		}
		if err != nil {
			return err
		}
		for _, row := range rows {
			for i, name := range names {
				values[i] = row[name]
			}
			if err := each(values); err != nil {
				return err
			}
		}
		offset += len(rows)
		if len(rows) < limit {
			return nil
		}
	}
}

func fetchPage(ctx context.Context, db SQLQuerier, statement string) (rows []map[string]json.RawMessage, err error) {
	answer, err := db.SQL(ctx, statement)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(answer, &rows); err != nil {
		return nil, errcode.Wrap(errcode.DatabaseRead, "the reply is not a list of rows", err)
	}
	return rows, nil
}

// inlineArgs returns the SQL of s with each ? replaced by its argument, because
// wazuh-db's protocol has no bound parameters.
func inlineArgs(s Statement) (string, error) {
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
