package alertsearch

import (
	"cmp"
	"maps"
	"math"
	"path"
	"slices"
	"sync"
	"time"

	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/analysis/notify/bucketout"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/statefile"
	"testudo/internal/platform/wakeup"
)

const (
	// maxUnwatched is for how long the master at least remembers a node that has left. After a longer time
	// without NoteNodes, any name may have come back and left again.
	maxUnwatched = time.Hour
	// saveTime is the longest time between two saves, so that a crash costs little of maxUnwatched.
	saveTime = 15 * time.Minute

	// maxRechecks bounds the former nodes whose outlines a survey reads again.
	maxRechecks = 24
)

// IsMember is the value of a present member in NoteNodes.
const IsMember = math.MaxInt64

// outlines holds an outline for each name in the bucket. It is safe for concurrent use.
type outlines struct {
	mu       sync.Mutex
	byNode   map[string]*nodeOutline // nil until the file is loaded
	sorted   []*nodeOutline          // see list; nil after a change
	noted    map[string]int64        // the last argument of NoteNodes
	watched  int64                   // its time, in milliseconds
	surveyed time.Time               // zero if searches must wait for a survey

	isChanged bool  // since the last save
	saved     int64 // the value of watched at that save
}

// NoteNodes tells the bucket which nodes may have uploaded. nodes has IsMember for each member, and the end
// of the last loss for each former node that the master remembers. The caller must not change it afterwards,
// and must repeat the call every few seconds.
func (b *Bucket) NoteNodes(nodes map[string]int64) {
	if open := b.open(); open != nil && open.outlines.note(nodes, open.now()) {
		wakeup.Notify(b.noted)
	}
}

// note reports whether the outlines have to be read or saved.
func (all *outlines) note(nodes map[string]int64, now time.Time) (hasWork bool) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.byNode == nil { // this node doesn't read the bucket, or not yet
		return false
	}
	hasWork = all.endUnwatched(now)
	all.watched = now.UnixMilli()
	isSaveDue := now.Sub(time.UnixMilli(all.saved)).Abs() >= saveTime
	if isSaveDue && !all.isChanged {
		all.isChanged = true
		hasWork = true
	}
	if all.noted != nil && maps.Equal(nodes, all.noted) {
		return hasWork
	}

	all.noted = nodes
	for node, old := range all.byNode {
		if _, isNoted := nodes[node]; !isNoted && old.Noted != 0 {
			all.setNoted(node, 0)
		}
	}
	for node, value := range nodes {
		all.setNoted(node, value)
	}
	return true
}

// setNoted makes the outline of a node stale if the node has left, or if the master has dropped its
// losses. Those have made searches read its folder so far, whatever the outline said. It needs all.mu.
func (all *outlines) setNoted(node string, value int64) {
	old := all.byNode[node]
	isFull := old == nil && len(all.byNode) >= 2*alertbucket.MaxNodes
	if isFull || old != nil && old.Noted == value {
		return
	}
	next := *cmp.Or(old, &nodeOutline{Node: node})
	next.Noted = value
	next.IsStale = next.IsStale || value != IsMember
	all.set(&next)
}

// endUnwatched makes all outlines stale if this node has been without news of the members for too long.
// It needs all.mu.
func (all *outlines) endUnwatched(now time.Time) (isStale bool) {
	if now.Sub(time.UnixMilli(all.watched)).Abs() <= maxUnwatched {
		return false
	}
	all.watched = now.UnixMilli()
	all.surveyed = time.Time{}
	for _, n := range all.byNode {
		all.set(n.asStale())
	}
	return true
}

// set needs all.mu.
func (all *outlines) set(n *nodeOutline) {
	all.byNode[n.Node] = n
	all.sorted = nil
	all.isChanged = true
}

// replace does nothing if the node has joined or left since old was taken.
func (all *outlines) replace(old, next *nodeOutline) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.byNode[old.Node] == old {
		all.set(next)
	}
}

// list returns the outlines, those with the oldest alerts first. The caller must not change the slice.
func (all *outlines) list() []*nodeOutline {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.sorted == nil {
		firstDay := func(n *nodeOutline) int { return cmp.Or(n.folder(false), &outline{}).FirstDay }
		all.sorted = slices.SortedFunc(maps.Values(all.byNode), func(a, b *nodeOutline) int {
			return cmp.Or(cmp.Compare(firstDay(a), firstDay(b)), cmp.Compare(a.Node, b.Node))
		})
	}
	return all.sorted
}

// beginSurvey returns the outlines, for setNames.
func (all *outlines) beginSurvey(now time.Time) []*nodeOutline {
	all.mu.Lock()
	all.endUnwatched(now)
	all.mu.Unlock()
	return all.list()
}

// setNames adds a stale outline for each new name in the bucket. It drops the outlines of the names that
// are gone, if they are still as before the listing.
func (all *outlines) setNames(names []string, before []*nodeOutline) {
	all.mu.Lock()
	defer all.mu.Unlock()
	isListed := make(map[string]bool, len(names))
	for _, node := range names {
		isListed[node] = true
		if all.byNode[node] == nil {
			all.set(&nodeOutline{Node: node, IsStale: true})
		}
	}
	for _, n := range before {
		_, isNoted := all.noted[n.Node]
		if !isListed[n.Node] && !isNoted && all.byNode[n.Node] == n {
			delete(all.byNode, n.Node)
			all.sorted = nil
			all.isChanged = true
		}
	}
}

func (all *outlines) stale() []*nodeOutline {
	return slices.DeleteFunc(slices.Clone(all.list()), func(n *nodeOutline) bool { return !n.IsStale })
}

// due returns the stale outlines, those of the members, and the most overdue of the others.
func (all *outlines) due(now time.Time) []*nodeOutline {
	var open, overdue []*nodeOutline
	for _, n := range all.list() {
		if n.isOpen() {
			open = append(open, n)
		} else if n.overdue(now) >= 1 {
			overdue = append(overdue, n)
		}
	}
	slices.SortFunc(overdue, func(a, b *nodeOutline) int { return cmp.Compare(b.overdue(now), a.overdue(now)) })
	return append(open, overdue[:min(len(overdue), maxRechecks)]...)
}

func (all *outlines) setSurveyed(at time.Time) {
	all.mu.Lock()
	defer all.mu.Unlock()
	all.surveyed = at
}

// isSurveyed is also false if Watch hasn't renewed the survey, as on a plain worker.
func (all *outlines) isSurveyed(now time.Time) bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	return !all.surveyed.IsZero() && now.Sub(all.surveyed) < 2*surveyTime
}

// savedOutlines is the content of outlinesFile. It only saves requests, so it may be lost or replaced.
type savedOutlines struct {
	Version int            `json:"version"`
	Target  string         `json:"target"` // see bucketout.Catalogue.Target
	Disk    uint64         `json:"disk"`   // a restored copy may have missed any node
	Watched int64          `json:"watched"`
	Nodes   []*nodeOutline `json:"nodes"`
}

var outlinesFile = statefile.File[savedOutlines]{Name: layout.BucketStates + "/outlines.json", Mode: 0o640, Version: 1}

func (b *openBucket) target() string { return bucketout.CatalogueOf(b.settings, false).Target() }

// loadOutlines reads the file, once.
func (b *openBucket) loadOutlines() {
	b.loading.Do(func() {
		file, err := statefile.LoadFrom(b.settings.Dir, outlinesFile)
		isUsable := err == nil && file.Target == b.target() && file.Disk == bucketout.DiskOf(b.settings.Dir)
		if !isUsable || slices.Contains(file.Nodes, nil) {
			file = savedOutlines{Watched: b.now().UnixMilli()}
		}

		all := &b.outlines
		all.mu.Lock()
		defer all.mu.Unlock()
		all.byNode = map[string]*nodeOutline{}
		all.watched = file.Watched
		for _, n := range file.Nodes {
			all.set(n)
		}
	})
}

// saveOutlines writes the file if the outlines have changed.
func (b *openBucket) saveOutlines(home confine.Dir) error {
	all := &b.outlines
	all.mu.Lock()
	isChanged := all.isChanged
	watched := all.watched
	all.isChanged = false
	if isChanged {
		all.saved = watched
	}
	all.mu.Unlock()
	if !isChanged {
		return nil
	}

	if err := atomicfile.MakeDirs(home, path.Dir(outlinesFile.Name), 0o750); err != nil {
		return err
	}
	return statefile.Save(home, outlinesFile, savedOutlines{
		Version: outlinesFile.Version,
		Target:  b.target(),
		Disk:    bucketout.DiskOf(b.settings.Dir),
		Watched: watched,
		Nodes:   all.list(),
	})
}
