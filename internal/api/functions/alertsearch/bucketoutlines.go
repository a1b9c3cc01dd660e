package alertsearch

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/platform/wakeup"
)

const (
	// maxUnwatched is the least time for which the master remembers a node that has left. After a longer time
	// without NoteNodes, any node may have come back and left again unnoticed.
	maxUnwatched = 36 * time.Hour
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
	watched  int64                   // the time of the last NoteNodes, in milliseconds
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

// note implements NoteNodes. It reports whether Watch must read or save the outlines.
func (all *outlines) note(nodes map[string]int64, now time.Time) (hasWork bool) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.byNode == nil { // this node doesn't read the bucket, or not yet
		return false
	}
	hasWork = all.makeStaleIfUnwatched(now)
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

// setNoted stores a node's value from NoteNodes. The outline becomes stale if the node has left, or if the master
// has dropped its losses: until then, the losses made searches read the folder despite the outline. It needs all.mu.
func (all *outlines) setNoted(node string, value int64) {
	old := all.byNode[node]
	isFull := old == nil && len(all.byNode) >= 2*alertbucket.MaxNodes
	isUnchanged := old != nil && old.Noted == value
	if isFull || isUnchanged {
		return
	}
	next := *cmp.Or(old, &nodeOutline{Node: node})
	next.Noted = value
	next.IsStale = next.IsStale || value != IsMember
	all.set(&next)
}

// makeStaleIfUnwatched makes all outlines stale if the last NoteNodes is more than maxUnwatched ago, or in the future.
// It needs all.mu.
func (all *outlines) makeStaleIfUnwatched(now time.Time) (isStale bool) {
	unwatched := now.Sub(time.UnixMilli(all.watched))
	isSetBack := unwatched < -time.Hour
	if unwatched <= maxUnwatched && !isSetBack {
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

// replace puts next in the place of old, unless the node has joined or left meanwhile.
func (all *outlines) replace(old, next *nodeOutline) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.byNode[old.Node] == old {
		all.set(next)
	}
}

// list returns the outlines, sorted by their first day of alerts. The caller must not change the slice.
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
	all.makeStaleIfUnwatched(now)
	all.mu.Unlock()
	return all.list()
}

// setNames adds a stale outline for each new name in the bucket. It drops the outline of a vanished name,
// unless that outline has changed during the listing. before comes from beginSurvey.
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

// due returns the outlines for a survey to read: all stale ones, the members', and up to maxRechecks overdue ones.
func (all *outlines) due(now time.Time) []*nodeOutline {
	var unbounded, overdue []*nodeOutline
	for _, n := range all.list() {
		if n.isUnbounded() {
			unbounded = append(unbounded, n)
		} else if n.overdue(now) >= 1 {
			overdue = append(overdue, n)
		}
	}
	slices.SortFunc(overdue, func(a, b *nodeOutline) int { return cmp.Compare(b.overdue(now), a.overdue(now)) })
	return append(unbounded, overdue[:min(len(overdue), maxRechecks)]...)
}

func (all *outlines) setSurveyed(at time.Time) {
	all.mu.Lock()
	defer all.mu.Unlock()
	all.surveyed = at
}

// isSurveyed reports whether a recent survey exists. On a plain worker it expires, because Watch doesn't renew it.
func (all *outlines) isSurveyed(now time.Time) bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	return !all.surveyed.IsZero() && now.Sub(all.surveyed) < 2*surveyTime
}
