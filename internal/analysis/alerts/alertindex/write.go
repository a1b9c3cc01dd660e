package alertindex

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"testudo/internal/installation/diskreserve"
	"testudo/internal/platform/blockgzip"
	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/throttle"
)

// This file completes the index of one file. It reads only the blocks that Notes or a Packing lack.

var (
	errUnreadable = errors.New("the file can't be read in blocks")
	errUnopened   = fmt.Errorf("%w: it can't be opened", errUnreadable)
	// errPaused ends a long look at a growing file, so that its lag is measured again, and other files get a turn.
	errPaused = errors.New("the indexing goes on later")
)

// openIndex opens the index for appending. It replaces one that doesn't fit the file, so that
// searches that have it open keep its old content.
func (f *File) openIndex() (*os.File, error) {
	path := f.dir.indexPath(f.ID, f.Compressed)
	if len(f.Blocks) > 0 {
		if err := os.Truncate(path, f.indexEnd); err != nil { // a crash may have left a part of a record
			return nil, err
		}
		return os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	}
	if err := fileowner.Mkdir(filepath.Dir(path), 0o750); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	f.dropIndex()
	return f.createIndex(path)
}

// createIndex creates a file with the head of f's index.
func (f *File) createIndex(path string) (*os.File, error) {
	out, err := fileowner.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o640)
	if err != nil {
		return nil, err
	}
	if _, err := out.Write(f.head()); err != nil {
		return nil, errors.Join(err, out.Close())
	}
	return out, nil
}

// writer appends the records that a file's index lacks.
type writer struct {
	file      *File
	out       *os.File
	isGrowing bool
	pacer     *throttle.Pacer
	reader    *Reader
	progress  func(left int64) // gets the bytes of text that still lack an index

	began  time.Time
	at     int64 // the end of the last indexed block
	record []byte
}

// block is a block on its way into the index.
type block struct {
	Reader
	extent Extent
	number int
}

func (w *writer) append(e *Extent, body []byte) error {
	if !diskreserve.Of(w.out).AllowsMaintenance() {
		return diskreserve.ErrReached
	}
	w.record = appendRecord(w.record[:0], e, body)
	if _, err := w.out.Write(w.record); err != nil {
		return fmt.Errorf("index %s: %w", w.file.dir.Name(w.file.ID), err)
	}
	w.at = e.End()
	if w.file.Compressed {
		w.progress((w.file.Stored - e.packed.Offset) * usualRatio)
	} else {
		w.progress(w.file.Stored - w.at)
	}
	return nil
}

func (w *writer) appendBlock(b *block) error { return w.append(&b.extent, b.body) }

// writePlain takes each block from the notes if they have it, and otherwise from the file.
func (w *writer) writePlain(ctx context.Context, notes *Notes) error {
	for w.file.lacksIndex(w.at, w.isGrowing) {
		start := w.at
		err := w.writeNoted(notes)
		if err == nil && w.at == start {
			err = w.writeUnnoted(ctx, notes)
		}
		if err != nil || w.at == start {
			return err
		}
	}
	return nil
}

// lacksIndex reports whether a plain file has a block after an offset.
func (f *File) lacksIndex(offset int64, isGrowing bool) bool {
	if isGrowing {
		return f.Stored-offset >= blockgzip.BlockSize
	}
	return f.Stored > offset
}

// writeNoted appends the next block, if the notes have it.
func (w *writer) writeNoted(notes *Notes) error {
	pieces := notes.block(w.at)
	if pieces == nil {
		return nil
	}
	e, ok := w.reader.assemble(w.file, w.at, pieces)
	if !ok {
		return nil
	}
	return w.append(&e, w.reader.body)
}

// writeUnnoted reads the next block, and all that follow up to one that the notes have.
func (w *writer) writeUnnoted(ctx context.Context, notes *Notes) error {
	start := w.at
	stream := w.file.From(start, w.isGrowing)
	read := func(b *block) error {
		if !w.file.lacksIndex(stream.at, w.isGrowing) || stream.at > start && notes.block(stream.at) != nil {
			return io.EOF
		}
		if w.isGrowing && time.Since(w.began) > stepTime {
			return errPaused
		}
		err := b.read(stream)
		if err == nil && w.isGrowing && b.extent.Size < blockgzip.BlockSize {
			return io.EOF
		}
		return err
	}
	build := func(b *block) error {
		b.buildWhole(&b.extent)
		return nil
	}
	return w.runPipeline(ctx, read, build)
}

// runPipeline reads blocks, builds their records in parallel, and appends these in order.
func (w *writer) runPipeline(ctx context.Context, read, build func(*block) error) error {
	building := throttle.Stage[block]{Do: build, IsParallel: true}
	appending := throttle.Stage[block]{Do: w.appendBlock}
	return throttle.Pipeline(ctx, w.pacer, read, building, appending)
}

func (b *block) read(stream *Stream) (err error) {
	b.extent, err = stream.Next(&b.Reader)
	if err != nil && !errors.Is(err, io.EOF) {
		return errUnreadable
	}
	return err
}

// writeCompressed takes the records from the index of the file's plain form where it can. It inflates
// the whole file only if packing, which may be nil, doesn't list its blocks.
func (w *writer) writeCompressed(ctx context.Context, packing *Packing) error {
	f := w.file
	plain := &File{}
	plain.readIndex(f.dir.indexPath(f.ID, false), nil)
	defer plain.Close()
	isListed := packing.describes(f)
	stream := f.Rest(false)
	count := 0
	next := func(b *block) error {
		b.number = count
		count++
		if isListed {
			return packing.fill(b)
		}
		err := b.read(stream)
		if err == nil && b.extent.packed.Size == 0 && b.number > 2 {
			return errUnreadable
		}
		return err
	}
	build := func(b *block) error {
		if b.copyFrom(plain) {
			return nil
		}
		if isListed && b.ReadText(f, &b.extent) != nil {
			return errUnreadable
		}
		b.buildWhole(&b.extent)
		return nil
	}
	err := w.runPipeline(ctx, next, build)
	if err != nil {
		return err
	}
	_, err = w.out.WriteString(endMark)
	return err
}

// copyFrom takes b's body from the index of another form of its file, if that has the same block.
func (b *block) copyFrom(other *File) bool {
	if b.number >= len(other.Blocks) {
		return false
	}
	old, e := &other.Blocks[b.number], &b.extent
	e.Oldest, e.Newest = old.Oldest, old.Newest
	return old.Size == e.Size && old.textSum == e.textSum && b.readBody(other, old)
}

// Packing lists the blocks of a file while it is compressed; see Indexer.NoteCompressed.
type Packing struct {
	blocks []Extent
	size   int64
	file   fs.FileInfo // the compressed one
}

// Add adds the next block.
func (p *Packing) Add(text []byte, at blockgzip.Span) {
	e := Extent{Start: p.size, packed: at}
	e.describe(text)
	p.blocks = append(p.blocks, e)
	p.size = e.End()
}

func (p *Packing) describes(f *File) bool {
	return p != nil && p.file != nil && p.file.Size() == f.Stored && p.file.ModTime().Equal(f.Changed)
}

func (p *Packing) fill(b *block) error {
	if b.number == len(p.blocks) {
		return io.EOF
	}
	b.extent = p.blocks[b.number]
	return nil
}
