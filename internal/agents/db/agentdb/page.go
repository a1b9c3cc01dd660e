package agentdb

import (
	"context"

	"testudo/internal/platform/sqlitedb"
)

// pageLimit is the size limit of one page, in bytes (docs/internals/agentdb.md#pages).
const pageLimit = 65536 - 512

// Page is a query's result as a JSON array, exactly as the database socket sends it
// (docs/internals/agentdb.md#json). More is true if further rows didn't fit; the socket then
// replies "due" instead of "ok".
type Page struct {
	JSON []byte
	More bool
}

// pager collects the rows of a page up to a limit.
type pager struct {
	buf   []byte
	size  int // bytes counted against limit: 2 for "[]", plus each row and its comma
	limit int
	rows  int
	full  bool // a row did not fit
}

// newPager starts a page of at most pageLimit bytes.
func newPager() *pager { return newPagerOf(pageLimit) }

func newPagerOf(limit int) *pager { return &pager{buf: []byte{'['}, size: 2, limit: limit} }

// add appends one element, which it gets by calling row. If the element doesn't fit,
// add marks the page as full, adds nothing and returns false.
func (p *pager) add(row func(dst []byte) []byte) bool {
	before := len(p.buf)
	if p.rows > 0 {
		p.buf = append(p.buf, ',')
	}
	start := len(p.buf)
	p.buf = row(p.buf)
	size := p.size + len(p.buf) - start + 1
	if size >= p.limit {
		p.buf, p.full = p.buf[:before], true
		return false
	}
	p.size, p.rows = size, p.rows+1
	return true
}

// page closes the array and returns it.
func (p *pager) page() Page { return Page{JSON: append(p.buf, ']'), More: p.full} }

// rows runs a query and returns as many rows as fit on one page, each as a JSON object.
func (s *Store) rows(ctx context.Context, query string, args ...any) (Page, error) {
	p := newPager()
	err := s.read(ctx, func(c *sqlitedb.Conn) error { return addRows(c, p, query, args...) })
	if err != nil {
		return Page{}, err
	}
	return p.page(), nil
}

// addRows adds the rows of a query to a page until it is full.
func addRows(c *sqlitedb.Conn, p *pager, query string, args ...any) error {
	var m members
	err := sqlitedb.Select(c, query, func(st *sqlitedb.Stmt) error {
		if m == nil {
			m = membersOf(st)
		}
		if !p.add(func(dst []byte) []byte { return m.appendRow(dst, st) }) {
			return errStop
		}
		return nil
	}, args...)
	return ignoreStop(err)
}

// flat is like rows for a query with one column, and returns an array of plain values.
func (s *Store) flat(ctx context.Context, query string, args ...any) (Page, error) {
	p := newPager()
	err := s.read(ctx, func(c *sqlitedb.Conn) error {
		err := sqlitedb.Select(c, query, func(st *sqlitedb.Stmt) error {
			if !p.add(func(dst []byte) []byte { return appendColumn(dst, st, 0) }) {
				return errStop
			}
			return nil
		}, args...)
		return ignoreStop(err)
	})
	if err != nil {
		return Page{}, err
	}
	return p.page(), nil
}
