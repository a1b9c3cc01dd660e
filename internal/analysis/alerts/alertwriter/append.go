package alertwriter

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/platform/wakeup"
)

// This file puts a worker's records into the files' buffers. Under the lock the worker only reserves
// their places, so that all workers can copy at once.

// place is the room that a batch has in the buffer of one file.
type place struct {
	kind   Files
	offset int64 // in the file
	text   []byte
	notes  *alertindex.Notes
}

// Append buffers the records of b for writing and empties b. It blocks only while the
// buffer of one of their folders is full, or commits fail.
func (w *Writer) Append(b *Batch) {
	if b.IsEmpty() {
		return
	}
	w.mu.Lock()
	full := w.waitForRoom(b.files)
	w.number(b)
	shouldFlush := false
	var lossy []*folder
	for _, f := range w.files {
		folder := f.folder
		switch {
		case b.files&f.kind == 0:
		case full&f.kind == 0:
			w.reserve(f, b)
		case f.drop(b):
			lossy = append(lossy, folder)
		}
		shouldFlush = shouldFlush || folder.waiting >= flushSize && folder.failing == nil
	}
	w.queued.add(commit{isDue: true, finished: b.Finished, changes: b.Changes})
	w.copying.Add(1)
	w.mu.Unlock()

	w.fill(b)
	for _, folder := range lossy {
		w.reportLoss(folder)
	}
	b.reset()
	wakeup.Notify(w.wake)
	if shouldFlush {
		wakeup.Notify(w.hurry)
	}
}

// number gives each record of b its position. The caller holds w.mu.
func (w *Writer) number(b *Batch) {
	var (
		numbered Files
		next     int64
	)
	for _, f := range w.files {
		if f.givesPosition {
			numbered, next = f.kind, f.cutBytes+f.size
		}
	}
	for i := range b.records {
		r := &b.records[i]
		if r.files&numbered != 0 {
			w.position = next
		}
		r.setPosition(w.position)
		if r.files&numbered != 0 {
			next += int64(r.size)
		}
		if r.files == 0 {
			b.Marked = append(b.Marked, w.position)
		}
	}
	b.Position = w.position
}

// reserve gives b a place in f's buffer. The caller holds w.mu.
func (w *Writer) reserve(f *file, b *Batch) {
	count, size := b.measure(f.kind)
	p := place{kind: f.kind, offset: f.size, notes: f.notes}
	p.text = w.extend(f, size)
	b.places = append(b.places, p)
	f.queued.count += count
	if f.givesPosition {
		f.queued.noteArrival(b.OldestAlert)
	}
}

// extend adds room at the end of f's buffer, and returns it. The caller holds w.mu.
func (w *Writer) extend(f *file, size int) []byte {
	start := len(f.waiting)
	if start+size > cap(f.waiting) {
		w.copying.Wait()
		f.waiting = slices.Grow(f.waiting, max(size, start/2))
	}
	f.waiting = f.waiting[:start+size]
	if f.folder.waiting == 0 {
		f.folder.progress = time.Now()
	}
	f.folder.waiting += size
	f.size += int64(size)
	return f.waiting[start : start+size : start+size]
}

// drop counts b's records for f as dropped, and reports whether they are the folder's first.
func (f *file) drop(b *Batch) (isFirst bool) {
	if f.counts {
		count, _ := b.measure(f.kind)
		f.folder.dropped += uint64(count)
	}
	isFirst = !f.folder.dropping
	f.folder.dropping = true
	return isFirst
}

// fill copies the records of b to their places, and passes their drafts to the index.
func (w *Writer) fill(b *Batch) {
	defer w.copying.Done()
	for _, p := range b.places {
		text := p.text[:0]
		for _, r := range b.records {
			switch {
			case r.files&p.kind == 0:
			case r.gap < 0:
				text = append(text, b.Text[r.start:r.end]...)
			default:
				text = append(text, b.Text[r.start:r.gap]...)
				text = strconv.AppendInt(text, r.position, 10)
				text = append(text, b.Text[r.gap:r.end]...)
			}
		}
		p.notes.Add(b.draft(p.kind), p.offset, text)
	}
}

// reportLoss logs and reports that a folder has started dropping records.
func (w *Writer) reportLoss(f *folder) {
	w.mu.Lock()
	cause := f.err
	w.mu.Unlock()
	if cause == nil { // writing has just recovered
		return
	}
	w.o.Log.Error("Log files have been unwritable for too long; dropping new records until writing works again.",
		"folder", f.name, "err", cause)
	w.o.Report(f.name, fmt.Errorf("records are lost: %w", cause))
}

// waitForRoom blocks until the given files have buffer space. It stops waiting for a folder
// that may drop records, once no write has succeeded for Options.DropAfter. It returns the
// files whose records must be dropped.
func (w *Writer) waitForRoom(files Files) (full Files) {
	for {
		full = 0
		mustWait := w.commitErr != nil
		for _, f := range w.files {
			switch {
			case files&f.kind == 0 || !f.folder.full(w.o.Buffer):
			case f.folder.mayDrop && time.Since(f.folder.progress) >= w.o.DropAfter:
				full |= f.kind
			default:
				mustWait = true
			}
		}
		if !mustWait || w.isInterrupted {
			return full
		}
		room := w.room.Next()
		w.mu.Unlock()
		w.sleep(retryInterval, room)
		w.mu.Lock()
	}
}

// sleep waits until room is signalled or the limit has passed.
func (w *Writer) sleep(limit time.Duration, room <-chan struct{}) {
	if w.o.Blocked != nil {
		w.o.Blocked.Start()
		defer w.o.Blocked.Stop()
	}
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-room:
	case <-timer.C:
	}
}
