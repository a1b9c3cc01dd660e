package localfile

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"syscall"
	"time"

	"testudo/internal/platform/openfile"
)

const (
	maxFiles = 10_000 // maximum number of followed files

	pollTime      = 250 * time.Millisecond
	saveTime      = time.Second // minimum time between two saves of the positions
	readsPerRound = 16          // reads of one file before the other files get their turn

	// rotatedTime is how long a rotated file is still followed after its last change,
	// because a program keeps writing to it until it reopens its log.
	rotatedTime = 24 * time.Hour
	deletedTime = time.Minute
)

// fileID identifies a file by device and inode. It is unique only while the file exists.
type fileID struct {
	Device uint64 `json:"device"`
	Inode  uint64 `json:"inode"`
}

func idOf(info fs.FileInfo) fileID {
	s := info.Sys().(*syscall.Stat_t)
	return fileID{uint64(s.Dev), s.Ino} //nolint:unconvert // the type of Dev varies
}

// follower reads the files of all sections. Its methods run on one goroutine.
type follower struct {
	c *Collector
	positions
	open   []*tail
	buffer []byte

	s          *sender
	now        time.Time // when the round began
	isStarting bool      // no round has ended yet
	hasRun     bool      // Wazuh or Testudo before 0.3 ran here (there are alerts but no positions), so skip old lines
	isDirty    bool      // the positions differ from the saved ones
	cannotSave bool      // a save has failed in this round
	obstacles  []obstacle
	dirs       map[string]directory // cache of directory listings; see readDir
	reported   reporter
}

func (f *follower) run(ctx context.Context, s *sender) {
	defer func() {
		for len(f.open) > 0 {
			f.close(f.open[0])
		}
	}()
	f.s = s
	files := f.watchLocations()
	defer files.Close()
	var saved time.Time
	for ctx.Err() == nil && s.err == nil {
		more := f.round(time.Now())
		if f.isDirty && time.Since(saved) >= saveTime {
			f.checkpoint()
			saved = time.Now()
		}
		f.c.endInterval(f.now)
		if !more {
			f.waitForRound(ctx, files)
		}
	}
	if f.isDirty {
		f.checkpoint()
	}
}

// round reads the known files and looks for new ones. It reports whether there is more to read.
func (f *follower) round(now time.Time) (more bool) {
	f.now, f.obstacles, f.cannotSave, f.dirs = now, nil, false, map[string]directory{}
	behind := map[string]bool{}                           // paths with unread lines in an older rotated file; their newer files must wait
	for i := 0; i < len(f.Files) && f.s.err == nil; i++ { // poll may append files
		if t := f.Files[i]; t.section != nil && f.poll(t, behind[t.Path]) {
			behind[t.Path] = true
		}
	}
	if f.s.err != nil {
		return false
	}
	known := len(f.Files)
	f.scan(f.c.sections)
	more = len(behind) > 0 || len(f.Files) > known
	f.dropDone()
	f.Scanned, f.isStarting = now, false
	f.reported.update(f.c, fileUnreadable, f.obstacles)
	return more
}

// poll reads the new lines of one file, and reports whether there are more. If mustWait is
// set, it reads no lines. It still checks whether the file was rotated, so that scan
// doesn't work with an outdated inode.
func (f *follower) poll(t *tail, mustWait bool) (more bool) {
	saved := t.Saved
	defer func() { f.isDirty = f.isDirty || t.Saved != saved }()
	info, err := f.stat(t)
	if err == nil && !t.isDone && (info.Size() != t.size || !info.ModTime().Equal(t.Modified)) {
		more, err = f.drain(t, info, mustWait)
	}
	switch {
	case errors.Is(err, errTruncated):
		f.truncated(t)
		return !t.isDone
	case errors.Is(err, fs.ErrNotExist): // the file has just been moved; the next round looks for it
	case err != nil:
		f.obstacles = append(f.obstacles, obstacleAt(t.Name, err))
		return false
	case t.Rotated && !more && !t.isDone:
		idle := f.now.Sub(t.active)
		isDeleted := info.Sys().(*syscall.Stat_t).Nlink == 0
		t.isDone = idle > rotatedTime || (isDeleted || t.isPacked) && idle > deletedTime
	case !t.Rotated:
		t.Seen = f.now
	}
	if !more {
		t.sendWaiting(f.s, f.now)
	}
	return more
}

// drain reads a file that has changed.
func (f *follower) drain(t *tail, info fs.FileInfo, mustWait bool) (more bool, err error) {
	if err := f.reopen(t); err != nil {
		return false, err
	}
	// Look for rotated files that were missed. A matching checksum doesn't rule out a
	// rotation if nothing has been read yet, or if every file of the log starts with the
	// same header.
	if (t.isBacklog || t.at.Offset == 0) && !t.Rotated && t.at.isIn(t.file) {
		f.adoptMissed(t, "")
	}
	if mustWait {
		if !t.at.isIn(t.file) {
			return false, errTruncated
		}
		return true, nil
	}
	if limit := t.section.MaxSize; t.isBacklog && limit > 0 && info.Size()-t.at.Offset > limit && t.at.isIn(t.file) {
		f.c.note(t.out, overSize, slog.Int64("bytes", info.Size()-limit-t.at.Offset))
		t.seek(info.Size() - limit)
	}
	if t.source == "" && f.c.o.Spool != nil && !f.cannotSave {
		f.checkpoint() // the spool can only hold positions of files that layout.LogPositions lists
		f.cannotSave = f.isDirty
	}
	t.isBacklog, t.size, more = false, -1, true
	for i := 0; i < readsPerRound && more && err == nil; i++ {
		more, err = t.read(f.s, f.buffer)
	}
	if err != nil {
		return false, err
	}
	t.active, t.Modified = time.Now(), info.ModTime()
	if !more {
		t.size = info.Size()
	}
	return more, nil
}

// reopen opens a tail's file if it is closed. It returns fs.ErrNotExist if t.Name now
// refers to a different file.
func (f *follower) reopen(t *tail) error {
	if t.file != nil {
		return nil
	}
	if len(f.open) >= f.c.o.MaxOpen {
		f.close(slices.MinFunc(f.open, func(a, b *tail) int { return a.active.Compare(b.active) }))
	}
	file, info, err := openfile.Regular(os.OpenFile, t.Name)
	if err != nil {
		return err
	}
	if idOf(info) != t.ID {
		return errors.Join(fs.ErrNotExist, file.Close())
	}
	if t.file, t.isPacked, err = f.unpack(file); err == nil {
		f.open = append(f.open, t)
	}
	return err
}

func (f *follower) close(t *tail) {
	if t.file != nil {
		_ = t.file.Close() // the file is read-only, so the error doesn't matter
		t.file, f.open = nil, slices.DeleteFunc(f.open, func(other *tail) bool { return other == t })
	}
}

// dropDone forgets the tails that are done, and the statistics of paths without a tail.
func (f *follower) dropDone() {
	var paths []string
	f.Files = slices.DeleteFunc(f.Files, func(t *tail) bool {
		if t.isDone {
			f.close(t)
			paths, f.isDirty = append(paths, t.Path), true
		}
		return t.isDone
	})
	for _, path := range paths {
		f.release(path)
	}
}

// release removes a path from the statistics unless a tail still uses it.
func (f *follower) release(path string) {
	if !slices.ContainsFunc(f.Files, func(t *tail) bool { return t.Path == path }) {
		f.c.mu.Lock()
		defer f.c.mu.Unlock()
		delete(f.c.outlets, path)
	}
}
