package alertsearch

import (
	"context"
	"errors"
	"slices"

	"testudo/internal/analysis/alerts/alertbucket"
)

// A restore can give a node records that the bucket has from an earlier file or run. dropDuplicates compares
// their lines once the node has uploaded them again. Until then, this file finds them by their range.

// maxRestored bounds the files of one day whose records are looked for.
const maxRestored = 64

// heldRange is a heldPart that begins at an offset.
type heldRange struct {
	heldPart
	from int64
}

// isHeld reports whether a node has searched a record of the object.
func (x *bucketIndex) isHeld(offset, ms int64) bool {
	hasRecord := func(r heldRange) bool { return offset >= r.from && r.has(offset, ms) }
	return x.held.has(offset, ms) || slices.ContainsFunc(x.copies, hasRecord)
}

// findCopies sets bucketIndex.copies for a day, or reports that records may count twice.
func (s *bucketScan) findCopies(ctx context.Context, d *bucketDay, indexes []*alertbucket.Index) {
	const mayCountTwice = "Some of its %s may count twice until it has uploaded a restored file; search again."
	f := d.folder
	held := s.request.Bucket.Held[f.Node]
	if held == nil {
		return
	}
	tried := 0
	for _, file := range held.Files {
		if file.Day != d.date || file.Unsent == nil || !s.suppliesDuring(d, *file.Unsent) {
			continue
		}
		tried++
		if tried > maxRestored {
			f.problems.report(mayCountTwice, f.Kind())
			return
		}
		copies, err := file.Unsent.FindCopies(ctx, indexes)
		if errors.Is(err, alertbucket.ErrPartialCopy) {
			f.problems.report(mayCountTwice, f.Kind())
			continue
		}
		s.check(f, err)
		for _, c := range copies {
			d.addCopy(c, held.Since)
		}
	}
}

// suppliesDuring reports whether the search takes blocks from the time of some unsent records.
func (s *bucketScan) suppliesDuring(d *bucketDay, u alertbucket.Unsent) bool {
	for _, x := range d.indexes {
		for i := range x.Blocks {
			b := &x.Blocks[i]
			if b.End() > x.held.end && u.Overlaps(b) && s.asked.overlaps(periodOfBlock(b)) {
				return true
			}
		}
	}
	return false
}

func (d *bucketDay) addCopy(c alertbucket.Copy, since int64) {
	for _, x := range d.indexes {
		if slices.Contains(c.Indexes, x.Index) {
			x.copies = append(x.copies, heldRange{heldPart{c.To, since}, c.From})
		}
	}
}
