package agentapi

import (
	"context"
	"encoding/json"
	"strconv"
	"strings"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/query"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/jsontext"
)

// fullOverview implements get_full_overview. Wazuh runs six queries for it; here the
// counts come from memory, or else from one scan of the agents.
func (a *API) fullOverview(ctx context.Context, c *dapi.Call, _ struct{}) (result.Result, error) {
	p, err := a.readable(ctx, c, nil)
	if err != nil {
		return nil, err
	}
	o, err := a.countOverview(ctx, &p)
	if err != nil {
		return nil, err
	}
	groups, err := a.listGroups(ctx, c, groupsArgs{})
	if err != nil {
		return nil, err
	}
	var last []json.RawMessage
	if o.found {
		if last, err = a.agentItem(ctx, o.last); err != nil {
			return nil, err
		}
	}
	return result.Data(result.Object{
		{Name: "nodes", Value: jsonArray(o.nodes.items())}, {Name: "groups", Value: jsonArray(groups.Items)},
		{Name: "agent_os", Value: jsonArray(o.systems.items())}, {Name: "agent_status", Value: o.states.JSON()},
		{Name: "agent_version", Value: jsonArray(o.versions.items())}, {Name: "last_registered_agent", Value: jsonArray(last)},
	})
}

// jsonArray joins items into a JSON array.
func jsonArray(items []json.RawMessage) json.RawMessage {
	return jsontext.AppendArray(nil, items, appendRaw)
}

func appendRaw(dst []byte, item json.RawMessage) []byte { return append(dst, item...) }

// overviewCounts holds the results of one scan of the agents.
type overviewCounts struct {
	nodes, systems, versions groupCount
	states                   statusCounts
	found                    bool
	last                     agent.ID // the most recently added agent; the lowest ID wins a tie
}

// groupCount counts rows for each distinct combination of column values, like SQL's
// GROUP BY. The combinations are kept in the order in which they first appear.
type groupCount struct {
	index  map[string]int
	counts []int
	key    []byte // scratch buffer for the current row's values as a JSON object
}

// add counts a row n times. The values to group by start at the given column index.
func (g *groupCount) add(w *rowWriter, r Row, column, n int) {
	g.key = w.append(g.key[:0], shifted{r, column})
	at, known := g.index[string(g.key)]
	if !known {
		at = len(g.counts)
		g.index[string(g.key)] = at
		g.counts = append(g.counts, 0)
	}
	g.counts[at] += n
}

func (g *groupCount) items() []json.RawMessage {
	items := make([]json.RawMessage, len(g.counts))
	for key, at := range g.index {
		item := append([]byte(strings.TrimSuffix(key, "}")), `,"count":`...)
		items[at] = append(strconv.AppendInt(item, int64(g.counts[at]), 10), '}')
	}
	return items
}

// shifted is a view of a Row that skips the first columns.
type shifted struct {
	Row
	by int
}

func (s shifted) Null(column int) bool   { return s.Row.Null(column + s.by) }
func (s shifted) Int64(column int) int64 { return s.Row.Int64(column + s.by) }
func (s shifted) AppendText(dst []byte, column int) []byte {
	return s.Row.AppendText(dst, column+s.by)
}

// overviewFields lists the fields by which the overview counts nodes, systems and versions.
var overviewFields = [][]string{{"node_name"}, {"os.name", "os.platform", "os.version"}, {"version"}}

// countOverview computes the overview counts for the permitted agents.
func (a *API) countOverview(ctx context.Context, p *permit) (*overviewCounts, error) {
	store := a.storeFor(p)
	if store == nil {
		return a.scanOverview(ctx, p)
	}
	sum := store.OrderedSummary()
	o := &overviewCounts{states: *statusesOf(&sum), found: sum.Newest != agent.Manager, last: sum.Newest}
	for i, g := range []*groupCount{&o.nodes, &o.systems, &o.versions} {
		fields, err := a.agentTable().Selected(overviewFields[i], nil)
		if err != nil {
			return nil, err
		}
		*g, _ = a.countBy(&sum, fields) // the summary has all these fields
	}
	return o, nil
}

// scanOverview is like countOverview, and reads the row of each agent.
func (a *API) scanOverview(ctx context.Context, p *permit) (*overviewCounts, error) {
	table := a.agentTable()
	o := &overviewCounts{states: statusCounts{connection: map[agent.Status]int{}}}
	columns, at := []string{"id", "date_add", "connection_status", "group_config_status"}, []int{}
	groups := []*groupCount{&o.nodes, &o.systems, &o.versions}
	var writers []*rowWriter
	for i, names := range overviewFields {
		fields, err := table.Selected(names, nil)
		if err != nil {
			return nil, err
		}
		*groups[i] = groupCount{index: map[string]int{}}
		writers, at = append(writers, newRowWriter(fields).withNullAs(a.cfg.Release.Get().MissingValue())), append(at, len(columns))
		for _, f := range fields {
			columns = append(columns, f.Column)
		}
	}
	w, err := a.permittedWhere(p)
	if err != nil {
		return nil, err
	}
	newest := int64(0)
	var text []byte
	s := query.Statement{SQL: "SELECT " + strings.Join(columns, ", ") + " FROM agent" + w.String() + " ORDER BY id", Args: w.Args(), Columns: len(columns)}
	err = a.cfg.Database.Rows(ctx, s, func(r Row) error {
		if added := r.Int64(1); !o.found || added > newest {
			o.found, o.last, newest = true, agent.ID(r.Int64(0)), added
		}
		text = r.AppendText(text[:0], 2)
		o.states.connection[agent.Status(text)]++
		if text = r.AppendText(text[:0], 3); string(text) == "synced" {
			o.states.synced++
		} else {
			o.states.notSynced++
		}
		for i, g := range groups {
			g.add(writers[i], r, at[i], 1)
		}
		return nil
	})
	return o, dbError(err)
}

// agentItem returns one agent with all fields, as a list of at most one item.
func (a *API) agentItem(ctx context.Context, id agent.ID) ([]json.RawMessage, error) {
	fields, err := a.agentTable().Selected(nil, nil)
	if err != nil {
		return nil, err
	}
	return a.agentItems(ctx, []agent.ID{id}, fields)
}
