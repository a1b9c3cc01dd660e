// Package query filters, searches, sorts and pages lists for the API
// (docs/internals/functions.md#list-arguments). Table builds SQL for rows of the agent
// database; Items works on items in memory. Both implement the query language of the
// `q` argument, including the differences that Wazuh has between the two.
//
// User input reaches the database only as bound parameters or, through [EachRow], as
// escaped literals.
package query

import (
	"encoding/json"
	"math"
	"strconv"
	"strings"

	"testudo/internal/installation/errcode"
)

// maxLimit is the largest value allowed for the limit argument.
const maxLimit = 100000

// Args holds the arguments common to all list functions; embed it in a function's
// argument struct. Wazuh has two sets of names for sorting and searching, and Args
// accepts both.
type Args struct {
	Page
	Sort     *Sort    `json:"sort"`
	Search   *Search  `json:"search"`
	Select   []string `json:"select"`
	Distinct bool     `json:"distinct"`
	Q        string   `json:"q"`

	SortBy        []string `json:"sort_by"`
	SortAscending *bool    `json:"sort_ascending"`
	SearchText    string   `json:"search_text"`
	Complementary bool     `json:"complementary_search"`
	SearchIn      []string `json:"search_in_fields"`
}

// Page holds the arguments that select a page of a list.
type Page struct {
	Offset *json.Number    `json:"offset"`
	Limit  json.RawMessage `json:"limit" nullable:"true"` // if absent, the function's default applies; null means no limit
}

// Sort specifies the order of a list.
type Sort struct {
	Fields []string `json:"fields"`
	Order  string   `json:"order"` // "asc" or "desc"
}

// Search matches the items in which any field contains Value. If Negated is set, it
// matches the other items.
type Search struct {
	Value   string   `json:"value"`
	Negated bool     `json:"negation"`
	In      []string `json:"-"` // fields to search; empty means all
}

// Request is the validated form of Args.
type Request struct {
	Offset   int
	Limit    int // maximum number of items; 0 means no limit
	Sort     *Sort
	Search   *Search
	Select   []string
	Distinct bool
	Q        string
}

// Request validates the arguments and converts them to a [Request]. If they don't
// include a limit, it uses the given one, where 0 means unlimited.
//
// The errors are errcode.BadOffset, BadLimit, LimitTooHigh, LimitZero and BadSortOrder. An
// offset that overflows int64 lies beyond the last item.
func (a *Args) Request(limit int) (Request, error) {
	r := Request{Limit: limit, Sort: a.Sort, Search: a.Search, Select: a.Select, Distinct: a.Distinct, Q: a.Q}
	if len(r.Select) == 0 {
		r.Select = nil
	}
	if err := r.page(a.Page); err != nil {
		return Request{}, err
	}
	if r.Sort != nil && r.Sort.Fields == nil && r.Sort.Order == "" { // "sort": {} means no sorting
		r.Sort = nil
	}
	if a.SortBy != nil || a.SortAscending != nil && r.Sort == nil {
		r.Sort = &Sort{Fields: a.SortBy, Order: "asc"}
		if a.SortAscending != nil && !*a.SortAscending {
			r.Sort.Order = "desc"
		}
	}
	if r.Sort != nil && r.Sort.Order != "asc" && r.Sort.Order != "desc" {
		return Request{}, errcode.New(errcode.BadSortOrder, r.Sort.Order)
	}
	if a.SearchText != "" {
		r.Search = &Search{Value: a.SearchText, Negated: a.Complementary, In: a.SearchIn}
	}
	if r.Search != nil && r.Search.Value == "" {
		r.Search = nil
	}
	return r, nil
}

// TableRequest is like Request, for rows of a database. As in Wazuh, an offset that
// overflows int64 gives errcode.DatabaseRefused.
func (a *Args) TableRequest(limit int) (Request, error) {
	r, err := a.Request(limit)
	if err == nil && r.Offset == math.MaxInt {
		return Request{}, errcode.New(errcode.DatabaseRefused, "offset "+clip(a.Offset.String()))
	}
	return r, err
}

func (r *Request) page(a Page) error {
	if a.Offset != nil {
		n, err := strconv.ParseInt(a.Offset.String(), 10, 64)
		if err != nil && !outOfRange(err) || n < 0 {
			return errcode.New(errcode.BadOffset, nil)
		}
		r.Offset = int(min(n, math.MaxInt))
	}
	if a.Limit == nil {
		return nil
	}
	if string(a.Limit) == "null" {
		r.Limit = 0
		return nil
	}
	limit := strings.Trim(string(a.Limit), `"`)
	n, err := strconv.ParseInt(limit, 10, 64)
	switch {
	case err != nil && !outOfRange(err) || n < 0:
		return errcode.New(errcode.BadLimit, nil)
	case n == 0:
		return errcode.New(errcode.LimitZero, nil)
	case n > maxLimit:
		return errcode.New(errcode.LimitTooHigh, clip(limit))
	}
	r.Limit = int(n)
	return nil
}

// descending reports whether the order is descending. s may be nil.
func (s *Sort) descending() bool { return s != nil && s.Order == "desc" }

// clip shortens user input for use in an error message.
func clip(text string) string {
	const longest = 200
	if len(text) > longest {
		return strings.ToValidUTF8(text[:longest], "") + "..."
	}
	return text
}
