package alertsearch

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/platform/sorted"
)

// This file chooses the folders of a bucketScan. It reads the members' folders, and a former node's folder
// only if that matters to the scan's period.

// findFolders sets s.folders and s.oldest.
func (s *bucketScan) findFolders(ctx context.Context) error {
	if s.bucket == nil {
		return errors.New("it was removed from the settings")
	}
	if err := s.bucket.awaitSurvey(ctx); err != nil {
		return err
	}
	nodes := s.chooseNodes()
	for _, node := range sorted.Keys(nodes) {
		held, hasAnswered := s.request.Bucket.Held[node]
		isUsable := held != nil || !hasAnswered // a node that has answered must say which files it has searched
		if isUsable && mayMatchOn(s.filter.query, node) {
			folder := alertbucket.Folder{Node: node, Archives: s.request.Archives}
			s.folders = append(s.folders, &bucketFolder{Folder: folder, read: map[int]*bucketDay{}, supplied: map[int64]period{}})
		}
	}

	losses := s.request.Bucket.lossStamps()
	inParallel(s.folders, alertbucket.Requests, func(f *bucketFolder) {
		s.openFolder(ctx, f, nodes[f.Node], losses[f.Node])
		s.skipExpiring(ctx, f)
	})
	for _, f := range s.folders {
		if len(f.days) > 0 && !slices.Contains(s.heldDays(f), f.days[0]) {
			s.beginsOn(f.days[0])
		}
	}
	return nil
}

// beginsOn lowers s.oldest to a day.
func (s *bucketScan) beginsOn(date int) {
	if isBefore(midnightOf(date), s.oldest) {
		s.oldest = midnightOf(date).UTC()
	}
}

// chooseNodes returns the nodes whose folders the scan needs, each with its outline or nil. The other nodes
// only count for s.oldest.
func (s *bucketScan) chooseNodes() map[string]*nodeOutline {
	chosen := map[string]*nodeOutline{}
	for node := range s.request.Bucket.Held {
		chosen[node] = nil
	}
	for node := range s.request.Bucket.Absent {
		chosen[node] = nil
	}
	for _, l := range s.request.Lost {
		chosen[l.Node] = nil
	}

	all := s.bucket.outlines.list()
	wanted := s.asked
	if s.request.Rows == 0 && !s.request.readsAll() { // the request asks only for the time of the oldest alert
		wanted.Last = min(wanted.Last, endOfFirstDay(all, s.request.Archives))
	}
	oldestDay := 0
	for _, n := range all {
		_, isChosen := chosen[n.Node]
		o := n.folder(s.request.Archives)
		isInPeriod := o != nil && o.Period.overlaps(wanted)
		beginsEarlier := o != nil && o.FirstDay != 0 && (oldestDay == 0 || o.FirstDay < oldestDay)
		switch {
		case isChosen || n.isUnbounded() || isInPeriod:
			chosen[n.Node] = n
		case beginsEarlier && mayMatchOn(s.filter.query, n.Node):
			oldestDay = o.FirstDay
			s.beginsOn(oldestDay)
		}
	}
	return chosen
}

// endOfFirstDay returns a time after the oldest day of all folders of a kind.
func endOfFirstDay(all []*nodeOutline, archives bool) int64 {
	first := 9999_12_31
	for _, n := range all {
		if o := n.folder(archives); o != nil && o.FirstDay != 0 {
			first = min(first, o.FirstDay)
		}
	}
	return endOfDays([]int{first})
}

// lossStamps returns a fingerprint of each node's losses. It changes when the master finds that a former node
// has uploaded more.
func (q *bucketRequest) lossStamps() map[string]string {
	stamps := map[string]string{}
	for _, l := range slices.Concat(q.Known, q.Unsaved) {
		stamps[l.Node] += fmt.Sprintln(l.From.UnixMilli(), l.Until.UnixMilli())
	}
	return stamps
}

// openFolder sets the snapshot and the days of a folder. n may be nil, and losses comes from lossStamps.
func (s *bucketScan) openFolder(ctx context.Context, f *bucketFolder, n *nodeOutline, losses string) {
	held := s.request.Bucket.Held[f.Node]
	started, isAbsent := s.request.Bucket.Absent[f.Node]
	var o *outline
	if n != nil && !n.isUnbounded() {
		o = n.folder(f.Archives)
	}

	var e evidence
	switch {
	case held != nil && held.Others == 0:
		e = evidence{answeredWithoutDigest, fmt.Sprint(held.Stamp())}
	case held != nil:
		e = evidence{answered, fmt.Sprint(held.Stamp())}
	case isAbsent:
		e = evidence{absent, fmt.Sprint(started)}
	case o == nil:
		e = evidence{presence: former}
	case o.Endings != nil && losses == "":
		f.snapshot = &snapshot{Bucket: s.bucket.Bucket, endings: o.Endings}
		return
	default:
		e = evidence{former, fmt.Sprint(n.Noted, o.Sum)}
	}
	e.stamp += "\n" + losses

	var err error
	f.snapshot, err = s.snapshotOf(ctx, f.Folder, e)
	f.days = f.snapshot.days
	s.check(f, err)
}
