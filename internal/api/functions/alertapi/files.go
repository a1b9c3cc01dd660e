package alertapi

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/klauspost/compress/gzip"

	"testudo/internal/platform/openfile"
)

const (
	maxLine = 1 << 20 // longer lines are skipped

	// Size limits for searching a compressed file, before and after decompression. They are
	// needed because such a file can only be read from its start.
	maxCompressed   = 64 << 20
	maxDecompressed = 256 << 20

	// skipDiscount is how many times cheaper it is to skip a byte of a compressed file than
	// to index it.
	skipDiscount = 4
)

var errTooLarge = errors.New("it is too large to be searched in compressed form; use zcat")

// fileID names a file of alerts, whether it is compressed or not.
type fileID struct{ day, number int }

func (p Position) file() fileID { return fileID{p.Day, p.Number} }

func (f fileID) at(offset int64) Position { return Position{f.day, f.number, offset} }

func (f fileID) compare(other fileID) int {
	return cmp.Or(cmp.Compare(f.day, other.day), cmp.Compare(f.number, other.number))
}

// dayOf returns the date of t as a number such as 20260514.
func dayOf(t time.Time) int { return t.Year()*10000 + int(t.Month())*100 + t.Day() }

// date returns the file's day, as midnight in UTC.
func (f fileID) date() time.Time {
	return time.Date(f.day/10000, time.Month(f.day/100%100), f.day%100, 0, 0, 0, 0, time.UTC)
}

// name returns the path of the uncompressed file below logs/alerts.
func (f fileID) name() string {
	name := f.date().Format("2006/Jan/ossec-alerts-02")
	if f.number > 0 {
		name += fmt.Sprintf("-%03d", f.number)
	}
	return name + ".json"
}

var fileName = regexp.MustCompile(`^ossec-alerts-(\d\d)(?:-(\d{3,9}))?\.json(?:\.gz)?$`)

// listFiles returns the files in dir that may hold alerts of a period, the newest first.
// Files are named by the node's time zone, so listFiles adds a day at each end of the
// period.
func listFiles(dir string, since, until time.Time) ([]fileID, error) {
	since, until = since.UTC().AddDate(0, 0, -1), until.UTC().AddDate(0, 0, 1)
	var files []fileID
	var failure error
	for month := time.Date(since.Year(), since.Month(), 1, 0, 0, 0, 0, time.UTC); !month.After(until); month = month.AddDate(0, 1, 0) {
		entries, err := os.ReadDir(filepath.Join(dir, month.Format("2006/Jan")))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			failure = err
		}
		for _, entry := range entries {
			parts := fileName.FindStringSubmatch(entry.Name())
			if parts == nil {
				continue
			}
			day, _ := strconv.Atoi(parts[1])    // the pattern admits only digits
			number, _ := strconv.Atoi(parts[2]) // the first file of a day has no number
			if f := (fileID{dayOf(month) - 1 + day, number}); f.day >= dayOf(since) && f.day <= dayOf(until) {
				files = append(files, f)
			}
		}
	}
	slices.SortFunc(files, func(a, b fileID) int { return b.compare(a) })
	return slices.Compact(files), failure
}

// file is an open alerts file that is read line by line.
type file struct {
	id         fileID
	os         *os.File
	info       fs.FileInfo
	compressed bool
	size       int64 // uncompressed size at the time the file was opened

	in     *bufio.Reader // nil before the first seek
	offset int64         // position in the file of the next byte to be read
	long   []byte        // holds a line that exceeds the buffer of in
	cost   int64         // bytes read so far; skipped bytes count for less
}

// openFile opens a file of alerts in its plain form, or else in its compressed form.
func openFile(dir string, id fileID) (*file, error) {
	f, path := &file{id: id}, filepath.Join(dir, id.name())
	var err error
	if f.os, f.info, err = openfile.Regular(os.OpenFile, path); errors.Is(err, fs.ErrNotExist) {
		f.compressed = true
		f.os, f.info, err = openfile.Regular(os.OpenFile, path+".gz")
	}
	if err != nil {
		return nil, err
	}
	if f.size = f.info.Size(); f.compressed {
		var trailer [4]byte // the uncompressed size, modulo 4 GiB
		if _, err := f.os.ReadAt(trailer[:], max(f.size-4, 0)); err != nil {
			f.close()
			return nil, err
		}
		f.size = int64(binary.LittleEndian.Uint32(trailer[:]))
	}
	return f, nil
}

func (f *file) close() { _ = f.os.Close() } // the file was only read, so the error doesn't matter

// tooLarge reports whether the file is compressed and too large to be read. The gzip
// trailer stores the uncompressed size modulo 4 GiB, so a size well below the compressed
// size also means too large. file.line detects the overflows that this check misses.
func (f *file) tooLarge() bool {
	stored := f.info.Size()
	return f.compressed && (stored > maxCompressed || f.size > maxDecompressed || f.size < stored-1024)
}

// seek moves to an offset. In a compressed file, moving backwards starts over.
func (f *file) seek(offset int64) error {
	const bufferSize = 16 << 10
	if !f.compressed {
		if f.in == nil {
			f.in = bufio.NewReaderSize(nil, bufferSize)
		}
		f.in.Reset(io.NewSectionReader(f.os, offset, max(f.size-offset, 0)))
		f.offset = offset
		return nil
	}
	if f.in == nil || offset < f.offset {
		z, err := gzip.NewReader(io.NewSectionReader(f.os, 0, f.info.Size()))
		if err != nil {
			return err
		}
		f.in, f.offset = bufio.NewReaderSize(z, bufferSize), 0
	}
	n, err := f.in.Discard(int(offset - f.offset))
	f.offset += int64(n)
	f.cost += int64(n) / skipDiscount
	return err
}

// line returns the next line, which is valid until the next call. It returns nil for a line
// longer than maxLine, and io.EOF if no complete line is left.
func (f *file) line() ([]byte, error) {
	f.long = f.long[:0]
	for start := f.offset; ; {
		piece, err := f.in.ReadSlice('\n')
		f.offset += int64(len(piece))
		f.cost += int64(len(piece))
		fits := f.offset-start <= maxLine
		switch {
		case f.offset > f.size: // the size in the gzip trailer has overflowed
			return nil, errTooLarge
		case errors.Is(err, bufio.ErrBufferFull):
			if fits {
				f.long = append(f.long, piece...)
			}
		case err != nil || !fits:
			return nil, err
		case len(f.long) == 0:
			return piece, nil
		default:
			f.long = append(f.long, piece...)
			return f.long, nil
		}
	}
}

// seekLine moves to the first line that starts at offset or later.
func (f *file) seekLine(offset int64) error {
	if offset == 0 {
		return f.seek(0)
	}
	if err := f.seek(offset - 1); err != nil {
		return err
	}
	_, err := f.line()
	return err
}

// wholeLineAt returns the line that starts at offset, or nil if none starts there. It
// refuses an offset within a line, because JSON embedded in a log could pose as another
// agent's alert.
func (f *file) wholeLineAt(offset int64) ([]byte, error) {
	if offset < 0 || offset >= f.size {
		return nil, nil
	}
	if err := f.seekLine(offset); err != nil || f.offset != offset {
		return nil, err
	}
	return f.line()
}

// lineAt returns the line that starts at offset. It moves forward without seeking if
// the line is near.
func (f *file) lineAt(offset int64) ([]byte, error) {
	if f.in != nil && offset >= f.offset && offset-f.offset <= int64(f.in.Buffered()) {
		n, _ := f.in.Discard(int(offset - f.offset)) // buffered bytes can always be discarded
		f.offset += int64(n)
	} else if err := f.seek(offset); err != nil {
		return nil, err
	}
	return f.line()
}
