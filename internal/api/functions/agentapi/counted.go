package agentapi

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/api/call/query"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/sqlitedb"
)

// The embedded database keeps counts and the most used columns in memory. This file answers from
// there the requests that would otherwise read every agent's row.

// storeFor returns the embedded database if its memory can answer for p, and otherwise nil.
func (a *API) storeFor(p *permit) *agentdb.Store {
	if e, ok := a.cfg.Database.(Embedded); ok && p.all {
		return e.Store
	}
	return nil
}

// readerOf returns a rowReader for statements that read only the given agents.
func (a *API) readerOf(ids []agent.ID) rowReader {
	if e, ok := a.cfg.Database.(Embedded); ok {
		return rowReader{someAgents{e.Store, ids}}
	}
	return a.rowReader()
}

type someAgents struct {
	store *agentdb.Store
	ids   []agent.ID
}

// Rows implements source.
func (s someAgents) Rows(ctx context.Context, st query.Statement, each func(Row) error) error {
	r := new(storedRow)
	return s.store.QueryAgents(ctx, s.ids, st.SQL, st.Args, func(st *sqlitedb.Stmt) error {
		r.s = st
		return each(r)
	})
}

// isUnconditional reports whether a request has no search, sort order or query, except a query
// that only leaves out the manager.
func isUnconditional(req *query.Request) bool {
	return req.Search == nil && (req.Sort == nil || len(req.Sort.Fields) == 0 && req.Sort.Order != "desc") && (req.Q == "" || req.Q == "id>0" || req.Q == "id!=000")
}

// plainValue matches the values of filters that SQL compares as equalFold does.
var plainValue = lazyregexp.New(`^[\w .-]+$`)

// equalFold reports whether text equals an ASCII value, ignoring the case of ASCII letters.
func equalFold(text, value string) bool {
	return len(text) == len(value) && strings.EqualFold(text, value)
}

// selectionOf translates a valid request for a list. group, if not empty, is a further condition.
// ok is false if the request needs SQL.
func selectionOf(req *query.Request, filters query.Filters, group string) (sel agentdb.Selection, ok bool) {
	wanted := map[string][]string{}
	for name, values := range filters {
		for _, v := range values {
			if !slices.Contains([]string{"status", "node_name", "version", "group"}, name) || !plainValue.MatchString(v) || v == query.Null || v == "all" {
				return sel, false
			}
			wanted[name] = append(wanted[name], normaliseValue(query.Clause{Field: name, Op: query.Equal, Value: v}, true))
		}
	}
	accepts := func(name, text string) bool {
		return wanted[name] == nil || slices.ContainsFunc(wanted[name], func(v string) bool { return equalFold(text, v) })
	}
	return agentdb.Selection{
		State: func(v agentdb.State) bool {
			return accepts("status", string(v.Status)) && accepts("node_name", v.Node) && accepts("version", v.Version)
		},
		Groups: func(list string) bool {
			filtered, member := false, group == ""
			for name := range strings.SplitSeq(list, ",") {
				filtered, member = filtered || accepts("group", name), member || equalFold(name, group)
			}
			return filtered && member
		},
		WithManager: req.Q == "", After: -1, Offset: req.Offset, Limit: req.Limit,
	}, isUnconditional(req) && !req.Distinct
}

// agentItems returns the given fields of some agents, in the order of ids.
func (a *API) agentItems(ctx context.Context, ids []agent.ID, fields []*query.Field) ([]json.RawMessage, error) {
	if len(ids) == 0 {
		return nil, nil
	}
	return a.readerOf(ids).byKeys(ctx, a.agentTable(), int64IDs(ids), fields, newRowWriter(fields).append)
}

// statusesOf sums up the counts of agents.
func statusesOf(sum *agentdb.Summary) *statusCounts {
	s := &statusCounts{connection: map[agent.Status]int{}}
	for _, c := range sum.States {
		s.connection[c.Value.Status] += c.Agents
		if c.Value.ConfigSynced {
			s.synced += c.Agents
		} else {
			s.notSynced += c.Agents
		}
	}
	return s
}

// platformsOf returns the number of agents for each known platform.
func platformsOf(sum *agentdb.Summary) map[string]int {
	platforms := map[string]int{}
	for _, c := range sum.Systems {
		platforms[c.Value.Platform] += c.Agents
	}
	delete(platforms, "")
	return platforms
}

var (
	stateFields = map[string]func(agentdb.State) string{
		"status":    func(v agentdb.State) string { return string(v.Status) },
		"node_name": func(v agentdb.State) string { return v.Node },
		"version":   func(v agentdb.State) string { return v.Version },
	}
	systemFields = map[string]func(agentdb.System) string{
		"os.name":     func(v agentdb.System) string { return v.Name },
		"os.platform": func(v agentdb.System) string { return v.Platform },
		"os.version":  func(v agentdb.System) string { return v.Version },
	}
)

// countBy counts agents by the values of some fields. ok is false unless the summary has their
// combinations.
func (a *API) countBy(sum *agentdb.Summary, fields []*query.Field) (g groupCount, ok bool) {
	w := newRowWriter(fields).withNullAs(a.cfg.Release.Get().MissingValue())
	g.index = map[string]int{}
	return g, addCounts(&g, w, sum.States, stateFields) || addCounts(&g, w, sum.Systems, systemFields)
}

func addCounts[V any](g *groupCount, w *rowWriter, counts []agentdb.Count[V], known map[string]func(V) string) bool {
	if slices.ContainsFunc(w.members, func(m rowMember) bool { return known[m.Name] == nil }) {
		return false
	}
	row := make(textRow, len(w.members))
	for _, c := range counts {
		for i := range row {
			row[i] = known[w.members[i].Name](c.Value)
		}
		g.add(w, row, 0, c.Agents)
	}
	return true
}

// textRow is a Row of texts, in which "" stands for NULL.
type textRow []string

func (r textRow) Null(column int) bool                     { return r[column] == "" }
func (textRow) Int64(int) int64                            { return 0 }
func (r textRow) AppendText(dst []byte, column int) []byte { return append(dst, r[column]...) }
