package alertsearch

import (
	"cmp"
	"context"
	"slices"
	"time"

	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/api/call/rbac"
)

// find answers a request of a Cluster. With r.Handover, the reply's Oldest is an exact boundary:
// the reply has all of the node's matches from that time on, and the indexer supplies the others.
func (s *Store) find(ctx context.Context, user string, p rbac.Permissions, r request) (found *reply, err error) {
	if !r.Handover {
		return s.search(ctx, user, p, &r, pollTime)
	}
	since, until := r.bounds()
	listing, _ := s.dir(r.Archives).List() // the scan reports a failure
	start, isPruned := s.start(s.dir(r.Archives), listing, since)
	isCut := isPruned && since.Before(start)
	if isCut {
		r.Since = start.Format(time.RFC3339) // the first file may have a few late alerts of the deleted day
	}
	if isCut && !isBefore(start, until) {
		found = &reply{Done: true, Progress: 1, HasStates: true}
		if r.WantsHeld {
			found.Held = s.heldWithoutSearch(listing, r.Archives)
		}
	} else if found, err = s.search(ctx, user, p, &r, pollTime); err != nil {
		return nil, err
	}
	found.Oldest = start
	found.Pruned = isPruned
	if isCut && found.Held != nil {
		found.Held = new(*found.Held)
		found.Held.Since = start.UnixMilli()
	}
	return found, nil
}

// heldWithoutSearch describes files that all lie after a search's period. It omits their unsent records,
// which change between two polls and would restart the search of the bucket.
func (s *Store) heldWithoutSearch(listing *alertindex.Listing, archives bool) *alertbucket.Held {
	held := s.heldOf(listing, archives, new(problems))()
	if held == nil {
		return nil
	}
	for i := range held.Files {
		held.Files[i].Unsent = nil
	}
	return held
}

// start returns the time from which the node's files have every alert, or zero without files. It
// also reports whether earlier files were deleted. It takes a shortcut if since is days later.
func (s *Store) start(d alertindex.Dir, listing *alertindex.Listing, since time.Time) (start time.Time, isPruned bool) {
	if len(listing.Files) == 0 {
		return time.Time{}, false
	}
	first := listing.Files[0]
	midnight := midnightOf(first.Day).UTC()
	if since.After(midnight.Add(2 * day)) {
		return midnight, false
	}
	if pruned := d.Pruned(); pruned.Precedes(first) {
		return slices.MaxFunc([]time.Time{midnight, pruned.Until.UTC()}, time.Time.Compare), true
	}
	keep := s.cfg.RetentionDays(d.Archives)
	isPastRetention := keep > 0 && time.Since(midnight) >= time.Duration(keep)*day
	if listing.IsPruned() || isPastRetention {
		return midnight, true
	}
	if t, ok := s.oldestIn(d, first); ok && t.After(midnight.Add(-week)) { // else the clock was wrong
		for _, id := range listing.Files[1:] { // a restore adds older alerts as further files of their day
			if id.Day != first.Day {
				break
			}
			if other, ok := s.oldestIn(d, id); ok && other.Before(t) && !other.Before(midnight) {
				t = other
			}
		}
		return t, false
	}
	return midnight, false
}

// oldestIn returns the oldest time in a file's index, or else in its first block.
func (s *Store) oldestIn(d alertindex.Dir, id dayfile.ID) (time.Time, bool) {
	f, err := d.Open(id)
	if err != nil {
		return time.Time{}, false // the scan reports it
	}
	defer f.Close()
	s.indexes.ReadIndex(f)
	blocks := f.Blocks
	if len(blocks) == 0 {
		r := readers.Get().(*alertindex.Reader)
		defer readers.Put(r)
		e, _ := f.Rest(false).Next(r) // after an error, the block is empty
		r.Build(&e)
		blocks = append(blocks, e)
	}
	oldest := slices.MinFunc(blocks, func(a, b alertindex.Extent) int { return cmp.Compare(a.Oldest, b.Oldest) })
	return time.UnixMilli(oldest.Oldest).UTC(), oldest.Oldest <= oldest.Newest
}

// checkFiles finds out which part of the period the node has files for.
func (j *job) checkFiles() {
	j.store.checkOutput(&j.scan.problems, j.scan.filter.dir)
	j.store.checkPending(j.scan)
	deleted := &j.scan.problems
	if j.tally.HasBucket {
		deleted = &j.deleted
	}
	oldest, pruned := j.store.checkDays(j.scan, deleted, j.tally.Lost)
	j.mu.Lock()
	defer j.mu.Unlock()
	j.oldest, j.pruned = oldest, pruned
}

// checkPending reports the events of a scan's period that aren't in the files yet.
func (s *Store) checkPending(sc *scan) {
	f := sc.filter
	if s.cfg.Pending == nil || !mayMatchOn(f.query, f.node) {
		return
	}
	isBehind, isUnwritten := s.cfg.Pending(f.since, f.until, f.visibleIDs())
	if isBehind {
		sc.report("Its analysis is behind: events of this period still wait in its spool. Search again later.")
	}
	if isUnwritten {
		sc.report("It can’t write its latest alerts; their events wait in its spool.")
	}
}

// checkDays reports the deleted days between the files of a scan, except for known losses. It
// returns the results of start.
func (s *Store) checkDays(sc *scan, deleted *problems, lost []Loss) (oldest time.Time, pruned bool) {
	f := sc.filter
	listing := sc.listing
	oldest, pruned = s.start(f.dir, listing, f.since)
	since := slices.MaxFunc([]time.Time{f.since, oldest}, time.Time.Compare)
	days := slices.DeleteFunc(listing.Deleted(since, f.until), func(date time.Time) bool {
		midnight := time.Date(date.Year(), date.Month(), date.Day(), 0, 0, 0, 0, time.Local)
		return isLost(lost, f.node, midnight, midnight.Add(day))
	})
	if len(days) == 1 {
		deleted.report("The files of %s in %s were deleted.", days[0].Format(time.DateOnly), f.dir)
	} else if len(days) > 1 {
		first := days[0].Format(time.DateOnly)
		last := days[len(days)-1].Format(time.DateOnly)
		deleted.report("The files of %d days from %s to %s in %s were deleted.", len(days), first, last, f.dir)
	}
	checkPruned(sc, deleted)
	return oldest, pruned
}

// checkPruned reports the deletions that the date of the oldest file doesn't reveal: a part of that
// day, or files after older ones that have come back from a backup.
func checkPruned(sc *scan, deleted *problems) {
	f := sc.filter
	pruned := f.dir.Pruned()
	files := sc.listing.Files
	lacksStartOfDay := len(files) > 0 && pruned.Precedes(files[0]) && pruned.File.Day == files[0].Day
	if f.since.IsZero() && lacksStartOfDay {
		deleted.report(prunedFormat, minute(pruned.Until))
	}
	older, isBack := slices.BinarySearchFunc(files, pruned.File, dayfile.ID.Compare)
	if older == 0 || f.since.After(pruned.Until) {
		return
	}
	checkBreaks(sc, deleted, pruned)
	if isBack {
		return
	}
	last := files[older-1]
	if f.until.IsZero() || dayfile.DayOf(f.until.Local()) >= last.Day {
		date := last.Date().Format(time.DateOnly)
		deleted.report("The files in %s after those of %s were deleted, up to %s.", f.dir, date, minute(pruned.Until))
	}
}

// checkBreaks reports the deleted days between the days that have come back from different backups.
func checkBreaks(sc *scan, deleted *problems, pruned dayfile.Pruned) {
	f := sc.filter
	for _, b := range sc.listing.Breaks(pruned.File.Day) {
		beginsLater := dayfile.DayOf(f.since.Local()) >= b.Before.Day
		endsEarlier := !f.until.IsZero() && dayfile.DayOf(f.until.Add(-1).Local()) <= b.After.Day
		if !beginsLater && !endsEarlier {
			after := b.After.Date().Format(time.DateOnly)
			before := b.Before.Date().Format(time.DateOnly)
			deleted.report("The files in %s between %s and %s were deleted.", f.dir, after, before)
		}
	}
}
