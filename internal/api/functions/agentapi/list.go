package agentapi

import (
	"context"
	"encoding/json"
	"slices"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/query"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/sorted"
)

// defaultLimit is the page size for a request without a limit.
const defaultLimit = 500

type agentsArgs struct {
	query.Args
	Agents  []string      `json:"agent_list"`
	Filters query.Filters `json:"filters"`
}

func agentMessages() *result.Affected {
	return &result.Affected{
		AllMsg:  "All selected agents information was returned",
		SomeMsg: "Some agents information was not returned",
		NoneMsg: "No agent information was returned",
	}
}

func (a *API) agents(ctx context.Context, c *dapi.Call, args agentsArgs) (result.Result, error) {
	return a.list(ctx, c, args, listing{always: []string{"id"}})
}

// listing holds the settings that differ between the functions that list agents.
type listing struct {
	selected  []string // default fields if the request selects none
	always    []string
	group     string                     // only members of this group; may be empty
	condition func(w *query.Where) error // extra condition; may be nil
}

// list returns the page of agents that args requests.
func (a *API) list(ctx context.Context, c *dapi.Call, args agentsArgs, l listing) (result.Result, error) {
	req, err := args.TableRequest(defaultLimit)
	if err != nil {
		return nil, err
	}
	if req.Select == nil {
		req.Select = l.selected
	}
	table := a.agentTable()
	always := l.always
	if req.Distinct {
		always = nil
	}
	fields, err := table.Selected(req.Select, always)
	if err != nil {
		return nil, err
	}
	p, err := a.readable(ctx, c, args.Agents)
	if err != nil {
		return nil, err
	}
	r := agentMessages()
	p.addFailures(r)
	w, err := a.where(table, &p, args.Filters, &req, l.condition)
	if err != nil {
		return nil, err
	}
	if l.group != "" {
		w.HasName("`group`", l.group)
	}
	if req.Distinct {
		w.Filled(fields)
	}
	if s := req.Sort; s != nil && s.Order == "asc" && slices.Equal(s.Fields, []string{"id"}) && !req.Distinct {
		req.Sort = nil // ascending ID is already the default order
	}
	if sel, ok := selectionOf(&req, args.Filters, l.group); ok && l.condition == nil && a.storeFor(&p) != nil {
		var ids []agent.ID
		ids, r.Total = a.storeFor(&p).Select(sel)
		r.Items, err = a.agentItems(ctx, ids, fields)
		return r, err
	}
	reader := a.rowReader()
	if !p.all {
		reader = a.readerOf(p.ids)
	}
	if len(p.ids) == 1 { // a single agent needs no sorting, so skip page's extra query for primary keys
		r.Items, r.Total, err = reader.rows(ctx, w, &req, fields, newRowWriter(fields).append, false)
		return r, err
	}
	r.Items, r.Total, err = reader.page(ctx, table, w, &req, fields, newRowWriter(fields).append, p.isEmpty())
	return r, err
}

// source runs SQL queries.
type source interface {
	Rows(ctx context.Context, s query.Statement, each func(Row) error) error
}

// rowReader reads rows from a source and encodes them as items.
type rowReader struct{ source }

// rowReader returns a rowReader for the agent database.
func (a *API) rowReader() rowReader { return rowReader{a.cfg.Database} }

// rowEncoder appends a row to dst as a JSON object.
type rowEncoder func(dst []byte, r Row) []byte

// page returns the requested page of rows and the total number of matching rows. If the
// parameter "none" is true, it only validates the request and returns no rows.
func (d rowReader) page(ctx context.Context, t *query.Table, w *query.Where, req *query.Request, fields []*query.Field, item rowEncoder, none bool) (items []json.RawMessage, total int, err error) {
	if req.Distinct || w.Plain(req) {
		return d.rows(ctx, w, req, fields, item, none)
	}
	// Sort only the primary keys, which is fast and also yields the total. Then fetch
	// the rows of the requested page.
	s, err := w.Keys(req)
	if err != nil || none {
		return nil, 0, err
	}
	var keys []int64
	err = d.Rows(ctx, s, func(r Row) error {
		total++
		if total > req.Offset && (req.Limit == 0 || len(keys) < req.Limit) {
			keys = append(keys, r.Int64(0))
		}
		return nil
	})
	if err != nil || len(keys) == 0 {
		return nil, total, dbError(err)
	}
	items, err = d.byKeys(ctx, t, keys, fields, item)
	return items, total, err
}

// rows is like page, but selects whole rows at once.
func (d rowReader) rows(ctx context.Context, w *query.Where, req *query.Request, fields []*query.Field, item rowEncoder, none bool) (items []json.RawMessage, total int, err error) {
	s, err := w.Rows(req, fields)
	if err != nil || none {
		return nil, 0, err
	}
	if items, err = d.encode(ctx, s, item); err != nil {
		return nil, 0, err
	}
	total, err = d.total(ctx, w, req, fields, len(items))
	return items, total, err
}

// byKeys returns the rows with the given primary keys, in the order of keys.
func (d rowReader) byKeys(ctx context.Context, t *query.Table, keys []int64, fields []*query.Field, item rowEncoder) (items []json.RawMessage, err error) {
	atOnce := len(keys)
	if t.Plain {
		atOnce = keysPerQuery
	}
	for some := range slices.Chunk(keys, atOnce) {
		s, err := t.RowsOf(some, fields)
		if err != nil {
			return nil, err
		}
		some, err := d.encode(ctx, s, item)
		if err != nil {
			return nil, err
		}
		items = append(items, some...)
	}
	return items, nil
}

// where builds the WHERE clause from the permissions, filters, query and search of a
// request.
func (a *API) where(table *query.Table, p *permit, f query.Filters, req *query.Request, also func(*query.Where) error) (*query.Where, error) {
	w := table.Where()
	if err := p.restrict(w); err != nil {
		return nil, err
	}
	for _, name := range sorted.Keys(f) {
		if err := a.filter(w, name, f[name]); err != nil {
			return nil, err
		}
	}
	if also != nil {
		if err := also(w); err != nil {
			return nil, err
		}
	}
	if err := w.Q(req.Q); err != nil {
		return nil, err
	}
	w.Search(req.Search)
	return w, nil
}

// filter adds the condition of one filter to w.
func (a *API) filter(w *query.Where, name string, values query.Values) error {
	if name != "older_than" {
		return w.Filter(name, values)
	}
	for _, v := range values {
		if v == query.Null {
			continue
		}
		seconds, ok := query.ParseSpan(v)
		if !ok {
			return errcode.New(errcode.BadTimeFrame, v)
		}
		if seconds > 0 {
			before := a.cfg.Now().Unix() - seconds
			// An agent that never connected has no keep-alive, so use its registration
			// date. wazuh-db stores an unknown date as 0.
			w.And("id <> 0 AND CASE connection_status WHEN 'never_connected' THEN nullif(date_add, 0) ELSE last_keepalive END < ?", before)
		}
	}
	return nil
}

// encode runs a statement and returns its rows as JSON objects.
func (d rowReader) encode(ctx context.Context, s query.Statement, item rowEncoder) (items []json.RawMessage, err error) {
	var kept arena
	err = d.Rows(ctx, s, func(r Row) error {
		items = append(items, kept.add(func(dst []byte) []byte { return item(dst, r) }))
		return nil
	})
	return items, dbError(err)
}

// arena stores many small byte slices in a few large allocations.
type arena struct{ free []byte }

const (
	minArenaBlock   = 4 << 10
	maxArenaBlock   = 256 << 10
	typicalRowBytes = 1 << 10 // enough for most rows
)

// add passes the arena's buffer to the callback, which appends to it, and returns the
// appended bytes.
func (s *arena) add(text func(dst []byte) []byte) []byte {
	if cap(s.free)-len(s.free) < typicalRowBytes {
		s.free = make([]byte, 0, max(min(2*cap(s.free), maxArenaBlock), minArenaBlock))
	}
	start := len(s.free)
	s.free = text(s.free)
	return s.free[start:len(s.free):len(s.free)]
}

// total returns the number of rows that match the request, ignoring its limit. got is
// the number of rows in the fetched page; if that was the last page, no query is
// needed.
func (d rowReader) total(ctx context.Context, w *query.Where, req *query.Request, fields []*query.Field, got int) (int, error) {
	if (got > 0 || req.Offset == 0) && (req.Limit == 0 || got < req.Limit) {
		return req.Offset + got, nil
	}
	if !req.Distinct {
		fields = nil
	}
	return d.count(ctx, w.Count(fields))
}

func (d rowReader) count(ctx context.Context, s query.Statement) (n int, err error) {
	err = d.Rows(ctx, s, func(r Row) error {
		n = int(r.Int64(0))
		return nil
	})
	return n, dbError(err)
}

type inGroupArgs struct {
	agentsArgs
	Groups []string `json:"group_list" required:"true"`
}

// inGroup implements get_agents_in_group.
func (a *API) inGroup(ctx context.Context, c *dapi.Call, args inGroupArgs) (result.Result, error) {
	name, err := a.firstGroup(c, groupRead, args.Groups)
	if err != nil {
		return nil, err
	}
	return a.list(ctx, c, args.agentsArgs, listing{always: []string{"id"}, group: name})
}

// outdated implements get_outdated_agents: it lists the agents whose version differs
// from the manager's and is not higher.
func (a *API) outdated(ctx context.Context, c *dapi.Call, args agentsArgs) (result.Result, error) {
	var selected []string
	if !a.cfg.Release.Get().ListsOutdatedInFull() {
		selected = []string{"version", "id", "name"}
	}
	return a.list(ctx, c, args, listing{
		selected: selected,
		condition: func(w *query.Where) error {
			w.And("id <> 0 AND version IS NOT (SELECT version FROM agent WHERE id = 0) AND version IS NOT NULL")
			numbers := agentVersion.Columns()
			w.And("coalesce((" + numbers + ") <= (SELECT " + numbers + " FROM agent WHERE id = 0), 1)")
			return nil
		},
	})
}
