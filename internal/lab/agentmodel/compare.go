package agentmodel

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"

	"testudo/internal/agents/db/wdb"
	"testudo/internal/installation/agent"
)

// Comparison is the result of comparing an agent's data with a node's database.
type Comparison struct {
	Rows  int `json:"rows"`       // rows in the database
	Wrong int `json:"wrong_rows"` // rows that are missing, surplus or outdated
}

// Plus returns the sum of two comparisons.
func (c Comparison) Plus(other Comparison) Comparison {
	return Comparison{c.Rows + other.Rows, c.Wrong + other.Wrong}
}

// Compare compares the keys and checksums of tables with those in the agent's database.
func Compare(ctx context.Context, db *wdb.Conn, id agent.ID, tables []*Table) (total Comparison, err error) {
	for _, t := range tables {
		want := make(map[string]string, t.Len())
		for i := range t.Len() {
			want[t.Key(i)] = t.Checksum(i)
		}
		c, err := compare(ctx, db, id, fmt.Sprintf("SELECT %s AS k, checksum AS v FROM %s", t.kind.keyColumn, t.kind.table), want)
		if err != nil {
			return total, err
		}
		total = total.Plus(c)
	}
	return total, nil
}

func (p *policy) compare(ctx context.Context, db *wdb.Conn, id agent.ID) (Comparison, error) {
	want := make(map[string]string, len(p.results))
	for i, result := range p.results {
		want[strconv.Itoa(firstCheckID+i)] = result
	}
	return compare(ctx, db, id, "SELECT CAST(id AS TEXT) AS k, result AS v FROM sca_check", want)
}

// pageRows keeps a reply of the database below its limit of 64 KiB.
const pageRows = 400

// compare compares the columns k and v of a query with the keys and values in want. It
// deletes the keys that it finds from want.
func compare(ctx context.Context, db *wdb.Conn, id agent.ID, query string, want map[string]string) (c Comparison, err error) {
	for {
		reply, _, err := db.Call(ctx, fmt.Sprintf("agent %s sql %s ORDER BY rowid LIMIT %d OFFSET %d", id, query, pageRows, c.Rows))
		if err != nil {
			return c, err
		}
		var rows []struct{ K, V string }
		if err := json.Unmarshal(reply, &rows); err != nil {
			return c, fmt.Errorf("read the rows of agent %s: %w", id, err)
		}
		for _, r := range rows {
			if value, found := want[r.K]; !found || value != r.V {
				c.Wrong++
			}
			delete(want, r.K)
		}
		c.Rows += len(rows)
		if len(rows) < pageRows {
			c.Wrong += len(want)
			return c, nil
		}
	}
}

// Matched returns the number of the agent's tables whose checksum matched in the
// synchronisation syncID, as the database has recorded it.
func Matched(ctx context.Context, db *wdb.Conn, id agent.ID, syncID int) (int, error) {
	reply, _, err := db.Call(ctx, fmt.Sprintf("agent %s sql SELECT component FROM sync_info WHERE last_completion = %d", id, syncID))
	if err != nil {
		return 0, err
	}
	var rows []struct{}
	if err := json.Unmarshal(reply, &rows); err != nil {
		return 0, fmt.Errorf("read the rows of agent %s: %w", id, err)
	}
	return len(rows), nil
}
