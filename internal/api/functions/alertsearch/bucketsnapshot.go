package alertsearch

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"testudo/internal/analysis/alerts/alertbucket"
)

// This file decides for how long searches reuse the cached listings and reads of a folder
// (docs/internals/bucket.md#snapshots).

const (
	// The snapshot of a node that doesn't answer lasts for the time since its last upload, divided by quietFactor.
	quietFactor = 8

	minSnapshotTime    = time.Minute
	memberSnapshotTime = time.Hour
	formerSnapshotTime = day
	doubtTime          = 5 * time.Minute // see expireSoon

	// In the first minute of a node's absence, each search lists its marks, because a stop adds a last mark.
	// Later, searches list them at these intervals. A stopped node has the shorter interval, because the
	// answer for it claims to be complete.
	stoppedProbeTime = 5 * time.Second
	killedProbeTime  = time.Minute

	maxSnapshots = 20_000
)

// presence is the state of a folder's node during a search.
type presence int

const (
	answered              presence = iota
	answeredWithoutDigest          // a node of Testudo 0.4; see alertbucket.Held.Others
	absent
	former
)

// evidence is the cache key of a snapshot. A search knows it without asking the bucket. If it changes, the folder
// may have changed.
type evidence struct {
	presence
	stamp string
}

// snapshot is the cached view of one folder.
type snapshot struct {
	*alertbucket.Bucket
	evidence
	days    []int
	endings []alertbucket.Ending
	since   time.Time // when searches first had this evidence
	taken   time.Time

	expires, probed time.Time // guarded by snapshots.mu
}

// snapshots holds the latest snapshot of each folder. It is safe for concurrent use.
type snapshots struct {
	mu       sync.Mutex
	byFolder map[alertbucket.Folder]*snapshot
}

// find returns a folder's snapshot if it fits the evidence. Otherwise it returns nil, which counts as expired.
// A snapshot that is neither fresh nor expired is usable if the bucket still has the same marks.
func (all *snapshots) find(f alertbucket.Folder, e evidence, now time.Time) (s *snapshot, isFresh, hasExpired bool) {
	all.mu.Lock()
	defer all.mu.Unlock()
	s = all.byFolder[f]
	if s == nil || s.evidence != e {
		return nil, false, true
	}
	hasExpired = !now.Before(s.expires)
	return s, !hasExpired && !s.needsProbe(now), hasExpired
}

// needsProbe reports whether an absent node may have started or stopped. It needs snapshots.mu.
func (s *snapshot) needsProbe(now time.Time) bool {
	if s.presence != absent || len(s.endings) == 0 { // without marks, the answer lacks the node anyway
		return false
	}
	pause := killedProbeTime
	if hasStopped(s.endings) {
		pause = stoppedProbeTime
	}
	return now.Sub(s.since) < time.Minute || now.Sub(s.probed) >= pause
}

// unexpired returns a folder's snapshot, or nil. It may lack new objects.
func (all *snapshots) unexpired(f alertbucket.Folder, now time.Time) *snapshot {
	all.mu.Lock()
	defer all.mu.Unlock()
	if s := all.byFolder[f]; s != nil && now.Before(s.expires) {
		return s
	}
	return nil
}

func (all *snapshots) put(f alertbucket.Folder, s *snapshot) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.byFolder == nil {
		all.byFolder = map[alertbucket.Folder]*snapshot{}
	}
	if all.byFolder[f] == nil && len(all.byFolder) >= maxSnapshots {
		for other := range all.byFolder { // drop any other to make room
			delete(all.byFolder, other)
			break
		}
	}
	all.byFolder[f] = s
}

func (all *snapshots) setProbed(s *snapshot, at time.Time) {
	all.mu.Lock()
	defer all.mu.Unlock()
	s.probed = at
}

// expireSoon limits a snapshot's life to doubtTime, because a lifecycle rule may have deleted its objects. The
// snapshot doesn't expire at once, because a summary can outlive its pieces for ever.
func (all *snapshots) expireSoon(s *snapshot) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if end := s.taken.Add(doubtTime); end.Before(s.expires) {
		s.expires = end
	}
}

func (all *snapshots) dropExpired(now time.Time) {
	all.mu.Lock()
	defer all.mu.Unlock()
	maps.DeleteFunc(all.byFolder, func(_ alertbucket.Folder, s *snapshot) bool { return now.After(s.expires) })
}

func (all *snapshots) dropAll() {
	all.mu.Lock()
	defer all.mu.Unlock()
	all.byFolder = nil
}

// snapshotOf returns a snapshot of a folder that fits the evidence. With an error, the snapshot is
// incomplete, but not nil.
func (s *bucketScan) snapshotOf(ctx context.Context, f alertbucket.Folder, e evidence) (*snapshot, error) {
	b := s.bucket
	now := b.now()
	old, isFresh, hasExpired := b.snapshots.find(f, e, now)
	if isFresh {
		return old, nil
	}

	next := &snapshot{Bucket: b.Snapshot(), evidence: e, since: now, taken: now, probed: now}
	if old != nil {
		next.since = old.since
	}
	err := s.contact(ctx, func(ctx context.Context) error { // the marks first: after a stop mark, the days are complete
		lives, err := next.Lives(ctx, f)
		next.endings = lives.Endings()
		return err
	})
	if err != nil {
		return next, err
	}
	if !hasExpired && slices.Equal(next.endings, old.endings) {
		b.snapshots.setProbed(old, now)
		return old, nil
	}

	if next.days, err = next.Days(ctx, f); err != nil {
		return next, err
	}
	next.expires = now.Add(b.lifetimeOf(ctx, f, next))
	b.snapshots.put(f, next)
	return next, nil
}

// contact calls ask. Until the bucket has answered this scan once, the timeout is contactTime.
func (s *bucketScan) contact(ctx context.Context, ask func(context.Context) error) error {
	if s.hasContact.Load() {
		return ask(ctx)
	}
	err := withinContactTime(ctx, ask)
	if err == nil {
		s.hasContact.Store(true)
	}
	return err
}

// lifetimeOf returns for how long a new snapshot is used, if its evidence stays.
func (b *openBucket) lifetimeOf(ctx context.Context, f alertbucket.Folder, s *snapshot) time.Duration {
	switch {
	case s.presence == answeredWithoutDigest:
		return minSnapshotTime
	case s.presence == answered, s.presence == absent && hasStopped(s.endings):
		return memberSnapshotTime
	}

	shortest := minSnapshotTime
	active := s.since
	if n := len(s.endings); n > 0 {
		last := s.endings[n-1]
		newest := max(last.Started, last.Stopped)
		if last.Stopped == 0 { // it may still be uploading
			reach, _ := s.Reach(ctx, f, s.days, last.Until) // the scan reports a failure
			newest = max(newest, reach.Newest)
			shortest = min(shortest, b.settings.Interval)
		}
		active = time.UnixMilli(newest)
	}
	if active.After(s.taken) { // its clock was ahead
		active = s.since
	}

	longest := formerSnapshotTime
	if s.presence == absent {
		longest = memberSnapshotTime
	}
	return min(max(s.taken.Sub(active)/quietFactor, shortest), longest)
}
