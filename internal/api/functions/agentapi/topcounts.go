package agentapi

import (
	"context"
	"slices"
	"strconv"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/query"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/sorted"
)

// maxTop is how many of the most frequent platforms and groups get_agents_summary lists.
const maxTop = 5

// summary implements get_agents_summary: it counts agents by connection status, and by
// their most frequent platforms and groups.
func (a *API) summary(ctx context.Context, c *dapi.Call, args namedArgs) (result.Result, error) {
	p, err := a.readable(ctx, c, args.Agents)
	if err != nil {
		return nil, err
	}
	counts, err := a.countStatuses(ctx, &p)
	if err != nil {
		return nil, err
	}
	statuses := map[agent.Status]int{}
	for _, status := range agent.Statuses() {
		statuses[status] = counts.connection[status]
	}
	platforms, groups, err := a.topValues(ctx, &p)
	if err != nil {
		return nil, err
	}
	return result.Data(struct {
		Status    map[agent.Status]int `json:"status"`
		Platforms result.Object        `json:"os"`
		Groups    result.Object        `json:"groups"`
	}{statuses, platforms, groups})
}

// topValues returns the most frequent platforms and groups of the agents in p.
func (a *API) topValues(ctx context.Context, p *permit) (platforms, groups result.Object, err error) {
	if store := a.storeFor(p); store != nil {
		if sizes, ok := store.GroupSizes(); ok {
			if platforms, err = topOf(platformsOf(new(store.Summary()))); err == nil {
				groups, err = topOf(sizes)
			}
			return platforms, groups, err
		}
	}
	w, err := a.permittedWhere(p)
	if err != nil {
		return nil, nil, err
	}
	if platforms, err = a.top(ctx, "SELECT os_platform AS value FROM agent"+w.String(), w); err != nil {
		return nil, nil, err
	}
	groups, err = a.top(ctx, "SELECT g.name AS value FROM `group` g JOIN belongs ON id_group = g.id WHERE id_agent IN (SELECT id FROM agent"+w.String()+")", w)
	return platforms, groups, err
}

// topOf returns the maxTop keys with the highest counts. Ties go to the lower key.
func topOf(counts map[string]int) (result.Object, error) {
	keys := sorted.Keys(counts)
	slices.SortStableFunc(keys, func(a, b string) int { return counts[b] - counts[a] })
	top := result.Object{}
	for _, key := range keys[:min(len(keys), maxTop)] {
		if err := top.Set(key, counts[key]); err != nil {
			return nil, err
		}
	}
	return top, nil
}

// top returns the maxTop most frequent values that an SQL query yields, with their counts.
// The query, given in "values", must have a column named "value". Its arguments come from
// w.
func (a *API) top(ctx context.Context, values string, w *query.Where) (result.Object, error) {
	statement := "SELECT value, count(*) FROM (" + values + ") WHERE value <> '' GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT " + strconv.Itoa(maxTop)
	counts := result.Object{}
	err := a.cfg.Database.Rows(ctx, query.Statement{SQL: statement, Args: w.Args(), Columns: 2}, func(r Row) error {
		return counts.Set(string(r.AppendText(nil, 0)), r.Int64(1))
	})
	return counts, dbError(err)
}
