package forward

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"

	"github.com/klauspost/compress/gzip"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/installation/diskreserve"
	"testudo/internal/platform/openfile"
)

const (
	readSize  = 64 << 10
	maxRecord = 8 << 20 // a longer record is cut into pieces, which are then unreadable
	headBytes = 128     // number of leading bytes used to identify a file

	// endOffset stands for the end of a file that couldn't be opened yet.
	endOffset = math.MaxInt64
)

// position is a place in the sequence of day files.
type position struct {
	File   string `json:"file"`   // relative to logs/alerts, without ".gz"; "" sorts before all files
	Offset int64  `json:"offset"` // byte offset in the uncompressed file
	// Head is the CRC-32 of the file's first headBytes, or of the bytes before Offset if
	// there are fewer. It reveals that a file was replaced by another of the same name.
	Head uint32 `json:"head"`
}

// reader returns the records of one source in order, from file to file.
type reader struct {
	dir    string // logs/alerts or logs/archives
	source Source
	lost   func(file string, err error) // reports that the rest of a file can't be read
	trail  *trail                       // nil if the reader only follows order
	order  fileOrder                    // as of the last listing

	delivered *delivered // the beginnings of files that open skips; may be nil

	began  position    // the start of the last record that next returned
	at     position    // just after the last record that next returned
	file   *os.File    // nil if at.File isn't open
	info   os.FileInfo // identity of file
	stream io.Reader   // file, or a decompressor that reads it
	start  []byte      // the first headBytes of the stream, as far as they have been consumed
	buffer []byte      // buffer[used:] has been read from the file, but not yet returned by next
	used   int
}

// list is like listFiles, and updates r.order.
func (r *reader) list() (names []string, unreadable []dayfile.Unreadable) {
	names, r.order, unreadable = listFiles(r.dir, r.source)
	return names, unreadable
}

// seekEnd moves past all existing alerts.
func (r *reader) seekEnd(ctx context.Context) error {
	r.close()
	names, _ := r.list() // ignore unreadable directories: the next method reports them
	r.at = position{File: findCurrent(r.dir, r.source, names), Offset: endOffset}
	if r.at.File == "" {
		r.at.Offset = 0
		return nil
	}
	return r.open(ctx)
}

// open opens the file at r.at and seeks to its offset. If the file has been replaced by
// another of the same name, it starts at offset 0.
func (r *reader) open(ctx context.Context) error {
	want := r.at
	if err := r.openStream(); err != nil {
		return err
	}
	err := r.skip(ctx, cmp.Or(want.Offset, r.delivered.of(want.File)))
	switch {
	case err != nil:
		r.moveTo(want)
	case r.at.Head != want.Head && want.Offset != 0 && want.Offset != endOffset:
		r.moveTo(position{File: want.File})
		return r.openStream()
	}
	return err
}

// hasPlainFile reports whether the file at r.at exists uncompressed.
func (r *reader) hasPlainFile() bool {
	info, err := os.Stat(filepath.Join(r.dir, r.at.File))
	return err == nil && info.Mode().IsRegular()
}

// openStream opens r.at.File, or else its compressed form, at offset 0.
func (r *reader) openStream() error {
	path := filepath.Join(r.dir, r.at.File)
	file, info, err := openfile.Regular(os.OpenFile, path)
	var stream io.Reader = file
	if isMissing(err) {
		if file, info, err = openfile.Regular(os.OpenFile, path+".gz"); err == nil {
			if stream, err = gzip.NewReader(file); err != nil {
				return errors.Join(fmt.Errorf("%w: %w", errDamaged, err), file.Close())
			}
		}
	}
	if err != nil {
		return err
	}
	r.file = file
	r.info = info
	r.stream = stream
	r.at = position{File: r.at.File}
	r.start = r.start[:0]
	r.buffer = r.buffer[:0]
	r.used = 0
	return nil
}

var errDamaged = errors.New("the compressed file is damaged")

// skip moves from the start of the stream to offset, or to the end if that comes first.
func (r *reader) skip(ctx context.Context, offset int64) error {
	start, err := io.ReadAll(io.LimitReader(r.stream, min(offset, headBytes)))
	r.advance(start)
	switch {
	case err != nil || len(start) < headBytes:
	case r.isCompressed():
		for n := int64(readSize); n == readSize && err == nil; r.at.Offset += n {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			n, err = io.Copy(io.Discard, io.LimitReader(r.stream, min(offset-r.at.Offset, readSize)))
		}
	default:
		r.at.Offset, err = r.file.Seek(max(min(offset, r.info.Size()), headBytes), io.SeekStart)
	}
	return r.markDamaged(err)
}

func (r *reader) isCompressed() bool { return r.stream != io.Reader(r.file) }

// markDamaged wraps an error from reading a compressed file in errDamaged.
func (r *reader) markDamaged(err error) error {
	if err != nil && r.isCompressed() {
		return fmt.Errorf("%w: %w", errDamaged, err)
	}
	return err
}

// advance moves the position past text.
func (r *reader) advance(text []byte) {
	r.at.Offset += int64(len(text))
	if missing := headBytes - len(r.start); missing > 0 {
		r.start = append(r.start, text[:min(len(text), missing)]...)
		r.at.Head = crc32.ChecksumIEEE(r.start)
	}
}

func (r *reader) close() {
	if r.file != nil {
		_ = r.file.Close() // the file is read-only, so the error doesn't matter
	}
	r.file = nil
}

// moveTo closes the file, so that the next read begins at a position.
func (r *reader) moveTo(at position) {
	r.close()
	r.at = at
}

// releaseDeleted closes a file that was compressed or deleted, if its disk is short of space. The
// file takes its space for as long as it is open.
func (r *reader) releaseDeleted() {
	if r.file == nil || openfile.HasName(r.file, r.file.Name()) {
		return
	}
	if space := diskreserve.Of(r.file); space.Room() < 2*space.Floor() {
		r.close()
	}
}

// next returns the next record without its final newline, or nil if there is none yet.
// The record is valid until the next call. After an error, next may be called again.
func (r *reader) next(ctx context.Context) ([]byte, error) {
	for {
		record, err := r.nextInFile(ctx)
		if record != nil || err != nil && !isMissing(err) && !errors.Is(err, errDamaged) {
			return record, err
		}
		if err == nil && r.isBeingWritten() {
			return nil, nil
		}
		names, unreadable := r.list()
		current := findCurrent(r.dir, r.source, names)
		if err == nil && r.file != nil {
			// Read once more: the analysis may have appended to this file just before it
			// switched to the next one.
			if record, err = r.nextInFile(ctx); record != nil {
				return record, nil
			}
		}
		if err := checkGap(unreadable, r.at.File, r.order.following(names, r.at.File)); err != nil {
			return nil, err
		}
		if moved, err := r.moveOn(ctx, names, current, err); !moved {
			return nil, err
		}
	}
}

// isBeingWritten reports whether the analysis still appends to the open file.
func (r *reader) isBeingWritten() bool {
	link, err := os.Stat(linkPath(r.dir, r.source))
	return err == nil && r.file != nil && os.SameFile(link, r.info) && link.Size() >= r.at.Offset
}

// moveOn advances to the next file after the open one has been read to its end, or reading
// it has failed with the error cause. It reports false if there is nothing more to read
// yet.
func (r *reader) moveOn(ctx context.Context, names []string, current string, cause error) (moved bool, err error) {
	switch order := r.order.compare(r.at.File, current); {
	case current == "":
		return false, nil
	case order > 0 && r.trail == nil && len(names) == 1: // all files were deleted; the current file is new
		r.lost(r.at.File, fs.ErrNotExist)
		r.moveTo(position{File: current})
		return true, nil
	case order > 0 && r.trail == nil: // wazuh-analysisd's clock was set back, or the newest files were deleted
		r.lost(r.at.File, errors.New("the analysis has returned to the older file "+current))
		return false, r.seekEnd(ctx)
	case order == 0:
		info, err := os.Stat(filepath.Join(r.dir, current))
		if err == nil && r.file != nil && (!os.SameFile(info, r.info) || info.Size() < r.at.Offset) {
			r.close() // the file was replaced or truncated; open decides where to resume
			return true, nil
		}
		return false, nil
	}
	if cause != nil && (r.at.Offset > 0 || !isMissing(cause)) { // a missing, unread file is no loss: the analysis deletes empty files
		r.lost(r.at.File, cause)
	}
	r.close()
	if r.trail == nil {
		r.at = position{File: r.order.following(names, r.at.File)}
	} else {
		r.trail = r.trail.leave(r.dir, names, r.at)
		r.at = r.trail.next(r.dir, names, r.order, r.at.File, current)
	}
	return true, nil
}

// nextInFile returns the next record of the file at r.at, or nil at its end.
func (r *reader) nextInFile(ctx context.Context) ([]byte, error) {
	if r.at.File == "" {
		return nil, nil
	}
	if r.file == nil {
		if err := r.open(ctx); err != nil {
			return nil, err
		}
	}
	for atEnd := false; ; {
		rest := r.buffer[r.used:]
		if length := r.source.recordLength(rest, atEnd); length > 0 {
			r.used += length
			r.began = r.at
			r.advance(rest[:length])
			return rest[:length-1], nil
		}
		if atEnd {
			return nil, r.discardPartial()
		}
		r.buffer = slices.Grow(r.buffer[:copy(r.buffer, rest)], readSize)
		r.used = 0
		n, err := r.stream.Read(r.buffer[len(r.buffer):cap(r.buffer)])
		r.buffer = r.buffer[:len(r.buffer)+n]
		if atEnd = n == 0; atEnd && !errors.Is(err, io.EOF) {
			return nil, r.markDamaged(err)
		}
	}
}

// discardPartial forgets an incomplete record at the end of the file, because the analysis
// may truncate it after a crash.
func (r *reader) discardPartial() (err error) {
	if r.used < len(r.buffer) && !r.isCompressed() {
		r.buffer = r.buffer[:0]
		r.used = 0
		_, err = r.file.Seek(r.at.Offset, io.SeekStart)
	}
	return err
}

// recordLength returns the length of the first record in text, or 0 if it is incomplete.
// atEnd means that text reaches the current end of the file.
func (s Source) recordLength(text []byte, atEnd bool) (length int) {
	if s != Text {
		length = bytes.IndexByte(text, '\n') + 1
	} else if i := bytes.Index(text, []byte("\n\n"+textStart)); i >= 0 {
		length = i + 2
	} else if atEnd && bytes.HasSuffix(text, []byte("\n\n")) {
		length = len(text)
	}
	if length == 0 && len(text) >= maxRecord {
		return len(text)
	}
	return length
}
