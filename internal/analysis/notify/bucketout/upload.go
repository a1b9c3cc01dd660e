package bucketout

import (
	"cmp"
	"context"
	"errors"
	"io"
	"runtime"
	"slices"
	"sync"
	"time"

	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/platform/blockgzip"
)

const (
	// pieceBlocks is part of the states' format: a repeated span must give the same pieces.
	pieceBlocks = 8
	// stepBlocks bounds the memory of a step, and how long new records wait for a backlog.
	stepBlocks = 8 * pieceBlocks
)

// step uploads the beginning of a span. A file that can't be read is no error; see file.failure.
func (u *Uploader) step(ctx context.Context, f *file, s *span) error {
	f.failure = u.openSpan(f, s)
	f.failedAt = time.Now()
	if s.section == nil {
		return nil
	}
	if err := u.save(f); err != nil {
		return err
	}
	blocks, readErr := u.pack(s)
	err := u.addPieces(ctx, f, s, blocks)
	switch {
	case err != nil:
	case errors.Is(readErr, io.EOF) && s.From < s.To && s.source.Compressed:
		f.endAt(s)
	case s.From >= s.To:
		s.close()
		f.Spans = slices.DeleteFunc(f.Spans, func(other *span) bool { return other == s })
	case readErr != nil:
		if isDamage(s.source, readErr) && !f.isDamaged {
			f.isDamaged = true
			f.Size = max(f.Size, s.From+1) // so that links to it reveal the hole
			u.report.Lost(u.dir.StoredName(f.File), readErr)
		}
		s.close()
		f.failure = readErr
	}
	saveErr := u.save(f)
	return cmp.Or(err, saveErr)
}

// endAt records that a span has reached the end of a compressed file.
func (f *file) endAt(s *span) {
	f.Size = s.section.Reached()
	f.cutAt(f.Size)
}

// openSpan opens the span's file, unless the span is void because the file has changed.
func (u *Uploader) openSpan(f *file, s *span) error {
	if s.section != nil {
		return nil
	}
	source, err := u.dir.Open(f.File)
	if err != nil {
		return err
	}
	current, err := u.follow(source)
	if current != f || !slices.Contains(f.Spans, s) {
		source.Close()
		return err
	}
	if s.To-s.From >= blockgzip.BlockSize {
		u.indexes.ReadIndex(source)
	}
	s.Indexed = cmp.Or(s.Indexed, new(source.Indexed()))
	s.source = source
	s.section = source.Section(s.Block, s.From, s.To)
	return nil
}

// packer holds the buffers of one goroutine.
type packer struct {
	alertindex.Reader
	alertbucket.Packer
}

var packers = sync.Pool{New: func() any { return new(packer) }}

// pack compresses the next blocks of a span. It leaves half of the processors to the analysis, while
// that runs. It returns the blocks before an error too.
func (u *Uploader) pack(s *span) (blocks []alertbucket.Packed, err error) {
	blocks = make([]alertbucket.Packed, 0, stepBlocks)
	var mu sync.Mutex
	next := func(p *packer) (slot *alertbucket.Packed, e alertindex.Extent) {
		mu.Lock()
		defer mu.Unlock()
		if err != nil || len(blocks) == stepBlocks {
			return nil, e
		}
		if e, err = s.section.Next(&p.Reader); err != nil {
			return nil, e
		}
		blocks = blocks[:len(blocks)+1]
		return &blocks[len(blocks)-1], e
	}

	workers := int64(runtime.GOMAXPROCS(0))
	if !u.isFlushing {
		workers = (workers + 1) / 2
	}
	var packing sync.WaitGroup
	for range min(workers, (s.To-s.From)/blockgzip.BlockSize+1) {
		packing.Go(func() {
			p := packers.Get().(*packer)
			defer packers.Put(p)
			for slot, e := next(p); slot != nil; slot, e = next(p) {
				table := p.Table(s.source, e, *s.Indexed)
				*slot = p.Pack(p.Text(), table)
				runtime.Gosched()
			}
		})
	}
	packing.Wait()
	return blocks, err
}

// addPieces uploads blocks, and moves the span's start past the pieces before the first failure.
func (u *Uploader) addPieces(ctx context.Context, f *file, s *span, blocks []alertbucket.Packed) error {
	type attempt struct {
		piece *alertbucket.Draft
		next  int64 // the batch of the following piece
		err   error
	}
	attempts := make([]*attempt, 0, stepBlocks/pieceBlocks)
	var adding sync.WaitGroup
	from := s.From
	batch := u.batchOf(f, s)
	for group := range slices.Chunk(blocks, pieceBlocks) {
		a := new(attempt)
		start, own := from, batch
		adding.Go(func() {
			piece, content := alertbucket.NewPiece(own, start, group, *f.Previous, s.Settled)
			a.piece = piece
			a.err = u.add(ctx, piece.Name(), content)
		})
		for _, block := range group {
			from += int64(block.Size)
		}
		if from/batchText > start/batchText {
			batch.Start = from
		}
		a.next = batch.Start
		attempts = append(attempts, a)
	}
	adding.Wait()

	for _, a := range attempts {
		if a.err != nil {
			return a.err
		}
		u.report.Sent(a.piece.Rows)
		if f.run == s.Run && f.batch == s.Batch {
			f.batch = a.next
		}
		// The process that has planned an inherited span may have continued its batch, before a restore.
		mayContinue := s.planned.IsZero() && !s.isOpenEnded() && a.piece.To >= s.To
		s.From = a.piece.To
		s.Block = a.piece.To
		s.Batch = a.next
		u.remember(a.piece, mayContinue)
	}
	return nil
}

func (u *Uploader) batchOf(f *file, s *span) alertbucket.Batch {
	return alertbucket.Batch{
		Folder: u.folder,
		File:   dayfile.ID{Day: f.File.Day, Number: s.Number},
		Start:  s.Batch,
		Key:    f.Key,
		Run:    s.Run,
	}
}

// remember keeps the index of a piece for its batch's summary, if this process knows the whole batch.
func (u *Uploader) remember(piece *alertbucket.Draft, mayContinue bool) {
	switch draft := u.drafts[piece.Batch]; {
	case mayContinue:
		delete(u.drafts, piece.Batch)
	case piece.From == piece.Start:
		u.drafts[piece.Batch] = piece
	case draft != nil:
		draft.Extend(piece)
	}
}

// summarise uploads the summaries of the batches that get no more pieces.
func (u *Uploader) summarise(ctx context.Context) error {
	for batch, draft := range u.drafts {
		f := u.files[batch.File]
		isKnown := f != nil && f.Key == batch.Key // a file that comes back may continue its batch
		if isKnown && f.continues(batch) {
			continue
		}
		if isKnown && draft.Pieces > 1 {
			name, content := draft.Summary()
			if err := u.add(ctx, name, content); err != nil {
				return err
			}
		}
		delete(u.drafts, batch)
	}
	return nil
}

func (f *file) continues(b alertbucket.Batch) bool {
	isLive := f.pieces > 0 && f.run == b.Run && f.batch == b.Start
	return isLive || slices.ContainsFunc(f.Spans, func(s *span) bool { return s.Run == b.Run && s.Batch == b.Start })
}
