package alertsearch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/platform/objectstore"
)

const (
	foldersAtOnce = 16
	daysAtOnce    = 48  // each group of days costs about six round trips
	objectsAtOnce = 128 // whose indexes are in memory, unless one date has more
	// bucketScanners mostly wait for the bucket. Each needs the memory for a block.
	bucketScanners = 32
	// columnsAtOnce is the size from which the columns of consecutive blocks need another request.
	columnsAtOnce = 512 << 10

	wholeProgress = 1000 // the size of a bucketScan
)

// bucketScan runs a filter through the records in the bucket that no node has searched, from the newest
// day to the oldest.
type bucketScan struct {
	*scan
	bucket  *openBucket // nil if this node has none
	request *request
	holders holders

	hidesFormers bool // see bucketReply

	asked   period // unlike the filter's period, it ignores the cursor
	folders []*bucketFolder
	oldest  time.Time
	abort   context.CancelCauseFunc
	failure error

	hasContact atomic.Bool // the bucket has answered a request of this scan
}

// bucketFolder is one node's part of a bucketScan.
type bucketFolder struct {
	alertbucket.Folder
	snapshot *snapshot
	days     []int
	read     map[int]*bucketDay
	coverage
	problems problems
	mu       sync.Mutex // guards Holes while days are listed

	links    []alertbucket.Link
	supplied map[int64]period // by run
}

func (s *Store) newBucketScan(r *request, f *filter, visit func(*scanner) error) *bucketScan {
	sc := &bucketScan{
		scan:    &scan{filter: f, pacer: s.cfg.Pacer, visit: visit},
		bucket:  s.cfg.Bucket.open(),
		request: r,
		holders: newHolders(r.Bucket.Held),
	}
	sc.asked.First, sc.asked.Last = f.period()
	sc.hidesFormers = f.seeksDoubts()
	f.isForBucket = true
	sc.floor.Store(sc.asked.First)
	return sc
}

func (s *bucketScan) run(ctx context.Context) {
	ctx, s.abort = context.WithCancelCause(ctx)
	defer s.abort(nil)
	if s.failure = s.findFolders(ctx); s.failure != nil {
		return
	}
	if s.request.Rows > 0 || s.request.readsAll() {
		s.scanDays(ctx)
		inParallel(s.folders, foldersAtOnce, func(f *bucketFolder) { s.account(ctx, f) })
	}
	s.failure = context.Cause(ctx)
}

func inParallel[T any](list []T, limit int, do func(T)) {
	var group errgroup.Group
	group.SetLimit(limit)
	for _, item := range list {
		group.Go(func() error {
			do(item)
			return nil
		})
	}
	_ = group.Wait() // no task fails
}

// check reports an error about a folder. An outage ends the scan.
func (s *bucketScan) check(f *bucketFolder, err error) {
	if alertbucket.IsOutage(err) || errors.Is(err, errNoContact) {
		s.abort(err)
	} else if err != nil {
		s.reportUnreadable(f, err)
	}
}

func (s *bucketScan) reportUnreadable(f *bucketFolder, err error) {
	if errors.Is(err, objectstore.ErrNotFound) {
		s.bucket.snapshots.expireSoon(f.snapshot)
	}
	f.problems.report("Some of its %s in the bucket can’t be read: %v.", f.Kind(), bucketErrorFor(s.filter.visible, err))
}

// isLongGone reports whether a folder is of a former node, and ends before the period.
func (s *bucketScan) isLongGone(f *bucketFolder) bool {
	_, hasAnswered := s.request.Bucket.Held[f.Node]
	_, isAbsent := s.request.Bucket.Absent[f.Node]
	return !hasAnswered && !isAbsent && len(f.days) > 0 && endOfDays(f.days) < s.asked.First
}

// daysLeft returns the unread days that can hold matches, the newest first.
func (s *bucketScan) daysLeft() (left []*bucketDay) {
	since := time.UnixMilli(max(s.floor.Load(), 0))
	for _, f := range s.folders {
		if s.isLongGone(f) {
			continue
		}
		for _, date := range alertindex.DaysAround(f.days, since, s.filter.until.Local()) {
			if f.read[date] == nil {
				left = append(left, &bucketDay{folder: f, date: date})
			}
		}
	}
	slices.SortStableFunc(left, func(a, b *bucketDay) int { return b.date - a.date })
	return left
}

// scanDays reads a few days at a time. It begins with fewer if the newest may fill the page.
func (s *bucketScan) scanDays(ctx context.Context) {
	size := 1
	finished := 0
	for left := s.daysLeft(); len(left) > 0 && ctx.Err() == nil; left = s.daysLeft() {
		s.done.Store(int64(wholeProgress * finished / (finished + len(left))))
		s.wait(ctx)
		if s.request.readsAll() {
			size = daysAtOnce
		}
		days := firstDays(left, size, func(*bucketDay) int { return 1 })
		inParallel(days, daysAtOnce, func(d *bucketDay) { s.listDay(ctx, d) })
		s.scanListed(ctx, days)
		size = min(4*size, daysAtOnce)
		finished += len(days)
	}
}

func (s *bucketScan) scanListed(ctx context.Context, left []*bucketDay) {
	for len(left) > 0 {
		days := firstDays(left, objectsAtOnce, func(d *bucketDay) int { return len(d.objects) })
		inParallel(days, daysAtOnce, func(d *bucketDay) { s.openDay(ctx, d) })
		s.scanBlocks(ctx, s.chooseBlocks(ctx, days))
		for _, d := range days {
			s.closeDay(d)
		}
		left = left[len(days):]
	}
}

// firstDays returns the first days whose weights add up to weight. It keeps the folders of a date together,
// because a renamed node has uploaded its files twice.
func firstDays(days []*bucketDay, weight int, weigh func(*bucketDay) int) []*bucketDay {
	n := 0
	for ; n < len(days) && (weight > 0 || days[n].date == days[n-1].date); n++ {
		weight -= weigh(days[n])
	}
	return days[:n]
}

// chooseBlocks returns the blocks that can hold matches, the newest first.
func (s *bucketScan) chooseBlocks(ctx context.Context, days []*bucketDay) (chosen []*bucketBlock) {
	var all []*bucketIndex
	byDate := map[int][]*bucketIndex{}
	for _, d := range days {
		all = append(all, d.indexes...)
		byDate[d.date] = append(byDate[d.date], d.indexes...)
	}
	var mu sync.Mutex
	inParallel(all, alertbucket.Requests, func(x *bucketIndex) {
		x.others = byDate[x.File.Day]
		blocks, err := s.chooseIn(ctx, x)
		s.check(x.folder, err)
		shareColumns(ctx, blocks)
		mu.Lock()
		defer mu.Unlock()
		chosen = append(chosen, blocks...)
	})
	slices.SortFunc(chosen, func(a, b *bucketBlock) int { return cmp.Compare(b.Newest, a.Newest) })
	return chosen
}

// chooseIn returns the blocks of one index that can hold matches.
func (s *bucketScan) chooseIn(ctx context.Context, x *bucketIndex) (chosen []*bucketBlock, err error) {
	for i := range x.Blocks {
		b := &x.Blocks[i]
		isHeld := x.held.has(b.End()-1, b.Oldest)
		if s.filter.overlaps(new(b.Extent())) && !isHeld && !s.isPast(b) {
			chosen = append(chosen, &bucketBlock{Block: b, index: x, number: i})
		}
	}
	if len(chosen) == 0 {
		return nil, nil
	}
	m := alertquery.NewMatcher(s.filter.query)
	x.lacks = make([][]bool, len(m.Tests))
	for i := range m.Tests {
		if t := &m.Tests[i]; usesFilter(t) {
			if x.lacks[i], err = x.Lacking(ctx, t.Required); err != nil {
				return nil, err
			}
		}
	}
	cantMatch := func(b *bucketBlock) bool { return m.Rows(1, b.fill)[0] == alertquery.No }
	return slices.DeleteFunc(chosen, cantMatch), nil
}

// isPast reports whether all records of a block are older than the scan needs.
func (s *bucketScan) isPast(b *alertbucket.Block) bool {
	return b.Oldest <= b.Newest && b.Newest < s.floor.Load()
}

func (s *bucketScan) scanBlocks(ctx context.Context, blocks []*bucketBlock) {
	var next atomic.Int64
	var scanning sync.WaitGroup
	for range min(len(blocks), bucketScanners) {
		scanning.Go(func() {
			sc := newScanner(s.filter, new(alertindex.Reader))
			for ctx.Err() == nil {
				i := next.Add(1) - 1
				if i >= int64(len(blocks)) {
					return
				}
				b := blocks[i]
				blocks[i] = nil // so that its columns can be freed
				s.wait(ctx)
				if !s.isPast(b.Block) {
					s.check(b.index.folder, s.scanBlock(ctx, sc, b))
				}
			}
		})
	}
	scanning.Wait()
}

func (s *bucketScan) scanBlock(ctx context.Context, sc *scanner, b *bucketBlock) error {
	columns, err := b.columns()
	if err != nil {
		return err
	}
	working := time.Now()
	defer s.pacer.Rest(ctx, &working)
	b.read = func(buffer []byte) ([]byte, error) {
		packed, err := b.Fetch(ctx)
		working = time.Now()
		if err != nil {
			return nil, err
		}
		return b.Inflate(buffer, packed)
	}
	if err := sc.adopt(b, columns); err != nil {
		return fmt.Errorf("read %s: %w", b.index.Name(), err)
	}
	if s.isPast(b.Block) {
		return nil
	}
	if err := sc.matchRows(); err != nil {
		return err
	}
	if sc.isDamaged {
		date := b.index.File.Date().Format(time.DateOnly)
		b.index.folder.problems.report("Some lines of its %s of %s are damaged.", b.index.Kind(), date)
	}
	if err := sc.dropDuplicates(ctx); err != nil || len(sc.rows) == 0 {
		return err
	}
	return s.visit(sc)
}

// result returns the coverage of all folders, or the failure. Call it only after run has returned.
func (s *bucketScan) result() *bucketReply {
	if s.failure != nil {
		return &bucketReply{Failure: cantReadBucket(bucketErrorFor(s.filter.visible, s.failure))}
	}
	r := &bucketReply{Nodes: map[string]*coverage{}, HidesFormers: s.hidesFormers}
	for _, f := range s.folders {
		c := f.coverage
		c.Problems = f.problems.all()
		if len(f.days) > 0 || len(c.Problems)+len(c.Holes) > 0 || c.Replaces {
			r.Nodes[f.Node] = &c
		}
	}
	return r
}
