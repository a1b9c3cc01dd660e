package alertsearch

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
)

const (
	pastDays = 30 // how far before its week a group must be absent to be new

	// A node doesn't know its history if that has more groups, more text without an index, or
	// a file that can't be read.
	maxPastGroups = 500_000
	maxUnindexed  = 64 << 20
)

// history holds the groups that had alerts in the time before a week.
type history struct{ pairs map[groupKey]struct{} }

// has reports false if h is nil.
func (h *history) has(key groupKey) bool {
	if h == nil {
		return false
	}
	_, ok := h.pairs[key]
	return ok
}

// weekStart returns the midnight, in UTC, that begins the last week of the period.
func (r *request) weekStart() time.Time {
	_, until := r.bounds()
	if until.IsZero() || until.After(r.Now) {
		until = r.Now
	}
	return until.Add(-week).Truncate(day)
}

var errNotIndexed = errors.New("the files have no index yet")

// history returns the history before the week of a request, or nil if it isn't known.
func (s *Store) history(ctx context.Context, r *request) *history {
	end := r.weekStart()
	h, _ := s.histories.get(ctx, fmt.Sprint(r.Archives, end.Unix()), func(ctx context.Context) (*history, error) {
		var mu sync.Mutex
		h := &history{pairs: map[groupKey]struct{}{}}
		all := &filter{dir: s.dir(r.Archives), query: &alertquery.Expr{Op: alertquery.And}, since: end.Add(-pastDays * day), until: end}
		scan := s.newScan(all, func(s *scanner) error {
			mu.Lock()
			defer mu.Unlock()
			keyOf := s.groupKeys()
			for _, row := range s.rows {
				if len(h.pairs) <= maxPastGroups {
					h.pairs[keyOf(row)] = struct{}{}
				}
			}
			return nil
		})
		if _, unindexed := scan.size(ctx); unindexed > maxUnindexed {
			return nil, errNotIndexed
		}
		scan.run(ctx)
		if len(h.pairs) > maxPastGroups || len(scan.all()) > 0 || ctx.Err() != nil {
			return nil, ctx.Err()
		}
		return h, nil
	})
	return h
}
