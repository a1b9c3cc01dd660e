package alertsearch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/platform/throttle"
)

const (
	maxScanners = 4 // for one search
	maxProblems = 5
)

// scan is one run of a filter through files, from the newest block to the oldest.
type scan struct {
	filter  *filter
	pacer   *throttle.Pacer
	indexes *alertindex.Cache
	listing *alertindex.Listing
	files   []dayfile.ID          // the files that can hold matches, the newest first
	visit   func(*scanner) error  // takes the matches of a block; called concurrently
	wait    func(context.Context) // may pause the scan between blocks; may be nil

	excerpts  *alertindex.ExcerptCache // nil unless they have all that the scan needs
	sightings *sightings               // of the address or account that the query needs; may be nil

	stepDays []int // see addStepDays

	floor atomic.Int64 // older alerts are no longer needed
	done  atomic.Int64 // in bytes of text; see size
	problems
}

func (s *Store) newScan(f *filter, visit func(*scanner) error) *scan {
	sc := &scan{filter: f, pacer: s.cfg.Pacer, indexes: &s.indexes, visit: visit}
	first, _ := f.period()
	sc.floor.Store(first)
	var err error
	if sc.listing, err = f.dir.List(); err != nil {
		sc.report("It can’t list a folder of %s: %s.", f.dir, reason(err))
	}
	sc.files = sc.listing.Around(f.since.Local(), f.until.Local())
	sc.addStepDays(s.cfg.Clock)
	return sc
}

// eachFile opens the files that can hold matches.
func (s *scan) eachFile(ctx context.Context, use func(f *alertindex.File, rest *alertindex.Stream)) {
	for _, id := range s.files {
		if ctx.Err() != nil {
			return
		}
		f, err := s.filter.dir.Open(id)
		if err != nil {
			s.cantRead(s.filter.dir, id, err)
			continue
		}
		if !endsBefore(f, s.floor.Load()) || slices.Contains(s.stepDays, id.Day) {
			s.indexes.ReadIndex(f)
			use(f, f.Rest(isGrowing(s.listing, f)))
		}
		f.Close()
	}
}

// endsBefore reports whether both the last change of a file and its day, in any time zone,
// precede a time.
func endsBefore(f *alertindex.File, ms int64) bool {
	return f.Changed.Add(time.Minute).UnixMilli() < ms && f.ID.Date().Add(36*time.Hour).UnixMilli() < ms
}

func isGrowing(l *alertindex.Listing, f *alertindex.File) bool {
	return !f.Compressed && (f.IsLinked || f.ID == l.Files[len(l.Files)-1])
}

// size returns about how much text the scan covers, and how much of that has no index.
func (s *scan) size(ctx context.Context) (all, unindexed int64) {
	s.eachFile(ctx, func(f *alertindex.File, rest *alertindex.Stream) {
		unindexed += rest.Left()
		for i := range f.Blocks {
			if s.filter.overlaps(&f.Blocks[i]) {
				all += int64(f.Blocks[i].Size)
			}
		}
	})
	return all + unindexed, unindexed
}

// readers spares small searches the allocation of their buffers (BenchmarkOpenPages in e2e/web).
var readers = sync.Pool{New: func() any { return new(alertindex.Reader) }}

// run passes every block with matches to s.visit, until ctx ends.
func (s *scan) run(ctx context.Context) {
	scanners := make([]*scanner, min(runtime.GOMAXPROCS(0), maxScanners))
	for i := range scanners {
		scanners[i] = newScanner(s.filter, readers.Get().(*alertindex.Reader))
		scanners[i].sightings = s.sightings
		scanners[i].excerpts = s.excerpts
		defer readers.Put(scanners[i].reader)
	}
	s.eachFile(ctx, func(f *alertindex.File, rest *alertindex.Stream) {
		blocks := &fileBlocks{scan: s, file: f, rest: rest, left: f.Blocks}
		var wg sync.WaitGroup
		for _, sc := range scanners {
			wg.Go(func() { blocks.work(ctx, sc) })
		}
		wg.Wait()
	})
}

// fileBlocks hands out the blocks of a file: first those without an index, which are the newest.
type fileBlocks struct {
	*scan
	file *alertindex.File

	mu   sync.Mutex
	rest *alertindex.Stream // nil after its end
	left []alertindex.Extent
}

func (b *fileBlocks) work(ctx context.Context, sc *scanner) {
	for since := time.Now(); ctx.Err() == nil; b.pacer.Rest(ctx, &since) {
		if b.wait != nil {
			b.wait(ctx)
		}
		e, hasText, ok := b.next(sc.reader)
		if !ok {
			return
		}
		err := sc.match(b.file, e, hasText)
		if err == nil && len(sc.rows) > 0 {
			err = b.visit(sc)
		}
		b.check(sc, err)
	}
}

func (b *fileBlocks) next(r *alertindex.Reader) (e alertindex.Extent, hasText, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.rest != nil {
		before := b.rest.Left()
		e, err := b.rest.Next(r)
		b.done.Add(before - b.rest.Left())
		if err == nil {
			return e, true, true
		}
		b.rest = nil
		if !errors.Is(err, io.EOF) {
			b.cantRead(b.filter.dir, b.file.ID, err)
		}
	}
	for len(b.left) > 0 {
		e, b.left = b.left[len(b.left)-1], b.left[:len(b.left)-1]
		if !b.filter.overlaps(&e) {
			continue
		}
		b.done.Add(int64(e.Size))
		if b.sightings.rulesOut(b.filter, b.file, &e) {
			continue
		}
		if e.Newest >= b.floor.Load() || e.Newest == math.MinInt64 {
			return e, false, true
		}
	}
	return e, false, false
}

// problems collects sentences about what a node couldn't search. It is safe for concurrent use.
type problems struct {
	mu     sync.Mutex
	list   []string
	unread *period // covers the blocks that have failed; nil if none has
}

func (p *problems) report(format string, args ...any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	text := fmt.Sprintf(format, args...)
	switch {
	case slices.Contains(p.list, text), len(p.list) > maxProblems:
	case len(p.list) == maxProblems:
		p.list = append(p.list, "It has further problems like these.")
	default:
		p.list = append(p.list, text)
	}
}

func (p *problems) all() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.list)
}

// cantRead ignores a missing file: it was deleted because it was empty or past its retention.
func (p *problems) cantRead(d alertindex.Dir, id dayfile.ID, err error) {
	if !errors.Is(err, fs.ErrNotExist) {
		p.report("It can’t read all of %s: %s.", d.StoredName(id), reason(err))
	}
}

// check reports what went wrong with a scanner's block.
func (p *problems) check(sc *scanner, err error) {
	if err != nil {
		p.cantRead(sc.dir, sc.file.ID, err)
		p.noteUnread(period{sc.extent.Oldest, sc.extent.Newest})
	} else if sc.isDamaged {
		p.report("Some lines of %s are damaged.", sc.dir.StoredName(sc.file.ID))
	}
}

func (p *problems) noteUnread(block period) {
	p.mu.Lock()
	defer p.mu.Unlock()
	earlier := cmp.Or(p.unread, &block)
	p.unread = new(earlier.join(block))
}

func (p *problems) unreadPeriod() *period {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.unread
}

// reason returns the text of err without the absolute path.
func reason(err error) string {
	if inner, ok := errors.AsType[*fs.PathError](err); ok {
		err = inner.Err
	}
	return err.Error()
}
