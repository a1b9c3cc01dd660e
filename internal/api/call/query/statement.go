package query

import (
	"encoding/json"
	"slices"
	"sort"
	"strconv"
	"strings"

	"testudo/internal/installation/errcode"
)

// Search adds the condition that at least one field contains the search text, or that none
// does if the search is negated. In the text, "%" stands for any text and "_" for any
// character. A numeric primary key matches only if it equals the searched number.
func (w *Where) Search(s *Search) {
	if s == nil {
		return
	}
	term, others := "", []string{"char(31)"} // char(31) separates the columns, so that a match can't span two values
	for i := range w.t.Fields {
		f := &w.t.Fields[i]
		if f.Name != w.t.Key || f.Kind != Number {
			others = append(others, f.Column)
		} else if n, err := strconv.ParseInt(s.Value, 10, 64); err == nil { // a search for "007" finds ID 7, but not 17
			term = f.Column + " = ? OR "
			w.args = append(w.args, n)
		}
	}
	pattern, beyondASCII := caseless(s.Value, true)
	switch {
	case beyondASCII:
		term += "coalesce(lower(" + strings.Join(others[1:], ") GLOB ? OR lower(") + ") GLOB ?, 0)"
		w.args = append(w.args, slices.Repeat([]any{"*" + pattern + "*"}, len(others)-1)...)
	case strings.ContainsAny(s.Value, "%_"): // test each column separately: a wildcard could match across the separator
		term += "coalesce(" + strings.Join(others[1:], " LIKE ? OR ") + " LIKE ?, 0)"
		w.args = append(w.args, slices.Repeat([]any{"%" + s.Value + "%"}, len(others)-1)...)
	default:
		term += "instr(lower(" + w.t.concat(others) + "), lower(?)) > 0"
		w.args = append(w.args, s.Value)
	}
	term = "(" + term + ")"
	if s.Negated {
		term = "(NOT " + term + ")"
	}
	w.terms = append(w.terms, term)
}

// concat returns SQL that concatenates columns[1:], with columns[0] as the separator.
func (t *Table) concat(columns []string) string {
	if !t.Plain {
		return "concat_ws(" + strings.Join(columns, ", ") + ")"
	}
	return "coalesce(" + strings.Join(columns[1:], ", '') || "+columns[0]+" || coalesce(") + ", '')"
}

// String returns the WHERE clause with a leading space, or "" if there is no condition.
func (w *Where) String() string {
	if len(w.terms) == 0 {
		return ""
	}
	return " WHERE " + strings.Join(w.terms, " AND ")
}

// Statement is an SQL statement with its parameters.
type Statement struct {
	SQL     string
	Args    []any
	Columns int // number of result columns
}

// Count returns a statement that counts the matching rows. If fields are given, it
// counts the distinct combinations of their values instead.
func (w *Where) Count(distinct []*Field) Statement {
	if distinct == nil {
		return Statement{"SELECT count(*) FROM " + w.t.From + w.String(), w.args, 1}
	}
	return Statement{"SELECT count(*) FROM (SELECT DISTINCT " + Columns(distinct) + " FROM " + w.t.From + w.String() + ")", w.args, 1}
}

// Plain reports whether the request needs no filtering, no DISTINCT and no sorting
// other than by primary key.
func (w *Where) Plain(r *Request) bool {
	return w.Empty() && !r.Distinct && (r.Sort == nil || len(r.Sort.Fields) == 0)
}

// Keys returns a statement that selects the primary keys of all matching rows in the
// requested order. It returns errcode.BadSortField for an unknown sort field.
func (w *Where) Keys(r *Request) (Statement, error) {
	order, err := w.t.order(r.Sort)
	if err != nil {
		return Statement{}, err
	}
	return Statement{
		"SELECT " + w.t.Field(w.t.Key).Column + " FROM " + w.t.From + w.String() +
			" ORDER BY " + strings.Join(expressions(order, r.Sort), ", "),
		w.args, 1,
	}, nil
}

// RowsOf returns a statement that selects the given fields from the rows with the given
// primary keys. The rows come in the same order as the keys.
func (t *Table) RowsOf(keys []int64, fields []*Field) (Statement, error) {
	wanted, args, err := t.keyTable(keys)
	// SQLite never reorders a CROSS JOIN, so the rows keep the order of keys.
	return Statement{
		"SELECT " + Columns(fields) + " FROM " + wanted + " CROSS JOIN " + t.From +
			" ON " + t.From + "." + t.Field(t.Key).Column + " = wanted",
		args, len(fields),
	}, err
}

// keyTable returns a subquery that yields keys, in order, in the column "wanted".
func (t *Table) keyTable(keys []int64) (table string, args []any, err error) {
	switch {
	case t.Plain && len(keys) == 0:
		return "(SELECT NULL AS wanted WHERE 0)", nil, nil
	case t.Plain:
		return "(SELECT column1 AS wanted FROM (VALUES (" + joinNumbers(keys, "),(") + ")))", nil, nil
	}
	list, err := json.Marshal(append([]int64{}, keys...))
	return "(SELECT value AS wanted FROM json_each(?))", []any{string(list)}, err
}

// Rows returns a statement that selects the given fields from the matching rows, with
// the requested order, offset and limit. It returns errcode.BadSortField for an unknown
// sort field.
func (w *Where) Rows(r *Request, fields []*Field) (Statement, error) {
	order, err := w.t.order(r.Sort)
	if err != nil {
		return Statement{}, err
	}
	s := Statement{"SELECT ", w.args, len(fields)}
	if r.Distinct {
		s.SQL += "DISTINCT "
		order = onlySelected(order, fields)
	}
	s.SQL += Columns(fields) + " FROM " + w.t.From + w.String()
	if order != nil {
		s.SQL += " ORDER BY " + strings.Join(expressions(order, r.Sort), ", ")
	}
	s.SQL += r.LimitClause()
	return s, nil
}

// Args returns the parameters of the condition.
func (w *Where) Args() []any { return w.args }

// Groups returns a statement that groups the matching rows by the given fields, with
// the row count as the last column. The groups are sorted as requested, and by their
// smallest primary key otherwise. It returns errcode.BadSortField for an unknown sort
// field.
func (w *Where) Groups(r *Request, fields []*Field) (Statement, error) {
	order, err := w.t.order(r.Sort)
	if err != nil {
		return Statement{}, err
	}
	if i := slices.Index(order, w.t.Field(w.t.Key)); i >= 0 {
		first := *order[i]
		first.Column = "min(" + first.Column + ")"
		order[i] = &first
	}
	by := Columns(fields)
	return Statement{
		"SELECT " + by + ", count(*) FROM " + w.t.From + w.String() + " GROUP BY " + by +
			" ORDER BY " + strings.Join(expressions(order, r.Sort), ", ") + r.LimitClause(),
		w.args, len(fields) + 1,
	}, nil
}

// LimitClause returns LIMIT and OFFSET. The numbers are literals, because SQLite
// prepares a statement a second time if its limit is a bound parameter.
func (r *Request) LimitClause() string {
	limit := -1
	if r.Limit > 0 {
		limit = r.Limit
	}
	return " LIMIT " + strconv.Itoa(limit) + " OFFSET " + strconv.Itoa(r.Offset)
}

// OrderBy returns the terms of an ORDER BY clause for s. It returns errcode.BadSortField
// for an unknown field.
func (t *Table) OrderBy(s *Sort) (string, error) {
	order, err := t.order(s)
	return strings.Join(expressions(order, s), ", "), err
}

// order returns the fields to sort by, followed by the primary key as a tie-breaker.
func (t *Table) order(s *Sort) (fields []*Field, err error) {
	if s != nil {
		var wrong []string
		for _, name := range s.Fields {
			f := t.Field(name)
			if f == nil {
				wrong = append(wrong, name)
				continue
			}
			fields = append(fields, f)
		}
		if wrong != nil {
			return nil, t.badSort(wrong)
		}
	}
	if key := t.Field(t.Key); key != nil && !slices.Contains(fields, key) {
		fields = append(fields, key)
	}
	return fields, nil
}

func (t *Table) badSort(wrong []string) error {
	allowed := t.names()
	sort.Strings(allowed)
	text := strings.Builder{}
	for i, name := range allowed {
		if i > 0 {
			text.WriteString(", ")
		}
		text.WriteString("'" + name + "'")
	}
	return errcode.New(errcode.BadSortField, "Allowed sort fields: ["+text.String()+"]. Fields: "+clip(strings.Join(wrong, ", ")))
}

// onlySelected drops the sort fields that aren't selected, because DISTINCT rows can't
// be sorted by other fields.
func onlySelected(order, selected []*Field) (kept []*Field) {
	for _, f := range order {
		if slices.Contains(selected, f) {
			kept = append(kept, f)
		}
	}
	return kept
}

// expressions returns the terms of ORDER BY. If the primary key serves only as a
// tie-breaker, it is ascending even in a descending sort.
func expressions(order []*Field, s *Sort) (list []string) {
	for _, f := range order {
		direction := " ASC"
		if s.descending() && (len(s.Fields) == 0 || slices.Contains(s.Fields, f.Name)) {
			direction = " DESC"
		}
		by := f.Order
		if f.Version != nil {
			by = slices.Concat(by, f.Version.numbers())
		}
		for _, e := range slices.Concat(by, []string{f.Column}) {
			list = append(list, e+direction)
		}
	}
	return list
}

// Selected returns the fields listed in names or in always, in table order. If names is
// nil, it returns all fields. It returns errcode.BadSelect if names contains an unknown
// field.
func (t *Table) Selected(names, always []string) (fields []*Field, err error) {
	var wrong []string
	for _, name := range names {
		if t.Field(name) == nil {
			wrong = append(wrong, name)
		}
	}
	if wrong != nil {
		return nil, errcode.New(errcode.BadSelect, "Allowed select fields: "+strings.Join(t.names(), ", ")+". Fields "+clip(strings.Join(wrong, ", ")))
	}
	for i := range t.Fields {
		f := &t.Fields[i]
		if names == nil || slices.Contains(names, f.Name) || slices.Contains(always, f.Name) {
			fields = append(fields, f)
		}
	}
	return fields, nil
}

// Filled adds the condition that none of the fields is NULL or empty.
func (w *Where) Filled(fields []*Field) {
	for _, f := range fields {
		w.And(f.Column + " IS NOT NULL AND " + f.Column + " <> ''")
	}
}

// Columns returns the SQL expressions of the fields, separated by commas.
func Columns(fields []*Field) string {
	list := make([]string, len(fields))
	for i, f := range fields {
		list[i] = f.Column
	}
	return strings.Join(list, ", ")
}
