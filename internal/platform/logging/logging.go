// Package logging writes a node's log in the line format of Wazuh's cluster.log
// (docs/reference/log-lines.md):
//
//	2026/11/22 11:29:01 INFO: [Worker w1] [Integrity check] Finished in 0.008s. key="a value"
//
// It is a slog handler. The bracketed fields come from the Tag and Task attributes, and
// other attributes follow the message. The level can change at run time, each record is
// a single write, and the file is rotated at local midnight. All text is escaped, so
// that a peer can't forge or hide a line.
package logging

import (
	"cmp"
	"fmt"
	"io"
	"log/slog"
	"os"
	"sync"
	"time"

	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/openfile"
)

// LevelDebug2 is the level below debug, for details that only developers need.
const LevelDebug2 = slog.Level(-8)

// Level returns the level for a number of debug flags: info for 0, debug for 1, and
// debug2 for 2 or more.
func Level(debug int) slog.Level {
	switch {
	case debug <= 0:
		return slog.LevelInfo
	case debug == 1:
		return slog.LevelDebug
	}
	return LevelDebug2
}

// Options configures a Log.
type Options struct {
	Path   string         // the log file; empty for none
	Stderr bool           // copy every line to stderr, not only when writing to the file fails
	JSON   bool           // write one JSON object per line instead of text
	Level  *slog.LevelVar // minimum level, which may change at any time; nil means info

	// Archive is the directory that receives the rotated file at midnight, as
	// YYYY/Mon/NAME-DD.gz. If it is empty, the log isn't rotated.
	Archive string

	// If MaxSize is positive, the file is rotated when it reaches this many bytes, instead
	// of at midnight. A day's archives are then numbered: NAME-DD_N.gz.
	MaxSize int64

	// Mode is the mode of the log file; 0 means 0660.
	Mode os.FileMode

	// MayHang keeps an output that hangs from holding up the callers. Up to 1 MiB of lines then wait
	// in memory. While the file hangs, they go to standard error too.
	MayHang bool

	// Report, if set, replaces this log for errors of rotation and for the number of dropped lines.
	Report *slog.Logger

	// Count, if set, is called with the level of each record written. It must be fast
	// and must not log.
	Count func(level string)

	// Rewrite, when set, edits each line before it is written. It must not log.
	Rewrite func(line string) string
}

// Log is an open log. It is safe for concurrent use.
type Log struct {
	o      Options
	logger *slog.Logger
	wake   chan struct{} // signals Run that a rotated file needs compressing

	toFile, toStderr queue // used with Options.MayHang

	mu       sync.Mutex
	file     *os.File  // nil when there is no path, or when closed
	boundary time.Time // the open file isn't rotated before this time, normally a midnight
	size     int64     // bytes in the open file
	torn     bool      // the last write failed in the middle of a line
}

// Open opens the log file, creating it if necessary.
func Open(o Options) (*Log, error) {
	if o.Level == nil {
		o.Level = new(slog.LevelVar)
	}
	if o.Mode == 0 {
		o.Mode = 0o660
	}
	l := &Log{o: o, wake: make(chan struct{}, 1)}
	l.toFile.write = l.writeFile
	l.toFile.dropped = l.reportDropped
	l.toStderr.write = writeStderr
	if o.Path != "" {
		file, boundary, err := openFile(o)
		if err != nil {
			return nil, err
		}
		l.useLocked(file, boundary)
	}
	l.logger = slog.New(&handler{out: l, level: o.Level, json: o.JSON, count: o.Count})
	return l, nil
}

// NewHandler returns a handler that writes to w in the same format as a Log. It calls Write
// once per record, and never concurrently.
func NewHandler(w io.Writer, level slog.Leveler, json bool) slog.Handler { //nolint:misspell // the name is slog's
	return &handler{out: &writer{w: w}, level: level, json: json}
}

// Logger returns the logger that writes to this log.
func (l *Log) Logger() *slog.Logger { return l.logger }

// Reopen opens the log's path again, for use after another program has moved the file.
// If that fails, the old file stays in use.
func (l *Log) Reopen() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.file == nil {
		return nil
	}
	return l.reopenLocked()
}

// Close writes the waiting lines, and closes the file. Later records go to standard error if
// Options.Stderr is set, and are discarded otherwise.
func (l *Log) Close() error {
	l.toFile.wait()
	l.toStderr.wait()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.file == nil {
		return nil
	}
	err := l.file.Close()
	l.file = nil
	return err
}

// WriteLines appends whole lines in the caller's own format, with a single write. If
// that fails, they go to standard error.
func (l *Log) WriteLines(lines []byte) error { return l.writeLine(lines) }

// writeLine writes one whole line, which ends with a newline.
func (l *Log) writeLine(line []byte) error {
	if l.o.Rewrite != nil {
		line = []byte(l.o.Rewrite(string(line)))
	}
	isWritten, err := l.writeTo(&l.toFile, line)
	// Fall back to standard error: the operator needs the log most when the disk is full or hangs.
	if l.o.Stderr || !isWritten || err != nil {
		_, _ = l.writeTo(&l.toStderr, line) // if standard error is closed, there is nowhere to report that
	}
	return err
}

func (l *Log) writeTo(output *queue, line []byte) (isWritten bool, err error) {
	if l.o.MayHang {
		return output.add(line)
	}
	return true, output.write(line)
}

func (l *Log) reportDropped(lines int) {
	cmp.Or(l.o.Report, l.logger).Warn("Log lines were dropped while their file hung; standard error may have them.",
		slog.String("file", l.o.Path), slog.Int("lines", lines))
}

func writeStderr(line []byte) error {
	_, err := os.Stderr.Write(line)
	return err
}

func (l *Log) writeFile(line []byte) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.file == nil {
		return nil
	}
	if !openfile.HasName(l.file, l.o.Path) {
		_ = l.reopenLocked() // on failure the old file stays in use, and the next line tries again
	}
	if now := time.Now(); l.o.Archive != "" && l.dueLocked(now) {
		l.rotateLocked(now)
	}
	return l.appendLocked(line)
}

func (l *Log) appendLocked(line []byte) error {
	if l.torn {
		if _, err := l.file.Write([]byte{'\n'}); err != nil {
			return err
		}
		l.torn = false
	}
	n, err := l.file.Write(line)
	l.size += int64(n)
	l.torn = err != nil && n > 0
	return err
}

// useLocked switches the log's output to file.
func (l *Log) useLocked(file *os.File, boundary time.Time) {
	l.file, l.boundary, l.size, l.torn = file, boundary, 0, false
	if l.o.MaxSize > 0 {
		l.boundary = time.Time{}
	}
	if info, err := file.Stat(); err == nil {
		l.size = info.Size()
	}
}

func (l *Log) reopenLocked() error {
	file, boundary, err := openFile(l.o)
	if err != nil {
		return err
	}
	old := l.file
	l.useLocked(file, boundary)
	if err := old.Close(); err != nil {
		return fmt.Errorf("close log %s: %w", l.o.Path, err)
	}
	return nil
}

// openFile opens the log for appending. boundary is the first midnight after the file
// was last written.
func openFile(o Options) (file *os.File, boundary time.Time, err error) {
	before, statErr := os.Lstat(o.Path)
	file, err = fileowner.OpenFile(o.Path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, o.Mode)
	if err != nil {
		return nil, time.Time{}, fmt.Errorf("open log: %w", err)
	}
	last := time.Now()
	if statErr == nil && before.Mode().IsRegular() && before.Size() > 0 && before.ModTime().Before(last) {
		last = before.ModTime()
	}
	// If the path is a symbolic link or a device, the operator set that up on purpose,
	// so leave its mode alone.
	if statErr != nil || before.Mode().IsRegular() {
		_ = file.Chmod(o.Mode) // a log of another user in our group can't be changed, but is still writable
	}
	return file, midnightAfter(last), nil
}

// midnightAfter returns the first local midnight after t.
func midnightAfter(t time.Time) time.Time {
	y, m, d := t.Local().Date()
	return time.Date(y, m, d+1, 0, 0, 0, 0, time.Local)
}

// writer is the output of a handler from NewHandler. It writes one line at a time.
type writer struct {
	mu sync.Mutex
	w  io.Writer
}

func (w *writer) writeLine(line []byte) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	_, err := w.w.Write(line)
	return err
}

// OrDiscard returns log, or a logger that discards everything if log is nil.
func OrDiscard(log *slog.Logger) *slog.Logger { return cmp.Or(log, slog.New(slog.DiscardHandler)) }
