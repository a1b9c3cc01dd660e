package webui

import (
	"fmt"
	"net/url"
	"strconv"
	"strings"
)

// perPage is the number of rows on one page of a list.
const perPage = 40

// pager is the position in a list with numbered pages: {{template "pager" .}}.
type pager struct {
	Base  string     // the list's path
	Query url.Values // non-empty filter and sort parameters, without the page number
	Page  int
	Total int // rows on all pages
}

// newPager reads the page number and the named parameters from a request. An invalid number gives
// the first page, and an overflow the last.
func newPager(r *request, parameters ...string) pager {
	page, _ := strconv.ParseInt(strings.NewReplacer(",", "", " ", "").Replace(r.URL.Query().Get("page")), 10, 24)
	return pager{Base: r.URL.EscapedPath(), Query: filled(r.URL.Query(), parameters...), Page: max(int(page), 1)}
}

func (p *pager) offset() int { return (p.Page - 1) * perPage }

// rowsOfPage returns the rows of a whole list that are on p's page.
func rowsOfPage[R any](p *pager, all []R) []R {
	rest := all[min(p.offset(), len(all)):]
	return rest[:min(perPage, len(rest))]
}

// overrun returns the URL of the last page if the requested page is beyond it, or else "".
func (p *pager) overrun() string {
	if p.Total == 0 || p.Page <= p.Pages() {
		return ""
	}
	return p.With("page", strconv.Itoa(p.Pages()))
}

// Text returns the text that was searched for.
func (p *pager) Text() string { return strings.TrimSpace(p.Query.Get("q")) }

// With returns the URL of the first page with one parameter changed.
func (p *pager) With(name, value string) string { return address(p.Base, p.Query, name, value) }

// Pages returns the number of pages.
func (p *pager) Pages() int { return (p.Total + perPage - 1) / perPage }

// Turn returns the URL of the previous or next page, or "" if there is none.
func (p *pager) Turn(by int) string {
	if page := p.Page + by; page >= 1 && page <= p.Pages() {
		return p.With("page", strconv.Itoa(page))
	}
	return ""
}

// Range says which rows the page has: "Agents 41 to 80 of 95", or "3 agents".
func (p *pager) Range(one, many string) string {
	if p.Pages() <= 1 {
		return count(p.Total, one, many)
	}
	return fmt.Sprintf("%s %s to %s of %s", capitalise(many), number(p.offset()+1), number(min(p.offset()+perPage, p.Total)), number(p.Total))
}

// tab is one of several views of a subject: {{template "tabs" .}} shows a list of them.
type tab struct {
	link
	Current bool
}
