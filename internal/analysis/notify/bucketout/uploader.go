package bucketout

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/blockgzip"
	"testudo/internal/platform/objectstore"
	"testudo/internal/platform/retry"
	"testudo/internal/platform/wakeup"
)

const (
	// indexTime is how long a span with whole blocks waits for the node's index, which saves parsing them.
	indexTime = 2500 * time.Millisecond
	// A flood is planned floodFactor times as often, so that uploading it fits into the minute.
	floodText   = 32 << 20
	floodFactor = 4
	// While the analysis is busy, a backlog rests restFactor times as long as it works.
	restFactor = 3

	rereadTime   = time.Minute    // after a file couldn't be read
	markTime     = 24 * time.Hour // a lifecycle rule may have deleted the mark
	stopAttempts = 3
)

// Uploader uploads the alerts or the archives of a node. It implements forward.Mirror, which says
// which methods may run at once.
type Uploader struct {
	Catalogue
	o      Options
	store  objectstore.Store
	report forward.Reporter
	life   alertbucket.Life

	files      map[dayfile.ID]*file
	drafts     map[alertbucket.Batch]*alertbucket.Draft
	indexes    alertindex.Cache
	unreadable error // found by the last survey

	announced  time.Time // when the bucket last got the mark of this life
	isWorking  bool      // the last turn has succeeded
	isFlushing bool
	plannedAt  time.Time
	nextPlan   time.Time
	wake       chan struct{}

	mu       sync.Mutex
	waiting  forward.Waiting
	wanted   time.Time // see Hurry
	complete time.Time // the bucket has all that was written before
}

// New returns an Uploader. It opens nothing.
func New(o Options, archives bool) *Uploader {
	if o.Backlog == nil {
		o.Backlog = func() time.Duration { return 0 }
	}
	catalogue := CatalogueOf(o.Settings, archives)
	if o.Home != nil { // this process uploads, so its own environment counts
		catalogue = catalogueAt(o.Settings, archives, endpointOfEnvironment())
	}
	return &Uploader{
		Catalogue: catalogue,
		o:         o,
		wake:      make(chan struct{}, 1),
		files:     map[dayfile.ID]*file{},
		drafts:    map[alertbucket.Batch]*alertbucket.Draft{},
	}
}

// Open implements forward.Mirror. It notes where the files that the analysis may continue end now.
func (u *Uploader) Open(report forward.Reporter) {
	u.report = report
	u.life.Started = time.Now().UnixMilli()
	_ = atomicfile.MakeDirs(u.o.Home, u.states, 0o750) // the first turn reports all failures
	disk, err := diskID(u.o.Home)
	if err != nil {
		report.Warn(fmt.Sprintf("Can't keep the ID of this disk: %v. Until that is mended, searches in the bucket may report a crash as a lost disk.", err))
	}
	u.life.Disk = disk
	listing, _ := u.dir.List()
	for i, id := range listing.Files {
		if id.Day != dayfile.DayOf(time.Now()) && i < len(listing.Files)-1 {
			continue
		}
		_ = u.look(id, func(f *file, _ *alertindex.File) error {
			if f.run == 0 && !f.isCompressed {
				f.beginRun(f.Size)
			}
			return nil
		})
	}
}

// Run implements forward.Mirror.
func (u *Uploader) Run(ctx context.Context) {
	backoff := retry.Policy{First: time.Second, Max: 15 * time.Second}.Start()
	for ctx.Err() == nil {
		pause, err := u.turn(ctx)
		if ctx.Err() != nil {
			return
		}
		u.report.Attempted(err)
		if err == nil {
			backoff.Reset()
			pause = min(pause, time.Until(u.planTime()))
		} else {
			pause = min(backoff.Next(), u.o.Interval)
		}
		wakeup.WaitUntil(ctx, u.wake, time.After(pause))
	}
}

// idle is the result of turn if no span waits.
const idle = time.Duration(math.MaxInt64)

// turn plans if that is due, and takes one step. It returns how long the next step should wait.
func (u *Uploader) turn(ctx context.Context) (pause time.Duration, err error) {
	defer func() { u.publishTurn(err) }()
	if err := u.announce(ctx); err != nil {
		u.survey(false)
		return 0, err
	}
	if !time.Now().Before(u.planTime()) {
		u.plannedAt = time.Now()
		u.nextPlan = u.plannedAt.Add(u.o.Interval)
		u.survey(true)
	}
	if err := u.summarise(ctx); err != nil {
		return 0, err
	}
	f, s := u.newestSpan()
	if s == nil {
		return idle, nil
	}
	if u.isFlushing {
		return 0, u.step(ctx, f, s)
	}
	return u.pacedStep(ctx, f, s)
}

// pacedStep takes a step while the analysis runs. New records never rest, because their cost is a
// small share of the analysis's own.
func (u *Uploader) pacedStep(ctx context.Context, f *file, s *span) (pause time.Duration, err error) {
	isRecentlyWritten := f.changed.After(u.plannedAt.Add(-2 * u.o.Interval))
	isNew := !s.isOpenEnded() && !s.planned.Before(u.plannedAt) && isRecentlyWritten
	if isNew && s.Indexed == nil {
		if s.To-s.From >= floodText {
			u.nextPlan = u.plannedAt.Add(u.o.Interval / floodFactor)
		}
		patience := min(indexTime, u.o.Interval/floodFactor/2)
		wait := time.Until(s.planned.Add(patience))
		if wait > 0 && s.To-s.From >= blockgzip.BlockSize {
			return wait, nil
		}
	}
	began := time.Now()
	err = u.step(ctx, f, s)
	if !isNew && !u.isHurried() && u.o.IsBusy != nil && u.o.IsBusy() {
		pause = min(restFactor*time.Since(began), time.Second)
	}
	return pause, err
}

// announce adds a mark of this life if that is due. Otherwise, after a failure, it tests the bucket with
// an empty object. No name is used twice, because some stores would replace the object.
func (u *Uploader) announce(ctx context.Context) error {
	isMarked := time.Since(u.announced) < markTime
	if isMarked && u.isWorking {
		return nil
	}
	if err := u.openStore(); err != nil {
		return err
	}
	if isMarked {
		return u.add(ctx, u.testName(), alertbucket.Empty())
	}
	if err := u.recordEndpoint(); err != nil {
		return err
	}
	u.life.Renewal++
	if err := u.add(ctx, u.folder.Mark(u.life), alertbucket.Empty()); err != nil {
		return err
	}
	u.announced = time.Now()
	if objectstore.IsOnDiskOf(ctx, u.store, u.o.Dir) {
		u.report.Warn("The bucket's directory is on the node's own disk, and would be lost with it. If it should be a share, stop the node, move the directory's files to the share and mount it.")
	}
	return nil
}

// newestSpan returns the last span of the newest file that has one, or nil.
func (u *Uploader) newestSpan() (newest *file, s *span) {
	for _, f := range u.files {
		isResting := f.failure != nil && time.Since(f.failedAt) < rereadTime
		if len(f.Spans) > 0 && !isResting && (newest == nil || f.File.Compare(newest.File) > 0) {
			newest, s = f, f.Spans[len(f.Spans)-1]
		}
	}
	return newest, s
}

// publishTurn publishes the outcome of a turn.
func (u *Uploader) publishTurn(failure error) {
	u.isWorking = failure == nil
	if failure != nil {
		u.closeSpans() // an open file would keep its space through an outage
	}
	var w forward.Waiting
	isComplete := failure == nil
	for id, f := range u.files {
		if f.isDamaged { // it will never be uploaded, so it isn't a backlog
			continue
		}
		if f.failure != nil && len(f.Spans) > 0 && !isEmpty(f.failure) {
			u.unreadable = fmt.Errorf("%s: %w", u.dir.StoredName(id), f.failure)
		}
		isComplete = isComplete && len(f.Spans) == 0 && (f.isPlanned || f.waitingSince.After(u.plannedAt))
		if len(f.Spans) > 0 {
			w.Add(cmp.Or(f.Spans[0].planned, time.UnixMilli(u.life.Started)), f.waiting())
		} else if !f.isPlanned && failure != nil {
			w.Add(f.waitingSince, f.waiting())
		}
	}
	isOverdue := w.Bytes > 0 && (failure != nil || time.Since(w.Since) > u.o.Interval)
	if isOverdue {
		w.Since = u.backdate(w.Since)
	}
	u.report.Read(u.unreadable)

	u.mu.Lock()
	defer u.mu.Unlock()
	u.waiting = w
	if isComplete && u.unreadable == nil {
		u.complete = u.plannedAt
	}
}

// backdate turns the time at which the uploader has noticed its backlog into that of the oldest record.
// While uploads work, it goes back only to their start, because a new bucket's old days aren't late.
func (u *Uploader) backdate(noticed time.Time) time.Time {
	for _, id := range slices.SortedFunc(maps.Keys(u.files), dayfile.ID.Compare) {
		f := u.files[id]
		if f.isDamaged || f.waiting() == 0 {
			continue
		}
		raised := cmp.Or(u.oldestUnsent(id, &f.state), noticed).UnixMilli()
		if u.isWorking {
			raised = max(raised, u.life.Started)
		}
		return time.UnixMilli(min(raised, noticed.UnixMilli()))
	}
	return noticed
}

func (u *Uploader) closeSpans() {
	for _, f := range u.files {
		for _, s := range f.Spans {
			s.close()
		}
	}
}

func (u *Uploader) planTime() time.Time {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.wanted.After(u.plannedAt) && u.wanted.Before(u.nextPlan) {
		return u.wanted
	}
	return u.nextPlan
}

func (u *Uploader) isHurried() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.complete.Before(u.wanted)
}

// Hurry implements forward.Mirror.
func (u *Uploader) Hurry(until time.Time) (isDone bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if until.After(u.wanted) {
		u.wanted = until
		wakeup.Notify(u.wake)
	}
	return !u.complete.Before(until)
}

// Waiting implements forward.Mirror.
func (u *Uploader) Waiting() forward.Waiting {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.waiting
}

// Flush uploads all that the files have now. Run must not be running.
func (u *Uploader) Flush(ctx context.Context) error {
	u.isFlushing = true
	defer func() { u.isFlushing = false }()
	began := time.Now()
	for range 2 { // a file with maxSpans needs a second plan
		u.nextPlan = time.Time{}
		if err := u.finishSpans(ctx); err != nil || u.Hurry(began) {
			return err
		}
	}
	return cmp.Or(u.unreadable, errors.New("a file has changed during its upload"))
}

func (u *Uploader) finishSpans(ctx context.Context) error {
	for failures := 0; ; {
		pause, err := u.turn(ctx)
		if err == nil && pause != idle {
			failures = 0
			continue
		}
		failures++
		if err == nil || failures == stopAttempts || ctx.Err() != nil {
			return err
		}
	}
}

// Close implements forward.Mirror.
func (u *Uploader) Close(ctx context.Context, how forward.Ending) error {
	defer u.closeStore()
	defer u.closeSpans()
	if how != forward.Interrupted {
		if err := u.Flush(ctx); err != nil {
			return err
		}
	}
	for _, f := range u.files {
		f.pieces = 0
	}
	if u.isWorking {
		_ = u.summarise(ctx) // without summaries, searches are only slower
	}
	if how != forward.Finished {
		return nil
	}
	life := u.life
	life.Stopped = time.Now().UnixMilli()
	life.Last = u.linkBefore(afterAll, 0)
	return u.add(ctx, u.folder.Mark(life), alertbucket.Empty())
}
