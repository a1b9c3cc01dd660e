package wdbhttp

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"strconv"

	"testudo/internal/installation/agentreport"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/sqlitedb"
)

// topValues is how many of the most frequent values each list in a summary of all agents
// has.
const topValues = 5

// summary counts agents by status, group and platform. The request body lists the agent
// ids; an empty body selects all agents.
func (s *Server) summary(ctx context.Context, r *request) ([]byte, error) {
	var named map[int64]bool
	if len(r.body) > 0 {
		named = map[int64]bool{}
	}
	for word := range bytes.FieldsFuncSeq(r.body, func(c rune) bool { return c != '-' && (c < '0' || c > '9') }) {
		if id, err := strconv.ParseInt(string(word), 10, 32); err == nil {
			named[id] = true
		}
		if len(named) > agentreport.MaxAgents {
			return nil, agentreport.ErrTooMany
		}
	}
	var answer jsontext.Object
	for _, member := range [...]struct{ name, query string }{
		{"agents_by_status", "SELECT id, connection_status FROM agent ORDER BY 2"},
		{"agents_by_groups", "SELECT m.id_agent, g.name" + memberships + "ORDER BY g.id"},
		{"agents_by_os", "SELECT id, os_platform FROM agent ORDER BY 2 DESC"},
	} {
		counts, err := s.count(ctx, member.query, named)
		if err != nil {
			return nil, err
		}
		if len(counts) > 0 {
			answer.Add(member.name, counts)
		}
	}
	return jsontext.Marshal(&answer)
}

// count runs a query that returns rows of agent id and value, and counts the agents per
// value. If named isn't nil, only the agents in it are counted. Otherwise count keeps only
// the topValues most frequent values; in a tie, the value seen first wins.
func (s *Server) count(ctx context.Context, query string, named map[int64]bool) (map[string]int, error) {
	counts := map[string]int{}
	var values []string
	err := s.store.Query(ctx, query, nil, func(st *sqlitedb.Stmt) error {
		if id, value := st.ColumnInt64(0), st.ColumnText(1); id > 0 && value != "" && (named == nil || named[id]) {
			counts[value]++
			if counts[value] == 1 {
				values = append(values, value)
			}
		}
		return nil
	})
	if named == nil && len(values) > topValues {
		slices.SortStableFunc(values, func(a, b string) int { return cmp.Compare(counts[b], counts[a]) })
		for _, rare := range values[topValues:] {
			delete(counts, rare)
		}
	}
	return counts, err
}
