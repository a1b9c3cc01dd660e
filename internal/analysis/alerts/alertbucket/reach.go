package alertbucket

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/dayfile"
)

// This file finds out how far the uploads of a node have got. All times are in milliseconds.

// maxEdgeDays bounds the days that are tried to find a folder's first or last record.
const maxEdgeDays = 4

// Reach is the end of a node's uploads. It is zero if there are none.
type Reach struct {
	Settled int64 // the records that weren't uploaded are newer
	Newest  int64
	Batch   Batch // batch of the newest record
	End     int64 // end of its block
}

func (r *Reach) add(x *Index, until int64) {
	for i := range x.Blocks {
		b := &x.Blocks[i]
		if b.Oldest > b.Newest || b.Newest > until {
			continue
		}
		r.Settled = max(r.Settled, b.Settled)
		if b.Newest >= r.Newest {
			r.Newest = b.Newest
			r.Batch = x.Batch
			r.End = b.End()
		}
	}
}

// Reach returns the end of the uploads whose records are no newer than until. days is the result of Days.
func (b *Bucket) Reach(ctx context.Context, f Folder, days []int, until int64) (r Reach, _ error) {
	laterDay := time.UnixMilli(min(until, maxTime)).AddDate(0, 0, 2) // in any time zone
	end, _ := slices.BinarySearch(days, dayfile.DayOf(laterDay))
	for _, day := range slices.Backward(days[max(end-maxEdgeDays, 0):end]) {
		objects, err := b.Objects(ctx, f, day)
		if err != nil {
			return r, err
		}
		type run struct{ key, id uint64 }
		lasts := map[run]Object{}
		for _, o := range objects {
			lasts[run{o.Key, uint64(o.Run)}] = o
		}
		indexes, err := b.Open(ctx, slices.Collect(maps.Values(lasts)))
		for _, x := range indexes {
			r.add(x, until)
		}
		if err != nil || r.Newest != 0 {
			return r, err
		}
	}
	return r, nil
}

// Beginning is the start of a folder's uploads. The zero value means that the start is unknown.
type Beginning struct {
	Oldest  int64 // the time of the first record
	IsFirst bool  // the node had no earlier file
}

// Beginning returns the start of a folder's uploads. firstDay is the oldest day that Days returns.
func (b *Bucket) Beginning(ctx context.Context, f Folder, firstDay int) (Beginning, error) {
	objects, err := b.Objects(ctx, f, firstDay)
	if err != nil {
		return Beginning{}, err
	}
	firstOfEachFile := slices.CompactFunc(objects, func(a, b Object) bool { return a.Key == b.Key })
	indexes, err := b.Open(ctx, firstOfEachFile)
	if err != nil || len(indexes) == 0 {
		return Beginning{}, err
	}
	oldest := slices.MinFunc(indexes, func(a, b *Index) int { return cmp.Compare(a.Oldest, b.Oldest) })
	first := slices.MinFunc(indexes, func(a, b *Index) int { return a.File.Compare(b.File) })
	return Beginning{Oldest: oldest.Oldest, IsFirst: first.Previous.Day == 0}, nil
}

// HasBeginning reports whether the bucket has the first piece of the first file that is left of a day.
func (b *Bucket) HasBeginning(ctx context.Context, f Folder, day int) (bool, error) {
	objects, err := b.Objects(ctx, f, day)
	if err != nil || len(objects) == 0 {
		return false, err
	}
	file := slices.MinFunc(objects, func(a, b Object) int { return a.File.Compare(b.File) }).File
	var firsts []Batch
	for _, o := range objects {
		if o.File == file && o.From == 0 {
			firsts = append(firsts, o.Batch)
		}
	}
	pieces, err := b.pieces(ctx, firsts) // a summary can outlive its pieces
	return slices.ContainsFunc(pieces, func(o Object) bool { return o.From == 0 }), err
}

// Lost describes records that a node no longer has.
type Lost struct {
	Folder
	From, Until int64
	Started     int64 // the node's last known start

	// The file, if the master has seen it.
	Day  int
	Key  uint64
	Last alertindex.Landmark
}

// lastSeen returns the latest time at which the node is known to have run.
func (l Lost) lastSeen() int64 { return cmp.Or(max(l.Started, l.Last.Time), l.From) }

// Saved returns the time up to which the bucket has the lost records. It is l.Until if the bucket has all.
// Only the node's own folder counts.
func (b *Bucket) Saved(ctx context.Context, l Lost) (until int64, _ error) {
	if l.Key != 0 {
		r, isWhole, err := b.savedOfFile(ctx, l)
		switch {
		case err != nil || !isWhole:
			return min(r.Settled, l.Last.Time-1), err
		case l.Until <= l.Last.Time:
			return l.Until, nil
		}
		until = r.Settled
	}

	lives, err := b.Lives(ctx, l.Folder)
	if err != nil {
		return 0, err
	}
	lives = slices.DeleteFunc(lives, func(life Life) bool { return life.Started > l.Until })
	for _, e := range lives.Endings() {
		switch {
		case e.Until < max(l.From, l.Started), e.Stopped != 0 && !e.IsLast():
			continue
		case e.Stopped != 0 && e.Stopped >= l.lastSeen():
			return l.Until, nil
		}
		days, err := b.Days(ctx, l.Folder)
		if err != nil {
			return 0, err
		}
		r, err := b.Reach(ctx, l.Folder, days, min(e.Until, l.Until))
		return max(until, r.Settled), err
	}
	return until, nil
}

// savedOfFile reports whether the bucket has a file up to its last known record, and how far it has it.
func (b *Bucket) savedOfFile(ctx context.Context, l Lost) (r Reach, isWhole bool, _ error) {
	objects, err := b.Objects(ctx, l.Folder, l.Day)
	if err != nil {
		return r, false, err
	}

	recordEnd := cmp.Or(l.Last.End, maxOffset)
	var end int64
	var lasts []Object // the objects that hold the last record, and each run's object before them
	for _, o := range objects {
		if o.Key != l.Key || o.From > end || o.From >= recordEnd {
			continue
		}
		end = max(end, o.To)
		if o.To < recordEnd {
			lasts = slices.DeleteFunc(lasts, func(earlier Object) bool { return earlier.Run == o.Run })
		}
		lasts = append(lasts, o)
	}

	indexes, err := b.Open(ctx, lasts)
	if err != nil {
		return r, false, err
	}
	for _, x := range indexes {
		r.add(x, l.Until)
		block := x.BlockAt(l.Last.End - 1)
		if block == nil || isWhole {
			continue
		}
		text, err := block.Text(ctx)
		if err != nil {
			return r, false, err
		}
		isWhole = l.Last.Ends(text[:l.Last.End-block.Start])
	}
	return r, isWhole, nil
}
