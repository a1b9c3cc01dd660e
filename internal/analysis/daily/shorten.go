package daily

import (
	"bufio"
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/analysis/dayfile"
)

// A node without a limit of size can fill its disk with one file. This file saves most of its records.
// A crash meanwhile leaves zeros in place of the deleted ones.

// firstCut is the fraction of a file that shorten gives up first. Each further attempt doubles it.
const firstCut = 64

// shorten makes room for the compression of d's only file by deleting its oldest records. It
// returns false if the whole file must go, as on a file system without holes.
func (w *worker) shorten(ctx context.Context, d *day) (isDone bool, err error) {
	if d.Ext != "json" || len(d.parts) != 1 || d.parts[0].compressed {
		return false, nil
	}
	name := d.names()[0]
	file, err := os.OpenFile(w.path(name), os.O_RDWR|unix.O_NOFOLLOW, 0)
	if err != nil {
		return false, nil // a read-only file can still be deleted
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil || info.Sys().(*syscall.Stat_t).Nlink > 1 { // the other name may be a backup
		return false, err
	}

	hole, _ := file.Seek(0, unix.SEEK_DATA) // of an interrupted attempt; 0 after an error
	for cut := max(info.Size()/firstCut, hole, 1); ; cut = min(2*cut, cut+info.Size()/8+1) {
		start, at, exists := recordAfter(file, cut)
		if !exists {
			return false, nil
		}
		err := w.compressFrom(ctx, d, file, start, at)
		switch {
		case isDiskFull(err):
			continue
		case errors.Is(err, errors.ErrUnsupported):
			return false, nil
		case err != nil:
			return false, err
		}
		w.Log.Warn("Deleted the oldest records of a file, because the full disk had no room to compress it.",
			"path", name, "until", at.Format(dueFormat))
		return true, w.remove(name)
	}
}

// recordAfter returns the position and the time of the first record that begins after offset.
func recordAfter(file *os.File, offset int64) (start int64, at time.Time, exists bool) {
	const head = `{"timestamp":"2006-01-02T15:04:05.000-0700`
	lines := bufio.NewReader(io.NewSectionReader(file, offset, 1<<62))
	for start = offset; ; {
		line, err := lines.ReadString('\n')
		if err != nil {
			return 0, at, false
		}
		stamp, _, _ := strings.Cut(line, `",`)
		if at, err = time.Parse(head, stamp); err == nil && start > offset {
			return start, at, true
		}
		start += int64(len(line))
	}
}

// compressFrom frees the part of a file before the record at start, and compresses the rest.
func (w *worker) compressFrom(ctx context.Context, d *day, file *os.File, start int64, at time.Time) error {
	if err := w.remove(d.sumName(d.date)); err != nil {
		return err
	}
	w.removeIndexes(d)
	until := at.Truncate(time.Second).Add(time.Second)
	markErr := w.savePruned(d, dayfile.Pruned{Until: until, IsShortened: true})
	if markErr != nil && !isDiskFull(markErr) {
		return markErr
	}
	// Keep the line feed, so that the record stays readable after a crash.
	if err := unix.Fallocate(int(file.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, 0, start-1); err != nil {
		return err
	}
	if markErr != nil { // the next attempt may have room for it
		return markErr
	}
	_, err := w.pack(ctx, nil, d.names()[0]+".gz", file, io.NewSectionReader(file, start, 1<<62))
	return err
}
