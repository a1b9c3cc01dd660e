package alertindex

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/installation/diskreserve"
	"testudo/internal/platform/blockgzip"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/status"
	"testudo/internal/platform/throttle"
	"testudo/internal/platform/wakeup"
)

// followInterval is how often the Indexer looks at the files in use.
const followInterval = 2 * time.Second

// Indexer keeps the indexes of a home up to date. Only one may run on a home.
//
// One goroutine follows the files in use. Another makes rounds through all files, which take hours
// if their indexes are missing.
type Indexer struct {
	Home    string
	Pacer   *throttle.Pacer // limits the reading of files; may be nil
	Log     *slog.Logger
	Health  *status.Board    // may be nil
	Metrics *status.Registry // may be nil

	cache  Cache
	report report

	mu      sync.Mutex
	files   map[fileKey]*fileState
	inUse   map[fileKey]*fileState
	noted   chan struct{} // signalled when the files in use have much to index
	changed chan struct{} // a round is due
}

type fileKey struct {
	dir Dir
	id  dayfile.ID
}

// fileState is what the Indexer knows about a file.
type fileState struct {
	fileKey

	// Guarded by Indexer.mu.
	notes   *Notes
	packing *Packing

	busy      sync.Mutex // held during a look at the file; guards the following
	seen      stamp      // at the last look
	index     string     // the name of its index; empty if it has none
	err       error      // error of the last look
	checkedAt time.Time

	rebuildAt time.Time // when rounds next check for an outdated index; only they use it
}

// lock locks x.mu. Its first call creates the maps and the channels.
func (x *Indexer) lock() (unlock func()) {
	x.mu.Lock()
	if x.files == nil {
		x.files = map[fileKey]*fileState{}
		x.inUse = map[fileKey]*fileState{}
		x.noted = make(chan struct{}, 1)
		x.changed = make(chan struct{}, 1)
	}
	return x.mu.Unlock
}

func (x *Indexer) state(d Dir, id dayfile.ID) *fileState {
	defer x.lock()()
	return x.stateLocked(d, id)
}

func (x *Indexer) stateLocked(d Dir, id dayfile.ID) *fileState {
	key := fileKey{d, id}
	if x.files[key] == nil {
		x.files[key] = &fileState{fileKey: key}
	}
	return x.files[key]
}

// dirOf returns the directory of a series, or false if the series has no index. x may be nil.
func (x *Indexer) dirOf(series dayfile.Series) (Dir, bool) {
	if x == nil {
		return Dir{}, false
	}
	d := Dir{Home: x.Home, Archives: series == dayfile.ArchivesJSON}
	return d, d.series() == series
}

// NoteOpened returns empty notes for a file that the analysis has opened. It returns nil if the
// series has no index, or x is nil.
func (x *Indexer) NoteOpened(series dayfile.Series, id dayfile.ID) *Notes {
	d, ok := x.dirOf(series)
	if !ok {
		return nil
	}
	defer x.lock()()
	s := x.stateLocked(d, id)
	s.notes = &Notes{wake: x.noted}
	x.inUse[s.fileKey] = s
	return s.notes
}

// NoteCompressed spares the Indexer inflating a file that has just been compressed. x may be nil.
func (x *Indexer) NoteCompressed(series dayfile.Series, id dayfile.ID, p *Packing) {
	d, ok := x.dirOf(series)
	if !ok {
		return
	}
	defer x.lock()()
	s := x.stateLocked(d, id)
	s.packing = p
	p.file, _ = os.Stat(d.path(d.Name(id) + ".gz")) // without it, p isn't used
}

// NoteChange makes the Indexer look at all files now. x may be nil.
func (x *Indexer) NoteChange() {
	if x != nil {
		defer x.lock()()
		wakeup.Notify(x.changed)
	}
}

// Run indexes new records until ctx ends.
func (x *Indexer) Run(ctx context.Context) error {
	x.lock()() // creates the channels
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { x.makeRounds(ctx) })
	var r Reader
	for wakeup.WaitUntil(ctx, x.noted, lifecycle.Tick(followInterval)) {
		for _, s := range x.filesInUse() {
			x.follow(ctx, s, &r)
		}
		x.report.publish(x)
	}
	return nil
}

func (x *Indexer) filesInUse() []*fileState {
	defer x.lock()()
	return slices.Collect(maps.Values(x.inUse))
}

// follow indexes the new whole blocks of a file in use, and leaves a finished file to the rounds.
func (x *Indexer) follow(ctx context.Context, s *fileState, r *Reader) {
	if !s.busy.TryLock() {
		return
	}
	defer s.busy.Unlock()
	notes, _ := x.hints(s)
	now := s.stamp(true)
	x.look(ctx, s, now, r)
	defer x.lock()()
	if !now.isLinked && s.notes == notes { // other notes mean that it has been opened again
		s.notes = nil
		delete(x.inUse, s.fileKey)
		wakeup.Notify(x.changed)
	}
}

// hints returns the data that saves reading a file. Each result may be nil.
func (x *Indexer) hints(s *fileState) (*Notes, *Packing) {
	defer x.lock()()
	return s.notes, s.packing
}

// look completes the index of a file, unless nothing has changed. The caller holds s.busy.
func (x *Indexer) look(ctx context.Context, s *fileState, now stamp, r *Reader) {
	if !s.isDue(now) {
		return
	}
	s.seen = now
	s.index, s.err = x.index(ctx, s, now.isGrowing, r)
	s.seen.indexSize = s.indexSize()
	s.checkedAt = time.Now()
	if errors.Is(s.err, errPaused) {
		wakeup.Notify(x.noted)
	}
	isDiskFull := errors.Is(s.err, diskreserve.ErrReached) // the node reports that elsewhere
	if ctx.Err() != nil || errors.Is(s.err, errPaused) || isDiskFull {
		s.seen, s.err = stamp{}, nil
		return
	}
	x.report.finish(s.fileKey, s.err)
}

// isDue reports whether a file needs a look. A failure is left alone for a while.
func (s *fileState) isDue(now stamp) bool {
	const retryInterval = time.Minute
	switch {
	case s.err == nil, s.seen.inode != now.inode:
		return s.seen != now || time.Since(s.checkedAt) >= 24*time.Hour // a daily check finds silent corruption
	case errors.Is(s.err, errUnreadable) && !errors.Is(s.err, errUnopened) && s.seen == now: // it may be damaged near its end
		return time.Since(s.checkedAt) >= 60*retryInterval
	}
	return time.Since(s.checkedAt) >= retryInterval
}

// index completes the index of a file, and returns its name.
func (x *Indexer) index(ctx context.Context, s *fileState, isGrowing bool, r *Reader) (name string, err error) {
	f, err := s.dir.Open(s.id)
	if err != nil {
		return s.index, errUnopened
	}
	defer f.Close()
	if f.Compressed && blockgzip.NeedsBlocks(f.data, f.Stored) {
		return "", nil // the daily work will compress it again
	}
	x.cache.ReadIndex(f)
	if len(f.Blocks) > 0 {
		name = indexName(f.ID, f.Compressed)
	}
	if f.IsIndexed() || !f.Compressed && !f.lacksIndex(f.Indexed(), isGrowing) {
		return name, nil
	}

	x.report.setLag(s.fileKey, f.Rest(isGrowing).Left())
	if !diskreserve.Of(f.data).AllowsMaintenance() {
		return name, diskreserve.ErrReached
	}
	out, err := f.openIndex()
	if err != nil {
		return name, err
	}
	w := writer{file: f, out: out, isGrowing: isGrowing, pacer: x.Pacer, reader: r, began: time.Now(), at: f.Indexed()}
	w.progress = func(left int64) {
		x.report.setLag(s.fileKey, left)
		x.report.publish(x)
	}
	err = errors.Join(x.write(ctx, s, &w), out.Close())
	if errors.Is(err, errUnreadable) {
		f.dropIndex()
		return "", err
	}
	return indexName(f.ID, f.Compressed), err
}

func (x *Indexer) write(ctx context.Context, s *fileState, w *writer) error {
	notes, packing := x.hints(s)
	if !w.file.Compressed {
		return w.writePlain(ctx, notes)
	}
	err := w.writeCompressed(ctx, packing)
	defer x.lock()()
	s.packing = nil
	return err
}
