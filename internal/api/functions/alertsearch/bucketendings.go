package alertsearch

import (
	"context"
	"fmt"
	"time"

	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/notify/bucketout"
)

// This file finds the alerts that a node's disks may have failed to upload before they stopped.

// checkEndings accounts for the time after the last upload from each of the node's disks.
func (s *bucketScan) checkEndings(ctx context.Context, f *bucketFolder) error {
	started, isAbsent := s.request.Bucket.Absent[f.Node]
	held := s.request.Bucket.Held[f.Node]
	for _, e := range f.snapshot.endings {
		f.links = append(f.links, e.Last)
		var err error
		switch {
		case e.IsLast() && isAbsent:
			err = s.checkAbsent(ctx, f, e, started)
		case e.Stopped == 0 && (held == nil || held.Disk != e.Disk):
			err = s.checkCutOff(ctx, f, e)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkAbsent handles a node that doesn't answer. It may still be raising alerts, unless it has stopped.
func (s *bucketScan) checkAbsent(ctx context.Context, f *bucketFolder, e alertbucket.Ending, started int64) error {
	if e.Stopped != 0 && e.Stopped >= started {
		f.Replaces = true
		return nil
	}
	reach, err := f.snapshot.Reach(ctx, f.Folder, f.days, e.Until)
	f.Replaces = err == nil && reach.Settled > 0
	if s.asked.Last > reach.Settled {
		f.Settled = reach.Settled
		from := minute(time.UnixMilli(reach.Settled))
		f.Tail = fmt.Sprintf("Its %s after its last upload, from %s on, are missing.", f.Kind(), from)
	}
	return err
}

// checkCutOff reports the gap of a disk that is gone without a clean stop, unless the master knows of that loss.
func (s *bucketScan) checkCutOff(ctx context.Context, f *bucketFolder, e alertbucket.Ending) error {
	if len(f.days) == 0 || s.asked.First > s.bucket.latestOf(e, f.days) {
		return nil
	}
	reach, err := f.snapshot.Reach(ctx, f.Folder, f.days, e.Until)
	tail := s.bucket.tailOf(e, reach, f.days)
	isKnown := isLost(s.request.Bucket.Known, f.Node, time.UnixMilli(reach.Settled), time.UnixMilli(e.Until))
	isHeld := s.holders.partOf(reach.Batch).end >= reach.End // a node still has the last uploaded file
	if reach.Newest > 0 && tail.overlaps(s.asked) && !isKnown && !isHeld {
		f.problems.report("Its uploads end at %s without a clean stop, so its %s %s may be missing.%s",
			minute(time.UnixMilli(reach.Settled)), f.Kind(), tail.loss().Period(), howToAccept(f.Node))
	}
	return err
}

// tailOf returns the period that a disk without a clean stop may have failed to upload, as after the crash of
// a previous cluster's node. The store may have been unreachable long before the crash, so the period lasts
// until a successor has begun: until that node started with a new home, or else until this node first had a
// bucket. If this node had one before the last upload, nothing dates the crash, and the period ends with the
// next day.
func (b *openBucket) tailOf(e alertbucket.Ending, reach alertbucket.Reach, days []int) period {
	tail := period{reach.Settled + 1, e.Until}
	if !e.IsLast() {
		return tail
	}
	tail.Last = bucketout.FirstUse(b.settings.Dir).UnixMilli()
	if tail.Last <= reach.Newest {
		end := min(time.Now().UnixMilli(), endOfDays(days))
		tail.Last = max(end, reach.Newest+1)
	}
	return tail
}

// CutOffs returns the periods that a node's disks may have failed to upload because they had no clean
// stop. It omits known losses. The last disk of a member is still in use.
func (b *Bucket) CutOffs(ctx context.Context, node string, isMember bool, known []Loss) (tails []Loss, _ error) {
	open := b.open()
	if open == nil {
		return nil, nil
	}
	f := alertbucket.Folder{Node: node}
	days, err := open.Days(ctx, f)
	if err != nil {
		return nil, err
	}
	lives, err := open.Lives(ctx, f)
	if err != nil {
		return nil, err
	}
	for _, e := range lives.Endings() {
		if e.Stopped != 0 || e.IsLast() && isMember {
			continue
		}
		reach, err := open.Reach(ctx, f, days, e.Until)
		if err != nil {
			return nil, err
		}
		if reach.Newest > 0 && !isLost(known, node, time.UnixMilli(reach.Settled), time.UnixMilli(e.Until)) {
			tails = append(tails, open.tailOf(e, reach, days).loss())
		}
	}
	return tails, nil
}

// checkLoss adds the part of a loss that the bucket lacks too to f.Unsaved.
func (s *bucketScan) checkLoss(ctx context.Context, f *bucketFolder, l Loss) {
	if l.Cause != Unanalysed {
		lost := alertbucket.Lost{
			Folder: f.Folder,
			From:   l.From.UnixMilli(),
			Until:  l.Until.UnixMilli(),
			Last:   alertindex.Landmark{Time: l.Newest.UnixMilli()},
		}
		saved, err := f.snapshot.Saved(ctx, lost)
		s.check(f, err)
		if saved >= lost.Until {
			return
		} else if saved > 0 && saved >= lost.From {
			l.From = time.UnixMilli(saved + 1).UTC()
		}
	}
	f.Unsaved = append(f.Unsaved, l)
}
