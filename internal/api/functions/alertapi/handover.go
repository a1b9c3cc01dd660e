package alertapi

import (
	"context"
	"time"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/call/rbac"
)

// find answers a request of a Cluster. With r.Handover, the reply's Oldest is an exact boundary:
// the reply has all of the node's matches from that time on, and the indexer supplies the others.
func (s *Store) find(ctx context.Context, user string, p rbac.Permissions, r request) (found *reply, err error) {
	if !r.Handover {
		return s.search(ctx, user, p, &r, pollTime)
	}
	since, until, _ := alertquery.Period(r.Since, r.Until, r.Now) // the request is valid
	start, isPruned := s.start(r.Archives, since)
	if isPruned && since.Before(start) {
		if !until.IsZero() && !until.After(start) {
			return &reply{Done: true, Progress: 1, Oldest: start, Pruned: true}, nil
		}
		r.Since = start.Format(time.RFC3339) // the first file may have a few late alerts of the deleted day
	}
	if found, err = s.search(ctx, user, p, &r, pollTime); found != nil {
		found.Oldest, found.Pruned = start, isPruned
	}
	return found, err
}

// start returns the time from which the node's files have every alert, or zero without files. It
// also reports whether earlier files were deleted. It takes a shortcut if since is days later.
func (s *Store) start(archives bool, since time.Time) (start time.Time, isPruned bool) {
	d := s.dir(archives)
	listing, _ := d.List() // the scan reports a failure
	if len(listing.Files) == 0 {
		return time.Time{}, false
	}
	first := listing.Files[0]
	year, month, date := first.Date().Date()
	midnight := time.Date(year, month, date, 0, 0, 0, 0, time.Local).UTC()
	if since.After(midnight.Add(2 * day)) {
		return midnight, false
	}
	if keep := s.cfg.RetentionDays(archives); listing.IsPruned() || keep > 0 && time.Since(midnight) >= time.Duration(keep)*day {
		return midnight, true
	}
	if t, ok := oldestIn(d, first); ok && t.After(midnight.Add(-week)) { // else the clock was wrong
		return t, false
	}
	return midnight, false
}

// oldestIn returns the oldest time in a file's first block and in its index.
func oldestIn(d alertindex.Dir, id alertindex.FileID) (time.Time, bool) {
	oldest, ok := firstTime(d, id)
	f, err := d.Open(id)
	if err != nil {
		return oldest, false
	}
	defer f.Close()
	f.ReadIndex()
	for _, e := range f.Blocks {
		if e.Oldest <= e.Newest && (!ok || e.Oldest < oldest.UnixMilli()) {
			oldest, ok = time.UnixMilli(e.Oldest).UTC(), true
		}
	}
	return oldest, ok
}
