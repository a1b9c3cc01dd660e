package logging

import (
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sort"
	"strconv"
	"strings"
	"time"

	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/openfile"
	"testudo/internal/platform/wakeup"
)

const (
	// retryRotation is the delay before a failed rotation is retried.
	retryRotation = time.Minute
	// longestWait is the longest that Run sleeps before it checks the time again. It
	// doesn't sleep straight until midnight, because the wall clock may be changed.
	longestWait = time.Minute
	dayFormat   = "2006-01-02"
)

// Run rotates the log when it is due and compresses the rotated files, including any
// left by an earlier process, until ctx ends. If Options has no Path or no Archive, Run
// only waits for ctx.
func (l *Log) Run(ctx context.Context) error {
	if l.o.Path == "" || l.o.Archive == "" {
		<-ctx.Done()
		return nil
	}
	var trouble Recurring
	for {
		l.rotateWhenDue()
		l.report(&trouble, l.compressAll(ctx)) //nolint:contextcheck // logging a line needs no context
		timer := time.NewTimer(l.untilRotation())
		select {
		case <-ctx.Done(): // an interrupted compression is redone at the next start
			timer.Stop()
			return nil
		case <-timer.C:
		case <-l.wake:
			timer.Stop()
		}
	}
}

func (l *Log) report(trouble *Recurring, err error) {
	log := cmp.Or(l.o.Report, l.logger)
	switch {
	case err == nil:
		trouble.Recovered(log, "Log rotation works again.")
	case !errors.Is(err, context.Canceled):
		trouble.Fail(log, slog.LevelError, "Error rotating the log.", slog.Any("err", err))
	}
}

func (l *Log) untilRotation() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.file == nil || l.o.MaxSize > 0 {
		return longestWait
	}
	return min(max(time.Until(l.boundary), time.Millisecond), longestWait)
}

func (l *Log) rotateWhenDue() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if now := time.Now(); l.file != nil && l.dueLocked(now) {
		l.rotateLocked(now)
	}
}

func (l *Log) dueLocked(now time.Time) bool {
	return !now.Before(l.boundary) && l.size >= l.o.MaxSize
}

// rotateLocked renames the file to include its date and opens a new one. It runs
// between two writes, so it never splits a line. If it fails, the old file stays in use
// for another minute.
func (l *Log) rotateLocked(now time.Time) {
	if err := l.moveAsideLocked(); err != nil {
		l.boundary = now.Add(retryRotation)
		return
	}
	wakeup.Notify(l.wake)
}

func (l *Log) moveAsideLocked() error {
	open, err := l.file.Stat()
	if err != nil {
		return err
	}
	if !openfile.HasName(l.file, l.o.Path) || open.Size() == 0 {
		return l.reopenLocked() // don't rotate a file that is empty or that another program has moved
	}
	day := l.boundary.AddDate(0, 0, -1)
	if l.o.MaxSize > 0 {
		day = time.Now()
	}
	name, err := l.rotatedName(day)
	if err != nil {
		return err
	}
	if err := os.Rename(l.o.Path, name); err != nil {
		return err
	}
	if err := l.reopenLocked(); err != nil {
		return errors.Join(err, os.Rename(name, l.o.Path))
	}
	return nil
}

// rotatedName returns an unused name of the form NAME.YYYY-MM-DD.NNN in the log's
// directory. The name sorts after that day's other uncompressed files, so that lines
// stay in order in the archive.
func (l *Log) rotatedName(day time.Time) (string, error) {
	waiting, err := l.rotatedFiles()
	if err != nil {
		return "", err
	}
	date, number := day.Format(dayFormat), 0
	for _, w := range waiting {
		if w.day.Format(dayFormat) == date {
			number = w.number + 1
		}
	}
	if number > 999 {
		return "", fmt.Errorf("move %s aside: too many files of %s wait to be compressed", l.o.Path, date)
	}
	return fmt.Sprintf("%s.%s.%03d", l.o.Path, date, number), nil
}

// rotatedFile is a log file that has been rotated but not yet compressed.
type rotatedFile struct {
	name   string
	day    time.Time
	number int
}

// rotatedFiles lists the rotated files that aren't compressed yet, oldest first.
func (l *Log) rotatedFiles() ([]rotatedFile, error) {
	names, err := filepath.Glob(globEscape(l.o.Path) + ".????-??-??.???")
	if err != nil {
		return nil, err
	}
	sort.Strings(names)
	var list []rotatedFile
	for _, name := range names {
		date, digits, _ := strings.Cut(name[len(l.o.Path)+1:], ".")
		day, err := time.ParseInLocation(dayFormat, date, time.Local)
		if err != nil {
			continue // not a rotated log
		}
		if number, err := strconv.ParseUint(digits, 10, 16); err == nil {
			list = append(list, rotatedFile{name, day, int(number)})
		}
	}
	return list, nil
}

// compressAll compresses every rotated file, oldest first.
func (l *Log) compressAll(ctx context.Context) error {
	waiting, err := l.rotatedFiles()
	if err != nil {
		return err
	}
	for _, w := range waiting {
		if err := l.compress(ctx, w.name, w.day); err != nil {
			return fmt.Errorf("compress %s: %w", w.name, err)
		}
	}
	return nil
}

// compress appends the named file to the day's archive as another gzip member, and then
// removes the file.
func (l *Log) compress(ctx context.Context, name string, day time.Time) error {
	month := filepath.Join(l.o.Archive, day.Format("2006"), day.Format("Jan"))
	if err := l.makeDirectories(month); err != nil {
		return err
	}
	target := l.archiveName(month, day)
	temporary := target + ".tmp"
	if err := l.writeCompressed(ctx, temporary, target, name); err != nil {
		return errors.Join(err, os.Remove(temporary))
	}
	if err := os.Rename(temporary, target); err != nil {
		return errors.Join(err, os.Remove(temporary))
	}
	return os.Remove(name)
}

// archiveName returns the path of the day's archive in the month's directory. If MaxSize is
// set, archives are numbered, and it returns the first unused name.
func (l *Log) archiveName(month string, day time.Time) string {
	stem := filepath.Join(month, fmt.Sprintf("%s-%02d", filepath.Base(l.o.Path), day.Day()))
	if l.o.MaxSize <= 0 {
		return stem + ".gz"
	}
	for number := 1; ; number++ {
		name := fmt.Sprintf("%s_%d.gz", stem, number)
		if _, err := os.Lstat(name); err != nil {
			return name
		}
	}
}

func (l *Log) writeCompressed(ctx context.Context, temporary, earlier, name string) (err error) {
	out, err := fileowner.OpenFile(temporary, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o640)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, out.Close()) }()
	_ = out.Chmod(0o640) // override the umask; some file systems have no modes
	if err := copyFile(ctx, out, earlier); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	z := gzip.NewWriter(out)
	if err := copyFile(ctx, z, name); err != nil {
		return err
	}
	if err := z.Close(); err != nil {
		return err
	}
	return out.Sync()
}

func copyFile(ctx context.Context, dst io.Writer, name string) error {
	src, err := os.Open(name)
	if err != nil {
		return err
	}
	defer src.Close()
	_, err = io.Copy(dst, lifecycle.Reader(ctx, src))
	return err
}

// makeDirectories creates path and its missing parents with mode 0750.
func (l *Log) makeDirectories(path string) error {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return nil
	}
	if parent := filepath.Dir(path); parent != path {
		if err := l.makeDirectories(parent); err != nil {
			return err
		}
	}
	if err := fileowner.Mkdir(path, 0o750); err != nil {
		if errors.Is(err, fs.ErrExist) {
			return nil
		}
		return err
	}
	return os.Chmod(path, 0o750)
}

// globEscape escapes the glob metacharacters in path.
func globEscape(path string) string {
	return strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`).Replace(path)
}
