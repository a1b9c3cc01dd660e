package alertsearch

import (
	"context"
	"math"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/functions/inbox"
)

// filter selects the alerts of this node that match a query, and that the user may read.
type filter struct {
	dir          alertindex.Dir
	node         string
	query        *alertquery.Expr
	since, until time.Time // zero if unlimited
	level        int
	windows      []period // unless empty, blocks outside them are skipped

	visible clearance
	members map[string]clearance // of the groups that the query names

	groupStates *inbox.GroupStates // nil unless the search selects a state

	store       *Store
	isForBucket bool          // see bucketFormersNote
	doubts      atomic.Uint32 // the scanners add to it; see doubts
}

// newFilter returns the filter of a valid query. It ignores q.Level, which counts need to do.
func (s *Store) newFilter(ctx context.Context, p rbac.Permissions, q *Query) (f *filter, err error) {
	f = &filter{dir: s.dir(q.Archives), node: s.cfg.Node, members: map[string]clearance{}, store: s}
	if f.query, err = alertquery.Parse(q.Text); err != nil {
		return nil, err
	}
	if f.since, f.until, err = alertquery.Period(q.Since, q.Until, orNow(q.Now)); err != nil {
		return nil, err
	}
	f.visible, err = s.clearanceOf(ctx, p, "")
	f.query.Conditions(func(e *alertquery.Expr) {
		if e.Op == alertquery.InGroup && err == nil {
			f.members[e.Parts[0]], err = s.clearanceOf(ctx, p, e.Parts[0])
		}
	})
	return f, err
}

// period returns the first and the last millisecond that match.
func (f *filter) period() (first, last int64) {
	first, last = math.MinInt64, math.MaxInt64
	if !f.since.IsZero() {
		first = f.since.UnixMilli()
	}
	if !f.until.IsZero() {
		last = f.until.UnixMilli() - 1
	}
	return first, last
}

func (f *filter) overlaps(e *alertindex.Extent) bool {
	if len(f.windows) > 0 && !slices.ContainsFunc(f.windows, period{e.Oldest, e.Newest}.overlaps) {
		return false
	}
	first, last := f.period()
	return e.Newest >= first && e.Oldest <= last || e.Oldest > e.Newest // the latter has only damaged lines
}

// needsLevel reports whether every match has a level of at least lowest.
func (f *filter) needsLevel(lowest int) bool {
	m := alertquery.NewMatcher(f.query)
	truths := make([]alertquery.Truth, len(m.Tests))
	first := alertindex.Absent
	if f.level > 0 {
		first = f.level
	}
	for level := first; level < lowest; level++ {
		for i := range m.Tests {
			truths[i] = alertquery.Maybe
			if t := &m.Tests[i]; t.Field == alertquery.RuleLevel {
				truths[i] = alertquery.Known(level != alertindex.Absent && t.Passes([]byte(strconv.Itoa(level))))
			}
		}
		if m.Truth(truths) != alertquery.No {
			return false
		}
	}
	return true
}
