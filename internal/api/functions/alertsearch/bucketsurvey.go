package alertsearch

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"math"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/analysis/notify/bucketout"
	"testudo/internal/platform/objectstore"
)

// The bucket is ordered by node, so only a pass over all names shows which nodes matter to a period. This
// file makes that pass, and bucketoutlines.go keeps its result (docs/internals/bucket.md#outlines).

// outline describes one folder of the bucket. Its times are in milliseconds.
type outline struct {
	folderOutline
	Period   period `json:"period"`              // the folder has neither records nor gaps outside it
	FirstDay int    `json:"first_day,omitempty"` // 0 if it has only marks
	IsFirst  bool   `json:"is_first,omitempty"`  // see alertbucket.Beginning
	Sum      uint32 `json:"sum"`                 // of its days and endings
	IsFinal  bool   `json:"is_final,omitempty"`  // the outline can't change unless Sum does

	// Endings is set if the folder has only marks, and its node has stopped. A search then needs no request.
	Endings []alertbucket.Ending `json:"endings,omitempty"`
}

// exclusively runs one survey at a time.
func (b *openBucket) exclusively(ctx context.Context, survey func(context.Context) error) error {
	select {
	case b.surveying <- struct{}{}:
		defer func() { <-b.surveying }()
		return survey(ctx)
	case <-ctx.Done():
		return ctx.Err()
	}
}

// awaitSurvey returns once each name in the bucket has an outline.
func (b *openBucket) awaitSurvey(ctx context.Context) error {
	if b.outlines.isSurveyed(b.now()) {
		return nil
	}
	if err := withinContactTime(ctx, b.CheckListing); err != nil {
		return err
	}
	return b.exclusively(ctx, func(ctx context.Context) error {
		if b.outlines.isSurveyed(b.now()) {
			return nil
		}
		return b.survey(ctx)
	})
}

// survey lists the names in the bucket, and reads the outlines that are missing, stale or due.
func (b *openBucket) survey(ctx context.Context) error {
	b.loadOutlines()
	before := b.outlines.beginSurvey(b.now())
	nodes, err := b.Nodes(ctx)
	if err != nil {
		return err
	}
	b.outlines.setNames(nodes, before)
	if err := b.outlineNodes(ctx, b.outlines.due(b.now())); err != nil {
		return err
	}
	b.outlines.setSurveyed(b.now())
	return nil
}

// outlineStale reads the outlines of the nodes that have just left.
func (b *openBucket) outlineStale(ctx context.Context) error {
	return b.exclusively(ctx, func(ctx context.Context) error { return b.outlineNodes(ctx, b.outlines.stale()) })
}

// outlineNodes reads some outlines again. It fails only if the bucket is down or ctx ends. The outline of an
// unreadable folder becomes stale, so that searches report the folder.
func (b *openBucket) outlineNodes(ctx context.Context, nodes []*nodeOutline) error {
	reading, ctx := errgroup.WithContext(ctx)
	reading.SetLimit(alertbucket.Requests / 2)
	for _, old := range nodes {
		if ctx.Err() != nil {
			break
		}
		reading.Go(func() error {
			folders, err := b.outlineNode(ctx, old)
			switch {
			case alertbucket.IsOutage(err) || ctx.Err() != nil:
				return cmp.Or(err, ctx.Err())
			case err != nil:
				b.outlines.replace(old, old.asStale())
			default:
				b.outlines.replace(old, old.withFolders(folders, b.now()))
			}
			return nil
		})
	}
	interruption := context.Cause(ctx)
	return cmp.Or(reading.Wait(), interruption)
}

func (b *openBucket) outlineNode(ctx context.Context, old *nodeOutline) (folders []outline, _ error) {
	for _, archives := range []bool{false, true} {
		f := alertbucket.Folder{Node: old.Node, Archives: archives}
		lives, err := b.Lives(ctx, f) // the marks first: after a stop mark, the days are complete
		if err != nil {
			return nil, err
		}
		days, err := b.Days(ctx, f)
		if err != nil {
			return nil, err
		}
		if len(lives) == 0 && len(days) == 0 {
			continue
		}
		o, err := b.outlineFolder(ctx, f, days, lives.Endings(), old.folder(archives))
		if err != nil {
			return nil, err
		}
		folders = append(folders, o)
	}
	return folders, nil
}

// outlineFolder returns the outline of one folder. It fails only if the bucket is down. old may be nil.
func (b *openBucket) outlineFolder(ctx context.Context, f alertbucket.Folder, days []int, endings []alertbucket.Ending, old *outline) (outline, error) {
	o := outline{
		folderOutline: folderOutline{Node: f.Node, Archives: f.Archives},
		Sum:           crc32.ChecksumIEEE(fmt.Append(nil, days, endings)),
		IsFinal:       hasStopped(endings),
	}
	switch {
	case old != nil && old.IsFinal && old.Sum == o.Sum:
		return *old, nil
	case len(days) > 0:
		beginning, err := b.Beginning(ctx, f, days[0]) // zero if that day is archived
		if alertbucket.IsOutage(err) {
			return o, err
		}
		if err != nil && objectstore.CauseOf(err) != objectstore.Archived {
			o.IsFinal = false
		}
		o.FirstDay = days[0]
		o.Oldest = beginning.Oldest
		o.IsFirst = beginning.IsFirst
		o.Newest = b.newestByDisk(days, endings)
	case hasStopped(endings):
		o.Endings = endings
	}
	o.Period = b.periodOf(&o, days, endings)
	return o, nil
}

// hasStopped reports whether a node's last life has ended with everything uploaded.
func hasStopped(endings []alertbucket.Ending) bool {
	return len(endings) > 0 && endings[len(endings)-1].Stopped != 0
}

func (b *openBucket) newestByDisk(days []int, endings []alertbucket.Ending) map[uint64]int64 {
	if len(endings) == 0 {
		return map[uint64]int64{unknownDisk: endOfDays(days)}
	}
	newest := map[uint64]int64{}
	for _, e := range endings[max(len(endings)-2, 0):] {
		newest[e.Disk] = cmp.Or(e.Stopped, b.latestOf(e, days))
	}
	last := endings[len(endings)-1]
	isPostdated := midnightOf(days[len(days)-1]).Add(-day).UnixMilli() > newest[last.Disk]
	if isPostdated { // its clock was ahead before the stop
		newest[last.Disk] = endOfDays(days)
	}
	return newest
}

// periodOf returns outline.Period. It has no start if the bucket may lack the node's first files.
func (b *openBucket) periodOf(o *outline, days []int, endings []alertbucket.Ending) period {
	p := period{math.MaxInt64, math.MinInt64}
	if len(days) > 0 {
		earliest := midnightOf(days[0]).AddDate(0, 0, -lateDays).UnixMilli()
		p = period{min(o.Oldest, earliest), endOfDays(days)}
	}
	lacksStart := len(days) > 0 && !o.IsFirst
	for _, e := range endings {
		p = p.join(period{e.Started, e.Started})
		if e.Stopped == 0 { // it may still be running
			p.Last = max(p.Last, e.Started+2*day.Milliseconds())
		}
		if e.Stopped == 0 && len(days) > 0 {
			p.Last = max(p.Last, b.latestOf(e, days))
		}
		if lastDay := int(e.Last.Day); lastDay != 0 {
			p.Last = max(p.Last, endOfDays([]int{lastDay}))
			lacksStart = lacksStart || len(days) == 0 || lastDay < days[0]
		}
	}
	if lacksStart {
		p.First = math.MinInt64
	}
	return p
}

// endOfDays returns a time after the last of some days, in any time zone.
func endOfDays(days []int) int64 { return midnightOf(days[len(days)-1]).Add(2 * day).UnixMilli() }

// latestOf returns the time up to which a disk without a clean stop can matter to a search.
func (b *openBucket) latestOf(e alertbucket.Ending, days []int) int64 {
	if e.IsLast() {
		return max(endOfDays(days), bucketout.FirstUse(b.settings.Dir).UnixMilli())
	}
	return e.Until
}

// nodeOutline describes the folders of one name. It is replaced instead of changed.
type nodeOutline struct {
	Node    string    `json:"node"`
	Folders []outline `json:"folders,omitempty"`  // those that have objects
	IsStale bool      `json:"is_stale,omitempty"` // Folders may lack any period

	Noted   int64 `json:"noted,omitempty"`   // the node's last value in NoteNodes
	Read    int64 `json:"read,omitempty"`    // when Folders was read, in milliseconds
	Changed int64 `json:"changed,omitempty"` // about when the node last added an object
}

// folder returns nil if the folder has no objects.
func (n *nodeOutline) folder(archives bool) *outline {
	for i := range n.Folders {
		if n.Folders[i].Archives == archives {
			return &n.Folders[i]
		}
	}
	return nil
}

// isUnbounded reports whether the node may have objects of any period.
func (n *nodeOutline) isUnbounded() bool { return n.IsStale || n.Noted == IsMember }

func (n *nodeOutline) asStale() *nodeOutline {
	next := *n
	next.IsStale = true
	return &next
}

// withFolders returns a copy of n with freshly read folders.
func (n *nodeOutline) withFolders(folders []outline, now time.Time) *nodeOutline {
	next := &nodeOutline{Node: n.Node, Folders: folders, Noted: n.Noted, Read: now.UnixMilli(), Changed: now.UnixMilli()}
	hasSameSum := func(a, b outline) bool { return a.Sum == b.Sum }
	switch {
	case n.Read == 0 && len(folders) > 0: // so that old names aren't all due at once
		next.Changed = min(next.Read, folders[0].Period.Last)
	case n.Read != 0 && slices.EqualFunc(n.Folders, folders, hasSameSum):
		next.Changed = n.Changed
	}
	return next
}

// overdue returns 1 or more once a former node's outline should be read again. An outline stays valid
// for as long as the node had been quiet, but at least for surveyTime and at most for a week.
func (n *nodeOutline) overdue(now time.Time) float64 {
	quiet := time.UnixMilli(n.Read).Sub(time.UnixMilli(n.Changed))
	age := now.Sub(time.UnixMilli(n.Read)).Abs() // the clock may have been ahead
	return float64(age) / float64(min(max(quiet, surveyTime), week))
}
