package spool

import (
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"testudo/internal/platform/openfile"
)

// This file gets the outputs onto the disk, also after a failed sync.
//
// Linux reports a failed write once to each descriptor that was open at the time, and marks the pages as clean. So
// a second sync succeeds without writing anything, and so does the first sync of a newer descriptor, if another
// part of the node has synced the file meanwhile.

// lossMargin is how much older than its commit an alert can be while the analysis keeps up.
const lossMargin = time.Minute

// errForeign means that an output file has other data in place of an output.
var errForeign = errors.New("the file's content has changed")

// target is an output file of the commits in one commitFile. Only a checkpoint uses it once that is the previous one.
type target struct {
	path  string
	size  int64     // of the file, once the outputs are written
	since time.Time // of the first commit; after a failed sync, of the oldest alert that it can have lost

	// open was opened before the outputs were written, so it learns of every failure to store them. It is
	// nil if the file couldn't be opened, after a failure, and once the file is deleted.
	open      *os.File
	hasFailed bool // a sync has failed, and the outputs haven't been stored since
}

func openTarget(path string) *target {
	open, _, _ := openfile.Regular(os.OpenFile, path) // without it, secure writes the outputs again
	return &target{path: path, since: time.Now(), open: open}
}

func (t *target) close() {
	if t.open != nil {
		_ = t.open.Close() // it was only read
		t.open = nil
	}
}

// secure syncs an output file, and reports whether it had all its outputs by then. A file that was deleted
// or compressed needs nothing more. The caller holds checkpointing.
func (s *Spool) secure(t *target) (isWritten bool, err error) {
	if t.open != nil {
		isWritten = hasSize(t.path, t.size)
		err = SyncFile(t.open)
		if err != nil {
			s.noteFailedSync(t, err)
		} else if openfile.HasName(t.open, t.path) {
			return isWritten, nil
		}
		t.close() // a new file may have taken its name, and some of the outputs
	}

	isWritten = hasSize(t.path, t.size)
	err = rewriteOutputs(s.o.Home, t.path)
	if err != nil && !isGone(err) && !errors.Is(err, errForeign) {
		return false, err
	}
	if err != nil && t.hasFailed && filepath.Dir(t.path) != s.dir {
		s.o.Log.Error("Can't repair a log file after a disk error; its last records may be lost, and searches report a gap.",
			slog.String("path", t.path), slog.Any("err", err))
		s.o.Losses.NoteSince(t.since)
	}
	t.hasFailed = false
	return isWritten, nil
}

func (s *Spool) noteFailedSync(t *target, err error) {
	_, oldest := s.Backlogs(t.since)
	t.since = oldest.Add(-lossMargin)
	t.hasFailed = true
	s.rewrites.Fail(s.o.Log, slog.LevelWarn, "The disk failed to store a log file's last records; writing them again. Check the disk.",
		slog.Any("err", err))
}

// hasSize reports whether a file has at least the given size, or is gone.
func hasSize(path string, size int64) bool {
	info, err := os.Stat(path)
	if err != nil {
		return isGone(err)
	}
	return info.Size() >= size || !info.Mode().IsRegular()
}

// rewriteOutputs writes a file's outputs again, from both commit files, and syncs the file. It stops at the end
// of the file, because the caller of Commit appends the rest. It returns errForeign if it had to skip an output.
func rewriteOutputs(home, path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		return openfile.ErrNotRegular
	}
	commits, err := readCommits(os.OpenFile, home)
	if err != nil {
		return err
	}
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer file.Close()

	var skipped error
	for _, o := range outputsOf(commits) {
		if filepath.Join(home, o.Path) != filepath.Clean(path) {
			continue
		}
		err := o.rewrite(file)
		if errors.Is(err, errForeign) {
			skipped = err
		} else if err != nil {
			return err
		}
	}
	if err := SyncFile(file); err != nil {
		return err
	}
	return skipped
}

// rewrite writes the part of o.Data that lies within the file. It returns errForeign, and leaves the file
// alone, if somebody has replaced its content.
func (o Output) rewrite(file *os.File) error {
	written := make([]byte, len(o.Data))
	n, err := file.ReadAt(written, o.Offset)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if !o.matches(written[:n]) {
		return errForeign
	}
	_, err = file.WriteAt(o.Data[:n], o.Offset)
	return err
}

// isGone reports whether an error means that a path no longer names a regular file.
func isGone(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) || errors.Is(err, openfile.ErrNotRegular)
}
