package alertsearch

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"testudo/internal/analysis/alerts/alertbucket"
)

// job is a search on this node.
type job struct {
	store  *Store
	user   string
	tally  *tally
	scan   *scan
	bucket *bucketScan  // has scan, if the job searches the bucket; otherwise nil
	size   func() int64 // of the scan; computed when somebody needs the progress
	cancel context.CancelFunc
	done   chan struct{} // closed when the search has ended

	held     func() *alertbucket.Held // nil with bucket
	misdated []misdating
	deleted  problems // see reply.Deleted

	// These may be read once done is closed.
	captions map[groupKey]Caption
	folded   nodeGroups // with Query.Fold

	mu      sync.Mutex
	started time.Time // moved ahead by each pause
	paused  time.Time // zero while the job works
	took    time.Duration
	waiters int
	lease   time.Time     // without waiters, the job pauses at this time
	resumed chan struct{} // closed to end a pause
	past    *history
	oldest  time.Time
	pruned  bool
	rows    map[Position]*Row // the described rows
}

// leaseTime is how long a job goes on after a request, in expectation of the next one.
const leaseTime = 2 * time.Second

func (s *Store) newJob(user string, r *request, f *filter) *job {
	j := &job{store: s, user: user, tally: newTally(r), done: make(chan struct{}), started: time.Now(), rows: map[Position]*Row{}}
	if !r.readsAll() || r.Fold != nil && r.Bars == 0 {
		f.level = r.Level
	}
	if r.Trace != nil {
		f.windows = r.Trace.Windows
	}
	visit := func(sc *scanner) error {
		floor, err := j.tally.add(sc)
		if !r.readsAll() && floor > j.scan.floor.Load() {
			j.scan.floor.Store(floor) // if a lower floor wins a race, that only costs time
		}
		return err
	}
	if r.Bucket != nil {
		if r.Bucket.HasPostdated && r.isOpenEnded() {
			f.until = presentOf(0)
		}
		j.bucket = s.newBucketScan(r, f, visit)
		j.scan = j.bucket.scan
	} else {
		lead := leadOver(r.Sent)
		j.misdated, f.until = r.misdatings(s.cfg.Clock.Spells(lead), presentOf(lead))
		j.scan = s.newScan(f, visit)
		j.held = s.heldOf(j.scan.listing, r.Archives, &j.scan.problems)
	}
	// The scan has chosen its files for the whole period, because a new file may hold a late alert.
	if c := j.tally.cursor; c != nil && (f.until.IsZero() || c.Time.Before(f.until)) {
		f.until = c.Time.Add(time.Millisecond)
	}
	j.scan.wait = j.waitWhilePaused
	if s.onJob != nil {
		s.onJob(j)
	}
	return j
}

func (j *job) run(ctx context.Context) {
	defer close(j.done)
	groupStates := j.store.groupStatesFor(ctx, j.tally.request)
	j.mu.Lock()
	j.scan.filter.groupStates = groupStates
	j.mu.Unlock()
	if j.bucket != nil {
		j.bucket.run(ctx)
	} else {
		j.searchFiles(ctx)
	}
	var first reply
	rows := j.tally.fill(&first, &wanted{}, j.past)
	j.describe(ctx, rows, true) // takes too long for a request if a file has no index
	if j.tally.Fold != nil {
		j.folded = j.foldGroups(ctx)
	} else {
		j.captions = j.compareMembers(ctx, first.Groups.List)
	}
	j.mu.Lock()
	j.took = time.Since(j.started)
	j.mu.Unlock()
}

func (j *job) searchFiles(ctx context.Context) {
	r := j.tally.request
	j.checkFiles()
	j.scan.sightings = j.store.sightings.of(j.scan.filter)
	if j.mayUseExcerpts() {
		j.scan.excerpts = j.store.excerpts
	}
	if r.Trace != nil {
		j.scan.run(ctx)
		j.traceOwnAddresses(ctx)
	}
	if r.Rows > 0 || r.readsAll() {
		j.scan.run(ctx)
		j.findOlderDoubts(ctx)
		j.checkMisdated(ctx)
	}
	if r.Groups > 0 && r.Fold == nil {
		past := j.store.history(ctx, r)
		j.mu.Lock()
		j.past = past
		j.mu.Unlock()
	}
}

// mayUseExcerpts reports whether the job needs no row below Medium. Doubts are about all rows, and
// sightings number them as the whole block does.
func (j *job) mayUseExcerpts() bool {
	f := j.scan.filter
	reportsDoubts := f.seeksDoubts() && j.tally.Trace == nil
	return !f.dir.Archives && !reportsDoubts && j.scan.sightings == nil && f.needsLevel(Medium)
}

// measure returns the value that scan.done has in the end.
func (j *job) measure(ctx context.Context) int64 {
	if j.bucket != nil {
		return wholeProgress
	}
	size, _ := j.scan.size(ctx)
	return size
}

func (j *job) waitWhilePaused(ctx context.Context) {
	j.mu.Lock()
	if j.resumed == nil && j.isLeft() {
		j.paused = time.Now()
		j.resumed = make(chan struct{})
	}
	resumed := j.resumed
	j.mu.Unlock()
	if resumed != nil {
		select {
		case <-resumed:
		case <-ctx.Done():
		}
	}
}

// isLeft reports whether the job has no waiters and its lease has expired. The caller holds j.mu.
func (j *job) isLeft() bool { return j.waiters == 0 && !time.Now().Before(j.lease) }

func (j *job) join() {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.waiters++
	if j.resumed != nil {
		close(j.resumed)
		j.started = j.started.Add(time.Since(j.paused))
		j.resumed = nil
	}
}

// leave ends a request. If its caller has given up, the job pauses at once.
func (j *job) leave(ctx context.Context) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.waiters--
	j.lease = time.Now()
	if ctx.Err() == nil {
		j.lease = j.lease.Add(leaseTime)
	}
}

func (j *job) isDone() bool {
	select {
	case <-j.done:
		return true
	default:
		return false
	}
}

// reply returns what the job has found so far.
func (j *job) reply(ctx context.Context, w wanted) *reply {
	r := &reply{Done: j.isDone(), Progress: 1}
	j.mu.Lock()
	past := j.past
	r.Took = j.took
	r.Oldest = j.oldest
	r.Pruned = j.pruned
	if !r.Done {
		r.Took = time.Since(j.started)
	}
	j.mu.Unlock()
	if !r.Done {
		r.Progress = min(float64(j.scan.done.Load())/float64(max(j.size(), 1)), 0.99)
	}
	if visible := j.scan.filter.visibleIDs(); visible != nil {
		w.Groups = slices.DeleteFunc(slices.Clone(w.Groups), func(key groupKey) bool { return !visible(key.Agent) })
	}
	lost := j.describe(ctx, j.tally.fill(r, &w, past), false)
	r.Rows = slices.DeleteFunc(r.Rows, func(row Row) bool { return lost[row.Position] })
	j.addCaptions(r)
	for i := range r.Groups.List {
		r.Groups.List[i].Latest.JSON = ""
	}
	if r.Done && j.tally.Fold != nil {
		r.Groups = j.folded
		r.Groups.List = slices.Clone(j.folded.List) // leaveOutUnread changes it
	}
	if r.Done && j.tally.tracer != nil {
		r.Traces = j.tally.tracer.report()
	}
	j.mu.Lock()
	r.HasStates = j.scan.filter.groupStates != nil
	j.mu.Unlock()
	r.Problems = j.scan.all()
	r.Deleted = j.deleted.all()
	if j.bucket != nil && r.Done {
		r.Bucket = j.bucket.result()
		r.Oldest = j.bucket.oldest
	}
	j.leaveOutUnread(r)
	r.doubtFlags = j.scan.filter.foundDoubts().flags()
	return r
}

// describe completes rows from their lines, and returns the positions that it couldn't read.
// Unless isPatient is set, it leaves out compressed files without an index.
func (j *job) describe(ctx context.Context, rows []*Row, isPatient bool) (lost map[Position]bool) {
	known, unread := map[Position]*Row{}, map[Position]*Row{}
	j.mu.Lock()
	for _, row := range rows {
		if old := j.rows[row.Position]; old != nil {
			known[row.Position] = old
		} else {
			unread[row.Position] = row
		}
	}
	j.mu.Unlock()
	read := j.readRows(ctx, slices.Collect(maps.Values(unread)), isPatient)
	maps.Copy(known, read)
	j.mu.Lock()
	if len(j.rows) > 4*len(rows) { // the newest alerts have changed often
		clear(j.rows)
	}
	maps.Copy(j.rows, known)
	j.mu.Unlock()
	lost = map[Position]bool{}
	for _, row := range rows {
		if described := known[row.Position]; described != nil {
			*row = *described
		} else {
			lost[row.Position] = true
		}
	}
	return lost
}

func (j *job) readRows(ctx context.Context, hits []*Row, isPatient bool) map[Position]*Row {
	if j.bucket != nil {
		return j.readBucketRows(ctx, hits, isPatient)
	}
	return j.store.readRows(ctx, &j.scan.problems, j.scan.filter.visible, hits, j.tally.JSON, isPatient)
}
