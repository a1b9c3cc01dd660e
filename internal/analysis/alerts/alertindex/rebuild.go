package alertindex

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"slices"
	"time"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/installation/diskreserve"
)

// This file replaces the indexes that lack the values, such as those of Testudo 0.4. The old index
// answers and grows until the new one is whole and synced.

const (
	// draftSuffix marks the new index. A round deletes one that a crash has left.
	draftSuffix = ".new"

	rebuildRetry   = time.Hour
	rebuildRecheck = 24 * time.Hour // a restore may bring an old index back
)

// rebuildOutdated rebuilds indexes for about stepTime: those of the alerts first, and the newest
// first. It reports whether it got to all files.
func (x *Indexer) rebuildOutdated(ctx context.Context) (isDone bool) {
	end := time.Now().Add(stepTime)
	for _, s := range x.filesToCheck() {
		if ctx.Err() != nil || time.Now().After(end) {
			return false
		}
		err := x.rebuild(ctx, s)
		if err == nil || ctx.Err() != nil {
			continue
		}
		s.rebuildAt = time.Now().Add(rebuildRetry)
		if !errors.Is(err, diskreserve.ErrReached) { // the node reports its full disk
			x.Log.Warn("Can't rebuild an outdated search index, so some searches stay slow; retrying in an hour.",
				slog.String("file", s.dir.StoredName(s.id)), slog.Any("err", err))
		}
	}
	return ctx.Err() == nil
}

// filesToCheck returns the files whose index may be outdated, in the order of rebuildOutdated.
func (x *Indexer) filesToCheck() (files []*fileState) {
	defer x.lock()()
	for _, d := range x.dirs() {
		var ids []dayfile.ID
		for key, s := range x.files {
			if key.dir == d && !time.Now().Before(s.rebuildAt) {
				ids = append(ids, key.id)
			}
		}
		slices.SortFunc(ids, dayfile.ID.Compare)
		for _, id := range slices.Backward(ids) {
			files = append(files, x.files[fileKey{d, id}])
		}
	}
	return files
}

// rebuild replaces the index of a file if it is outdated. The next round checks the file again,
// because it may have been compressed meanwhile.
func (x *Indexer) rebuild(ctx context.Context, s *fileState) error {
	f, err := s.dir.Open(s.id)
	if err != nil {
		return nil // it was deleted, or searches report it
	}
	defer f.Close()
	f.ReadIndex()
	if !f.isOutdated() {
		s.rebuildAt = time.Now().Add(rebuildRecheck)
		return nil
	}

	draft := s.dir.indexPath(f.ID, f.Compressed) + draftSuffix
	out, err := f.createIndex(draft)
	if err != nil {
		return err
	}
	defer os.Remove(draft) // unless it has been renamed
	defer out.Close()      // it is synced, or isn't used
	w := writer{file: f, out: out, pacer: x.Pacer, progress: func(int64) {}}
	if err := w.rewrite(ctx, f.Blocks); err != nil {
		return err
	}
	if err := out.Sync(); err != nil { // now, so that the file's new records wait only for the rest
		return err
	}
	s.busy.Lock()
	defer s.busy.Unlock()
	return w.replaceIndex(ctx)
}

// isOutdated reports whether the first or the last block lacks the values. The last one does if
// an earlier release has continued the index.
func (f *File) isOutdated() bool {
	if len(f.Blocks) == 0 {
		return false
	}
	var r Reader
	isCurrent := func(e *Extent) bool { return r.readBody(f, e) && r.block.hasValues }
	return !isCurrent(&f.Blocks[0]) || !isCurrent(&f.Blocks[len(f.Blocks)-1])
}

// rewrite appends a record with values for each of some indexed blocks of w.file.
func (w *writer) rewrite(ctx context.Context, blocks []Extent) error {
	next := func(b *block) error {
		if len(blocks) == 0 {
			return io.EOF
		}
		b.extent = blocks[0]
		blocks = blocks[1:]
		return nil
	}
	build := func(b *block) error {
		if b.readBody(w.file, &b.extent) && b.block.hasValues {
			return nil
		}
		if err := b.ReadText(w.file, &b.extent); err != nil {
			return err
		}
		b.buildWhole(&b.extent)
		return nil
	}
	return w.runPipeline(ctx, next, build)
}

// replaceIndex adds the blocks that the old index has got during the rewrite, and puts the new index
// in its place. It does nothing if the file or the old index has been replaced. The caller holds
// fileState.busy.
func (w *writer) replaceIndex(ctx context.Context) error {
	old := w.file
	f, err := old.dir.Open(old.ID)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close()
	f.ReadIndex()
	count := len(old.Blocks)
	hasOnlyGrown := len(f.Blocks) >= count && slices.Equal(f.Blocks[:count], old.Blocks)
	if f.identity != old.identity || !hasOnlyGrown {
		return nil
	}

	w.file = f
	if err := w.rewrite(ctx, f.Blocks[count:]); err != nil {
		return err
	}
	if f.Compressed {
		if _, err := w.out.WriteString(endMark); err != nil {
			return err
		}
	}
	if err := w.out.Sync(); err != nil {
		return err
	}
	path := f.dir.indexPath(f.ID, f.Compressed)
	return os.Rename(path+draftSuffix, path)
}
