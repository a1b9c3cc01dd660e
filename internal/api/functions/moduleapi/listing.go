package moduleapi

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/api/call/query"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/sorted"
)

const (
	// defaultLimit is the page size if the request has no limit.
	defaultLimit = 500
	// rowsAtOnce is the number of rows that one statement fetches by primary key. It is
	// chosen so that rows of typical size fit into one reply.
	rowsAtOnce = 60
)

// A listing is a validated request for a page of a view. It can be run on the databases
// of several agents.
type listing struct {
	view    *view
	request query.Request
	table   *query.Table
	where   *query.Where
	fields  []*query.Field // the selected fields
	order   string         // terms of ORDER BY

	used, maxBytes int // size of the items read so far, and its limit
}

// newListing validates the arguments. Its errors are those of package query.
func (a *API) newListing(v *view, args *listArgs) (*listing, error) {
	request, err := args.TableRequest(defaultLimit)
	if err != nil {
		return nil, err
	}
	t := &query.Table{From: v.from, Fields: v.fields, Plain: true, Now: a.cfg.Now}
	l := &listing{view: v, request: request, table: t, where: t.Where(), maxBytes: a.cfg.AnswerBytes}
	always := v.always
	if request.Distinct {
		always = nil
	}
	if l.fields, err = t.Selected(request.Select, always); err != nil {
		return nil, err
	}
	for _, name := range sorted.Keys(args.Filters) {
		if err := l.where.Filter(cmp.Or(v.aliases[name], name), args.Filters[name]); err != nil {
			return nil, err
		}
	}
	if err := l.where.Q(request.Q); err != nil {
		return nil, err
	}
	l.where.Search(request.Search)
	if request.Distinct && !v.keepEmpty {
		l.where.Filled(l.fields)
	}
	if l.order, err = t.OrderBy(v.sorting(request.Sort)); err != nil {
		return nil, err
	}
	l.order += ", " + v.key
	return l, nil
}

// sorting returns the requested sort order, filling in missing parts from the view's
// defaults. asked may be nil.
func (v *view) sorting(asked *query.Sort) *query.Sort {
	switch {
	case asked == nil && v.descending:
		return &query.Sort{Fields: []string{v.order}, Order: "desc"}
	case asked == nil:
		return &query.Sort{Fields: []string{v.order}, Order: "asc"}
	case len(asked.Fields) == 0:
		return &query.Sort{Fields: []string{v.order}, Order: asked.Order}
	}
	return asked
}

// addTo adds the requested page of one agent's list to r, and the number of matching
// rows to r.Total. Each item also gets the members in extra.
func (l *listing) addTo(ctx context.Context, r *result.Affected, db query.SQLQuerier, extra ...result.Member) error {
	total, err := l.each(ctx, db, func(item result.Object) error {
		text := append(item, extra...).JSON()
		r.Items = append(r.Items, text)
		return l.charge(len(text))
	})
	r.Total += total
	return err
}

// charge adds n bytes to the size of the answer. It returns an error once the size exceeds
// l.maxBytes.
func (l *listing) charge(n int) error {
	if l.used += n; l.used > l.maxBytes {
		return errcode.New(errcode.LimitTooHigh, fmt.Sprintf("the answer exceeds %d bytes; ask for fewer items, fields or agents", l.maxBytes))
	}
	return nil
}

// each calls f for each item of the requested page. It returns the number of matching
// rows.
func (l *listing) each(ctx context.Context, db query.SQLQuerier, f func(result.Object) error) (total int, err error) {
	var distinct []*query.Field
	if l.request.Distinct {
		distinct = l.fields
	}
	count, err := numbers(ctx, db, l.where.Count(distinct))
	if err != nil || len(count) == 0 {
		return 0, err
	}
	total = int(count[0])
	if total <= l.request.Offset {
		return total, nil
	}
	row := func(values []json.RawMessage) error { return f(l.view.item(l.fields, values)) }
	columns := query.Columns(l.fields)
	switch {
	case l.request.Distinct:
		return total, query.EachRow(ctx, db, l.page("DISTINCT "+columns, len(l.fields)), row)
	case total <= rowsAtOnce:
		return total, query.EachRow(ctx, db, l.page(columns, len(l.fields)), row)
	}
	// Fetch the sorted keys first, and then the rows by key. Paging through whole rows
	// would take many replies, and the database sorts the entire list again for each.
	keys, err := numbers(ctx, db, l.page(l.view.key, 1))
	if err != nil {
		return 0, err
	}
	for some := range slices.Chunk(keys, rowsAtOnce) {
		sql := "SELECT " + columns + " FROM " + l.view.from + " WHERE " + l.view.key + " IN (" + joinNumbers(some) + ") ORDER BY " + l.order
		if err := query.EachRow(ctx, db, query.Statement{SQL: sql, Columns: len(l.fields)}, row); err != nil {
			return 0, err
		}
	}
	return total, nil
}

// page returns the statement that selects n columns from the rows of the requested page.
func (l *listing) page(columns string, n int) query.Statement {
	return query.Statement{
		SQL:  "SELECT " + columns + " FROM " + l.view.from + l.where.String() + " ORDER BY " + l.order + l.request.LimitClause(),
		Args: l.where.Args(), Columns: n,
	}
}

// numbers runs a statement that selects one integer column, and returns its values.
func numbers(ctx context.Context, db query.SQLQuerier, s query.Statement) (list []int64, err error) {
	err = query.EachRow(ctx, db, s, func(values []json.RawMessage) error {
		n, err := strconv.ParseInt(string(values[0]), 10, 64)
		if err != nil {
			return errcode.Wrap(errcode.DatabaseRead, "the reply has no integer where one is expected", err)
		}
		list = append(list, n)
		return nil
	})
	return list, err
}

func joinNumbers(list []int64) string {
	texts := make([]string, len(list))
	for i, n := range list {
		texts[i] = strconv.FormatInt(n, 10)
	}
	return strings.Join(texts, ",")
}
