package wdb

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
)

// rowsAtOnce is the initial page size of eachRow. It is halved whenever a reply is
// truncated.
const rowsAtOnce = 500

// eachRow pages through a query and calls take for each row. The function next must
// return the SQL statement for the next page, with at most limit rows.
func eachRow[T any](ctx context.Context, e *External, next func(limit int) string, take func(T)) error {
	for limit := rowsAtOnce; ; {
		rows, err := rowsOf[T](ctx, e, "global sql "+next(limit))
		if errors.Is(err, errcode.New(errcode.DatabaseTooLarge, nil)) && limit > 1 {
			limit /= 2
			continue
		}
		if err != nil {
			return err
		}
		for _, row := range rows {
			take(row)
		}
		if len(rows) < limit {
			return nil
		}
	}
}

// EachAgent calls f for every agent, including agent 0, in order of id.
func (e *External) EachAgent(ctx context.Context, f func(id agent.ID, name string)) error {
	type row struct {
		ID   agent.ID `json:"id"`
		Name string   `json:"name"`
	}
	last := agent.ID(-1)
	err := eachRow(ctx, e, func(limit int) string {
		return fmt.Sprintf("SELECT id, name FROM agent WHERE id > %d ORDER BY id LIMIT %d", last, limit)
	}, func(r row) {
		last = r.ID
		f(r.ID, r.Name)
	})
	if err != nil {
		return fmt.Errorf("read all agents: %w", err)
	}
	return nil
}

// GroupNames returns the names of all groups.
func (e *External) GroupNames(ctx context.Context) (names []string, err error) {
	type row struct {
		Name string `json:"name"`
	}
	err = eachRow(ctx, e, func(limit int) string {
		return fmt.Sprintf("SELECT name FROM `group` ORDER BY id LIMIT %d OFFSET %d", limit, len(names))
	}, func(r row) { names = append(names, r.Name) })
	if err != nil {
		return nil, fmt.Errorf("read all groups: %w", err)
	}
	return names, nil
}

// UpdateSelf writes the row of agent 0, the node itself. columns maps column names to
// values; omitted columns become NULL.
func (e *External) UpdateSelf(ctx context.Context, columns map[string]string) error {
	fields := append(make([]any, 0, 2+2*len(columns)), "id", agent.ID(0))
	for name, text := range columns {
		fields = append(fields, name, text)
	}
	return e.client.run(ctx, globalCommand("update-agent-data", fields...))
}

// CountAgents counts the agents by node and status, except agent 0.
func (e *External) CountAgents(ctx context.Context) (map[string]map[agent.Status]int, error) {
	type row struct {
		Node   string       `json:"node"`
		Status agent.Status `json:"status"`
		Count  int          `json:"n"`
	}
	counts, seen := map[string]map[agent.Status]int{}, 0
	err := eachRow(ctx, e, func(limit int) string {
		return fmt.Sprintf("SELECT coalesce(node_name, '') AS node, connection_status AS status, count(*) AS n FROM agent "+
			"WHERE id > 0 GROUP BY 1, 2 ORDER BY 1, 2 LIMIT %d OFFSET %d", limit, seen)
	}, func(r row) {
		seen++
		if counts[r.Node] == nil {
			counts[r.Node] = map[agent.Status]int{}
		}
		counts[r.Node][r.Status] += r.Count
	})
	if err != nil {
		return nil, fmt.Errorf("count agents: %w", err)
	}
	return counts, nil
}

// EachNode calls f with the node name of each agent in ids, skipping unknown agents. If
// ids is nil, it visits all agents, including the manager (id 0), in order of id. The
// name is "" or "unknown" for an agent that has no node.
func (e *External) EachNode(ctx context.Context, ids []agent.ID, f func(id agent.ID, node string)) error {
	if ids == nil {
		return e.nodesWhere(ctx, "1", f)
	}
	const atOnce = 1000 // ids per request, to stay well within MaxRequest
	for piece := range slices.Chunk(ids, atOnce) {
		list := []byte("id IN (")
		for i, id := range piece {
			if i > 0 {
				list = append(list, ',')
			}
			list = strconv.AppendInt(list, int64(id), 10)
		}
		if err := e.nodesWhere(ctx, string(append(list, ')')), f); err != nil {
			return err
		}
	}
	return nil
}

func (e *External) nodesWhere(ctx context.Context, condition string, f func(id agent.ID, node string)) error {
	type row struct {
		ID   agent.ID `json:"id"`
		Node string   `json:"node"`
	}
	last := agent.ID(-1)
	err := eachRow(ctx, e, func(limit int) string {
		return fmt.Sprintf("SELECT id, coalesce(node_name, '') AS node FROM agent WHERE id > %d AND %s ORDER BY id LIMIT %d", last, condition, limit)
	}, func(r row) {
		last = r.ID
		f(r.ID, r.Node)
	})
	if err != nil {
		return fmt.Errorf("read the nodes of agents: %w", err)
	}
	return nil
}
