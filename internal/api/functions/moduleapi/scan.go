package moduleapi

import (
	"context"
	"encoding/json"

	"testudo/internal/api/call/query"
	"testudo/internal/api/call/result"
)

// scan holds the start and end of a module's latest scan, as stored Unix times. While a
// scan runs, end still belongs to the previous one. nil or 0 means unknown.
type scan struct{ start, end json.RawMessage }

// readScan runs a statement that selects the start and the end of a scan.
func readScan(ctx context.Context, db query.SQLQuerier, sql string) (s scan, err error) {
	err = query.EachRow(ctx, db, query.Statement{SQL: sql, Columns: 2}, func(values []json.RawMessage) error {
		s = scan{values[0], values[1]}
		return nil
	})
	return s, err
}

// answer converts the scan to an API result with the members "start" and "end". "end" is
// null while the scan is running.
func (s scan) answer(module string, convert format) *result.Affected {
	item := result.Object{{Name: "start", Value: null}, {Name: "end", Value: null}}
	if start, ok := unixTime(s.start); ok && start.Unix() > 0 {
		item[0].Value = convert(s.start)
		if end, ok := unixTime(s.end); ok && !end.Before(start) {
			item[1].Value = convert(s.end)
		}
	}
	return &result.Affected{
		Items: []json.RawMessage{item.JSON()}, Total: 1,
		AllMsg: "Last " + module + " scan of the agent was returned", NoneMsg: "No last scan information was returned",
	}
}
