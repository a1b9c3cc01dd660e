package bucketout

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/statefile"
)

const (
	maxSpans     = 64 // of a file; beyond them, its new records wait for the older ones
	maxLandmarks = 16

	// A batch ends after batchPieces, and at each multiple of batchText. Until then its index is in
	// memory, and a search needs a request for each piece.
	batchPieces = 512
	batchText   = 128 << 20

	// settleMargin is by how much Options.Backlog can be too short.
	settleMargin = 3 * time.Second
)

// file is a day file that the Uploader follows.
type file struct {
	state
	saved []byte // the content of its state's file

	stored       int64 // its size on disk at the last look
	changed      time.Time
	isCompressed bool
	isPlanned    bool      // at the last look, all its text was uploaded or in a span
	waitingSince time.Time // since when unplanned text waits

	run    int64 // run number of this process; 0 until it is needed
	batch  int64 // the start of the batch that new records continue
	pieces int   // in that batch; 0 if new records begin another one

	failure   error // why it can't be read
	failedAt  time.Time
	isDamaged bool // its spans remain, in case it is repaired
}

// survey looks at all files, the oldest first. If plans is set, it turns their new text into spans.
func (u *Uploader) survey(plans bool) {
	listing, listErr := u.dir.List()
	u.unreadable = listErr
	settled := time.Now().Add(-u.o.Backlog() - settleMargin).UnixMilli()
	for id := range u.files {
		if _, exists := slices.BinarySearchFunc(listing.Files, id, dayfile.ID.Compare); !exists && listErr == nil {
			u.drop(id)
		}
	}
	for i, id := range listing.Files {
		err := u.look(id, func(f *file, source *alertindex.File) error {
			if i < len(listing.Files)-1 && !source.IsLinked && f.isPlanned {
				f.pieces = 0 // it has ended, so its last batch gets a summary
			}
			if !plans {
				return nil
			}
			return u.plan(f, source, settled)
		})
		if err != nil && !isEmpty(err) {
			u.unreadable = fmt.Errorf("%s: %w", u.dir.StoredName(id), err)
		}
	}
}

// drop forgets a file that was deleted or replaced.
func (u *Uploader) drop(id dayfile.ID) {
	f := u.files[id]
	if f.waiting() > 0 {
		u.report.Lost(u.dir.Name(id), errors.New("it was deleted or replaced before it was uploaded"))
	}
	for _, s := range f.Spans {
		s.close()
	}
	delete(u.files, id)
}

// look brings the state of a file up to date, calls use with the open file, and saves the state.
func (u *Uploader) look(id dayfile.ID, use func(*file, *alertindex.File) error) error {
	f := u.files[id]
	if f != nil && f.isCompressed && f.isPlanned {
		f.pieces = 0
		return nil
	}
	source, err := u.dir.Open(id)
	if err != nil {
		return err
	}
	defer source.Close()
	if f, err = u.follow(source); err != nil {
		return err
	}
	if err := use(f, source); err != nil {
		return err
	}
	return u.save(f)
}

// follow returns the state of an open file, and notes how the file has changed.
func (u *Uploader) follow(source *alertindex.File) (*file, error) {
	f := u.files[source.ID]
	if f != nil && f.stored == source.Stored && f.changed.Equal(source.Changed) {
		return f, nil
	}
	key, err := u.keyOf(source)
	if f != nil && f.Key != key && (err == nil || isEmpty(err)) {
		u.drop(source.ID)
		f = nil
	}
	if err != nil {
		return nil, err
	}
	size, err := source.TextSize()
	if err != nil {
		return nil, err
	}

	isNew := f == nil
	if isNew {
		f = new(file)
		if f.state, err = u.load(source.ID, key); err != nil {
			return nil, err
		}
		f.saved, _ = json.Marshal(f.state) // it has only numbers
		f.File = source.ID
	}
	switch {
	case !source.Compressed:
		f.Size = size
		f.Packed = 0
		if err := f.checkPlanned(source, isNew); err != nil {
			return nil, err
		}
	case source.Stored != f.Packed && f.hasPlanned(source, size):
		f.Packed = source.Stored
	case source.Stored != f.Packed:
		f.Size = max(f.Size, size)
	}

	f.stored = source.Stored
	f.changed = source.Changed
	f.isCompressed = source.Compressed
	f.isDamaged = false
	f.isPlanned = f.Packed == source.Stored || !source.Compressed && f.Planned == size
	f.waitingSince = cmp.Or(f.waitingSince, time.Now())
	if f.isPlanned {
		f.waitingSince = time.Time{}
	}
	u.files[source.ID] = f
	return f, nil
}

// checkPlanned begins a new run if a plain file no longer has all planned records. If it isn't known
// where the file was cut, the run repeats some records, and searches leave them out.
func (f *file) checkPlanned(source *alertindex.File, isFirstLook bool) error {
	kept := int64(0)
	isAltered := false
	for _, known := range slices.Backward(f.Landmarks) {
		found, err := source.LastBefore(known.End)
		if err != nil && !errors.Is(err, alertindex.ErrNoRecord) {
			return err
		}
		if found == known {
			kept = known.End
			break
		}
		isAltered = isAltered || known.End <= f.Size
	}
	switch {
	case isAltered:
	case f.Planned <= f.Size && !slices.ContainsFunc(f.Spans, (*span).isOpenEnded):
		return nil
	case isFirstLook: // nothing was appended since the cut
		kept = min(f.Size, f.Planned)
	}
	block, err := source.BlockStart(0, kept)
	if err != nil {
		return err
	}
	f.cutAt(kept)
	f.Block = block
	f.beginRun(kept)
	return nil
}

// cutAt drops the plans beyond an offset.
func (f *file) cutAt(end int64) {
	for _, s := range f.Spans {
		s.close()
		s.To = min(s.To, end)
	}
	f.Spans = slices.DeleteFunc(f.Spans, func(s *span) bool { return s.From >= s.To })
	f.Landmarks = slices.DeleteFunc(f.Landmarks, func(l alertindex.Landmark) bool { return l.End > end })
	f.Planned = end
	f.Block = min(f.Block, end)
}

// beginRun records how much of the file is known to be as earlier runs have seen it.
func (f *file) beginRun(size int64) {
	f.run = time.Now().UnixMilli()
	f.pieces = 0
	for _, earlier := range f.Runs {
		f.run = max(f.run, earlier.ID+1)
	}
	f.Runs = slices.DeleteFunc(f.Runs, func(earlier alertbucket.Run) bool { return earlier.Size >= size })
	f.Runs = appendBounded(f.Runs, alertbucket.Run{ID: f.run, Size: size}, alertbucket.MaxRuns)
}

func appendBounded[T any](list []T, value T, limit int) []T {
	excess := max(len(list)+1-limit, 0)
	return append(list[excess:], value)
}

// plan adds a span for the new text of a file.
func (u *Uploader) plan(f *file, source *alertindex.File, settled int64) error {
	if f.isPlanned || len(f.Spans) >= maxSpans {
		return nil
	}
	if f.Previous == nil {
		f.Previous = new(u.linkBefore(f.File, f.Key))
	}
	s := &span{
		From:    f.Planned,
		To:      f.Size,
		Block:   f.Block,
		Number:  f.File.Number,
		Batch:   f.Planned,
		Settled: settled,
		planned: time.Now(),
	}
	if source.Compressed {
		f.planRest(s, source)
	} else if err := f.planNew(s, source); err != nil {
		return err
	}
	f.isPlanned = true
	f.waitingSince = time.Time{}
	return nil
}

// planRest plans the rest of a compressed file. That file never changes, so its run needn't be a time,
// and its objects get the same names even if its state was lost.
func (f *file) planRest(s *span, source *alertindex.File) {
	f.Packed = source.Stored
	f.pieces = 0
	if slices.ContainsFunc(f.Spans, (*span).isOpenEnded) { // the daily work has compressed it again
		return
	}
	s.To = alertbucket.Unlimited
	s.Run = int64(f.Key>>32) + 1
	s.Settled = math.MaxInt64
	if len(f.Runs) > 0 {
		f.beginRun(alertbucket.Unlimited)
		s.Run = f.run
	}
	f.Planned = max(f.Planned, f.Size)
	f.Spans = append(f.Spans, s)
}

func (f *file) planNew(s *span, source *alertindex.File) error {
	if err := source.Sync(); err != nil { // otherwise a power cut could put other records at uploaded offsets
		return err
	}
	block, err := source.BlockStart(f.Block, s.To)
	if err != nil {
		return err
	}
	if last, err := source.LastBefore(s.To); err == nil {
		f.Landmarks = appendBounded(f.Landmarks, last, maxLandmarks)
	}
	if f.run == 0 {
		f.beginRun(f.Size)
	}
	isOvertaking := slices.ContainsFunc(f.Spans, func(earlier *span) bool { return earlier.To == s.From })
	if f.pieces == 0 || f.pieces >= batchPieces || isOvertaking {
		f.batch = s.From
		f.pieces = 0
	}
	f.pieces++
	s.Run, s.Batch = f.run, f.batch
	f.Planned, f.Block = s.To, block
	f.Spans = append(f.Spans, s)
	return nil
}

// save writes a file's state if that has changed.
func (u *Uploader) save(f *file) error {
	text, _ := json.Marshal(f.state) // it has only numbers
	if bytes.Equal(text, f.saved) {
		return nil
	}
	err := atomicfile.MakeDirs(u.o.Home, u.states, 0o750)
	if err == nil {
		err = statefile.Write(u.o.Home, u.stateFile(f.File.Day, f.Key), text)
	}
	if err != nil {
		return forward.WithRemedy(err, "Free disk space, or make "+layout.BucketStates+" writable for the node's account.")
	}
	f.saved = text
	return nil
}
