package replay

import (
	"cmp"
	"container/heap"
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"testudo/internal/analysis/event/unwrap"
	"testudo/internal/analysis/input/localfile"
	"testudo/internal/analysis/rules/logtime"
)

// source reads one input, gives each record a time, and sorts the records as far as its window allows.
// A record without a stamp takes the time of the record before it.
type source struct {
	Input
	index  int
	clock  logtime.Clock
	window int           // a record can move ahead of this many bytes of earlier lines
	chunks chan []record // the sorted records

	held      []record
	heldBytes int
	previous  int64 // the time of the last record read
	released  int64 // the latest time that was passed on
	lines     int
	records   int
	timed     int // records with a stamp
	forward   int // stamps that are later than the one before
	backward  int

	joiner    unwrap.Joiner[record]
	hasJoined bool // some record was held late
	container localfile.ContainerName

	mu      sync.Mutex
	remarks [remarkCount]occurrences
	damage  string // why reading ended early
}

// recordBytes is the memory of a held record, without its text.
const recordBytes = 64

// read passes all records to s.chunks. If ctx ends, it passes those that it has read.
func (s *source) read(ctx context.Context, progress func(int64)) {
	defer close(s.chunks)
	defer s.Content.Close()
	defer context.AfterFunc(ctx, func() { s.Content.Close() })()
	s.previous = s.Written.UnixNano()
	p := splitter{emit: s.add}
	in, err := unpack(metered{ctx, s.Content, progress})
	if err == nil {
		err = p.split(in)
	}
	if errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, io.EOF) {
		err = errors.New("the file is truncated")
	}
	if err != nil && ctx.Err() == nil {
		s.damage = err.Error()
		if s.remarks[unread].count == 0 {
			s.remark(unread, p.lines+1)
		}
	}
	s.lines = p.lines
	s.holdJoined(s.joiner.Flush())
	s.release(0)
}

func (s *source) add(r record) error {
	if r.isCut {
		s.remark(hugeLine, r.line)
	}
	s.records++
	r.source, r.at = s, s.previous
	if found, ok := r.stamp(); ok && r.form != wholeArray {
		at, err := s.clock.Time(found)
		if err != nil {
			s.remark(unread, r.line)
			return err
		}
		r.at, r.isTimed = at.UnixNano(), true
		s.noteStamp(&r, found.LacksYear())
	}
	s.previous = r.at
	s.join(r)
	return nil
}

// hold adds a record to the window in which records are sorted.
func (s *source) hold(r record) {
	s.held = append(s.held, r)
	if s.heldBytes += recordBytes + len(r.text); s.heldBytes > s.window+s.window/2 {
		s.release(s.window)
	}
}

// noteStamp compares the time of a record with those before it.
func (s *source) noteStamp(r *record, lacksYear bool) {
	s.timed++
	switch {
	case s.timed == 1: // the lines before the first stamp stay in front of it
		for i := range s.held {
			s.held[i].at = r.at
		}
	case r.at > s.previous:
		s.forward++
	case r.at < s.previous:
		s.backward++
		s.remark(disordered, r.line)
	}
	late := time.Duration(s.released - r.at)
	if late > 0 && (late > archiveLateness || r.form != archiveJSON && r.form != archiveText) {
		s.remark(tooLate, r.line)
	}
	if lacksYear && s.clock.IsAhead() {
		s.remark(inFuture, r.line)
	}
}

// archiveLateness is the disorder that an archive has because the node's workers write in batches.
// The node has seen the events in that order too.
const archiveLateness = 10 * time.Second

// release passes on the earliest records, until at most keep bytes are held.
func (s *source) release(keep int) {
	if s.backward > 0 || s.hasJoined {
		slices.SortStableFunc(s.held, func(a, b record) int { return cmp.Compare(a.at, b.at) })
	}
	n := 0
	for ; s.heldBytes > keep; n++ {
		s.heldBytes -= recordBytes + len(s.held[n].text)
	}
	if n > 0 {
		s.released = max(s.released, s.held[n-1].at)
		s.chunks <- slices.Clone(s.held[:n])
		s.held = slices.Delete(s.held, 0, n)
	}
	if keep == 0 {
		s.held = nil
	}
}

// merge passes the records of all sources to emit, the earliest first. Of records with the same
// time, those of the first source come first.
func merge(sources []*source, emit func(record)) {
	var open heads
	for _, s := range sources {
		if chunk, ok := <-s.chunks; ok {
			open = append(open, chunk)
		}
	}
	for heap.Init(&open); len(open) > 0; {
		r := open[0][0]
		emit(r)
		if open[0] = open[0][1:]; len(open[0]) == 0 {
			open[0] = <-r.source.chunks
		}
		if len(open[0]) == 0 {
			heap.Pop(&open)
		} else {
			heap.Fix(&open, 0)
		}
	}
}

// heads is a heap of chunks, ordered by their first records.
type heads [][]record

func (h *heads) Len() int      { return len(*h) }
func (h *heads) Swap(i, j int) { (*h)[i], (*h)[j] = (*h)[j], (*h)[i] }
func (h *heads) Push(x any)    { *h = append(*h, x.([]record)) }

func (h *heads) Less(i, j int) bool {
	a, b := &(*h)[i][0], &(*h)[j][0]
	return a.at < b.at || a.at == b.at && a.source.index < b.source.index
}

func (h *heads) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
