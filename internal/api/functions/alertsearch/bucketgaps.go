package alertsearch

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sort"

	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/platform/objectstore"
)

// This file finds the holes in the bucket: missing parts of files, and missing files.

// maxSupplied bounds coverage.Supplied, which becomes clauses for the indexer.
const maxSupplied = 16

// lateDays is how much older than its file's date a record may be; see alertindex.DaysAround.
const lateDays = 3

const maxHoles = 4 // of one folder; further ones are joined

// bucketDay is one day of a folder.
type bucketDay struct {
	folder  *bucketFolder
	date    int
	objects []alertbucket.Object
	indexes []*bucketIndex // none if nodes have all its records

	files map[uint64]*storedFile // by token; only these remain after closeDay
}

// storedFile says how far the bucket or a node has a file.
type storedFile struct {
	number  int
	isHeld  bool
	end     int64
	settled int64 // the records beyond end are newer
}

// listDay lists the objects of a day.
func (s *bucketScan) listDay(ctx context.Context, d *bucketDay) {
	objects, err := d.folder.snapshot.Objects(ctx, d.folder.Folder, d.date)
	s.check(d.folder, err)
	d.objects = objects
	isEmptied := len(objects) == 0 && err == nil // some stores keep an emptied folder
	if isEmptied && !slices.Contains(s.heldDays(d.folder), d.date) {
		s.bucket.snapshots.expireSoon(d.folder.snapshot)
		s.reportHole(d.folder, periodOfDays(d.date, d.date))
	}
}

// openDay reads the indexes of a day, unless the nodes have searched all its records.
func (s *bucketScan) openDay(ctx context.Context, d *bucketDay) {
	earliest := midnightOf(d.date).AddDate(0, 0, -lateDays).UnixMilli()
	hasUnsearched := func(o alertbucket.Object) bool { return !s.holders.partOf(o.Batch).has(o.To-1, earliest) }
	if !slices.ContainsFunc(d.objects, hasUnsearched) {
		return
	}
	indexes, err := d.folder.snapshot.Open(ctx, d.objects)
	isEarlier := periodOfDays(d.date, d.date).Last < s.asked.First
	if err != nil && (!isEarlier || objectstore.CauseOf(err) != objectstore.Archived) {
		s.check(d.folder, err)
	}
	for _, x := range indexes {
		d.indexes = append(d.indexes, &bucketIndex{Index: x, folder: d.folder, held: s.holders.partOf(x.Batch)})
	}
	s.findCopies(ctx, d, indexes)
}

// closeDay notes a day's supplied periods and holes, and frees its indexes.
func (s *bucketScan) closeDay(d *bucketDay) {
	f := d.folder
	f.read[d.date] = d
	s.findHoles(d)
	for _, x := range d.indexes {
		f.links = append(f.links, x.Previous)
		for i := range x.Blocks {
			b := &x.Blocks[i]
			p := periodOfBlock(b)
			if p.First <= p.Last && p.overlaps(s.asked) && !x.held.has(b.End()-1, b.Oldest) {
				f.supplied[x.Run] = p.join(cmp.Or(f.supplied[x.Run], p))
			}
		}
		x.others = nil
	}
	f.links = slices.Compact(f.links)
	d.objects, d.indexes = nil, nil
}

// findHoles reports the ranges that are missing before a file's last object, and sets d.files.
func (s *bucketScan) findHoles(d *bucketDay) {
	indexes := map[alertbucket.Object]*bucketIndex{}
	for _, x := range d.indexes {
		indexes[x.Object] = x
	}
	whole := periodOfDays(d.date, d.date)
	d.files = map[uint64]*storedFile{}
	runs := map[[2]uint64]*storedFile{} // after a restore, another run may have other records in a hole
	for _, o := range d.objects {
		token := alertbucket.Token(o.Node, o.Key)
		held := s.holders.partOf(o.Batch)
		file := cmp.Or(d.files[token], &storedFile{number: o.File.Number, isHeld: held.end > 0, settled: whole.First})
		run := [2]uint64{o.Key, uint64(o.Run)}
		before := cmp.Or(runs[run], file)
		hole := period{before.settled, whole.Last}
		settled := before.settled
		if x := indexes[o]; x != nil {
			hole.Last = max(x.Blocks[0].Newest, hole.First)
			settled = max(x.Blocks[len(x.Blocks)-1].Settled, settled)
		}
		if o.From > max(before.end, held.end) {
			s.reportHole(d.folder, hole)
		}

		end := max(o.To, held.end)
		if earlier := runs[run]; earlier == nil || earlier.end < end {
			runs[run] = &storedFile{end: end, settled: settled}
		}
		file.end = max(file.end, end)
		file.settled = max(file.settled, settled)
		d.files[token] = file
	}
}

// isAccepted reports whether an operator has accepted a hole. Its times can be a day too wide.
func (s *bucketScan) isAccepted(f *bucketFolder, p period) bool {
	hole := p.loss()
	return slices.ContainsFunc(s.request.Bucket.Unsaved, func(l Loss) bool {
		isNear := l.From.Sub(hole.From) < day && hole.Until.Sub(l.Until) < day
		return l.Node == f.Node && l.Accepted && l.overlaps(hole.From, hole.Until) && isNear
	})
}

// reportHole adds a hole to the folder's coverage, unless it is accepted or outside the search's period.
func (s *bucketScan) reportHole(f *bucketFolder, p period) {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case !p.overlaps(s.asked) || s.isAccepted(f, p) || slices.Contains(f.Holes, p):
	case len(f.Holes) == maxHoles:
		f.Holes[maxHoles-1] = p.join(f.Holes[maxHoles-1])
	default:
		f.Holes = append(f.Holes, p)
	}
}

// account completes the coverage of a folder, once its days are read.
func (s *bucketScan) account(ctx context.Context, f *bucketFolder) {
	if held := s.request.Bucket.Held[f.Node]; held != nil && len(f.days) > 0 {
		f.links = append(f.links, held.Links...)
	}
	s.check(f, s.checkEndings(ctx, f))
	present := slices.Concat(f.days, s.heldDays(f))
	slices.Sort(present)
	for _, link := range f.links {
		s.checkLink(f, link, present)
	}
	for _, l := range s.request.Lost {
		if s.request.Bucket.ChecksLosses && l.Node == f.Node {
			s.checkLoss(ctx, f, l)
		}
	}
	f.Supplied = slices.SortedFunc(maps.Values(f.supplied), func(a, b period) int { return cmp.Compare(a.First, b.First) })
	for len(f.Supplied) > maxSupplied {
		f.Supplied[1] = f.Supplied[1].join(f.Supplied[0])
		f.Supplied = f.Supplied[1:]
	}
}

// heldDays returns the days for which the folder's node still has files.
func (s *bucketScan) heldDays(f *bucketFolder) (days []int) {
	if held := s.request.Bucket.Held[f.Node]; held != nil {
		for _, file := range held.Files {
			days = append(days, file.Day)
		}
	}
	return days
}

// checkLink reports a linked file that neither the bucket nor the node has whole. present lists
// the days that either of them has, in order.
func (s *bucketScan) checkLink(f *bucketFolder, link alertbucket.Link, present []int) {
	date := int(link.Day)
	d := f.read[date]
	_, isInBucket := slices.BinarySearch(f.days, date)
	isHeld := slices.ContainsFunc(s.holders, func(h holder) bool { return h.node == f.Node && h.files[link.Token] != nil })
	isUnread := isInBucket && d == nil // the search didn't need that day
	if date == 0 || isHeld || isUnread {
		return
	}

	hole := periodOfDays(date, date)
	file := d.find(link)
	earlier := sort.SearchInts(present, date)
	precedesAll := len(present) > 0 && present[0] > date
	switch {
	case file != nil && file.end >= link.Size:
		return
	case file != nil:
		hole.First = min(file.settled, hole.Last)
	case d.hasFileBefore(int(link.Number)):
	case earlier > 0: // the missing file had the link to those before it
		hole.First = midnightOf(present[earlier-1]).AddDate(0, 0, 1).UnixMilli()
		last := f.read[present[earlier-1]].lastFile()
		if last != nil && !last.isHeld && !s.isAccepted(f, hole) { // nothing says where that file has ended
			hole.First = min(hole.First, last.settled+1)
		}
	case s.filter.since.IsZero() && precedesAll: // an unlimited period begins with the oldest day that is left
		return
	default:
		hole.First = 0
	}
	s.reportHole(f, hole)
}

// hasFileBefore reports whether the day has a file with a lower number. d may be nil.
func (d *bucketDay) hasFileBefore(number int) bool {
	if d == nil {
		return false
	}
	for _, f := range d.files {
		if f.number < number {
			return true
		}
	}
	return false
}

// lastFile returns the file with the day's newest records, or nil. d may be nil.
func (d *bucketDay) lastFile() *storedFile {
	if d == nil || len(d.files) == 0 {
		return nil
	}
	return slices.MaxFunc(slices.Collect(maps.Values(d.files)), func(a, b *storedFile) int {
		return cmp.Or(cmp.Compare(a.number, b.number), cmp.Compare(a.settled, b.settled))
	})
}

// skipExpiring lets an unlimited period begin after a day that a lifecycle rule has partly deleted. The
// last objects of a day are uploaded after midnight, so they outlive the others.
func (s *bucketScan) skipExpiring(ctx context.Context, f *bucketFolder) {
	isAsOld := func(held int) bool { return held <= f.days[0] }
	if !s.filter.since.IsZero() || len(f.days) < 2 || slices.ContainsFunc(s.heldDays(f), isAsOld) {
		return
	}
	hasBeginning, err := f.snapshot.HasBeginning(ctx, f.Folder, f.days[0])
	if err == nil && !hasBeginning { // reading the day reports an error
		f.Expiring = f.days[0]
		f.days = f.days[1:]
	}
}

// find returns the file of a link, or nil. d may be nil.
func (d *bucketDay) find(link alertbucket.Link) *storedFile {
	if d == nil {
		return nil
	}
	if link.Token != 0 {
		return d.files[link.Token]
	}
	for _, file := range d.files {
		if file.number == int(link.Number) && !file.isHeld {
			return file
		}
	}
	return nil
}
