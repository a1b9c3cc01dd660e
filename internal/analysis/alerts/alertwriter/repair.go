package alertwriter

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
)

// repair deals with a record that a crash left unfinished at the end of a file. In a
// JSON file it truncates the partial line. In a text log it keeps the partial record
// and returns the newlines that the caller must append. The returned size excludes
// these newlines.
func (w *Writer) repair(f *file, open *os.File) (size int64, missing string, err error) {
	info, err := open.Stat()
	if err != nil || info.Size() == 0 {
		return 0, "", err
	}
	// After a crash, a file system may leave zeros in place of unwritten data.
	size, err = lastIndex(open, info.Size(), func(c byte) bool { return c != 0 })
	if err != nil {
		return 0, "", err
	}
	if f.series.Ext == "json" {
		size, err = lastIndex(open, size, func(c byte) bool { return c == '\n' })
	} else {
		missing, err = missingEnd(f, open, size)
	}
	if err != nil {
		return 0, "", err
	}
	if size < info.Size() {
		if err := open.Truncate(size); err != nil {
			return 0, "", fmt.Errorf("cut unfinished record: %w", err)
		}
	}
	if size < info.Size() || missing != "" {
		w.o.Log.Warn("Repaired an unfinished record at the end of a log file.",
			"path", open.Name(), "cut", info.Size()-size)
	}
	return size, missing, nil
}

// missingEnd returns the newlines that the last record lacks. Records end with a blank
// line in alerts.log, and with a single newline in the other logs.
func missingEnd(f *file, open io.ReaderAt, size int64) (string, error) {
	end := "\n"
	if f.kind == AlertsLog {
		end = "\n\n"
	}
	tail := make([]byte, min(size, int64(len(end))))
	if _, err := open.ReadAt(tail, size-int64(len(tail))); err != nil {
		return "", err
	}
	for missing := range len(end) {
		if bytes.HasSuffix(tail, []byte(end[missing:])) {
			return end[:missing], nil
		}
	}
	return end, nil
}

// lastIndex searches backwards from offset end for a byte that satisfies fits. It
// returns the offset just after that byte, or 0 if there is none.
func lastIndex(r io.ReaderAt, end int64, fits func(c byte) bool) (int64, error) {
	chunk := make([]byte, 64<<10)
	for end > 0 {
		start := max(0, end-int64(len(chunk)))
		part := chunk[:end-start]
		if _, err := r.ReadAt(part, start); err != nil && !errors.Is(err, io.EOF) {
			return 0, err
		}
		for i := len(part) - 1; i >= 0; i-- {
			if fits(part[i]) {
				return start + int64(i) + 1, nil
			}
		}
		end = start
	}
	return 0, nil
}
