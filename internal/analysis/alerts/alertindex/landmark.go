package alertindex

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"io"
	"sort"

	"github.com/klauspost/compress/gzip"

	"testudo/internal/analysis/alerts/alertquery"
)

const (
	// firstWindow is how much of a plain file is read at first to find one record.
	firstWindow = 8 << 10
	// maxInflated is the largest compressed file that is read without an index to find a record.
	maxInflated = 256 << 10
)

var (
	// ErrNoRecord means that a file has no record at the place that was asked for.
	ErrNoRecord = errors.New("it has no record there")
	// ErrNoIndex means that a compressed file is too large to read before it has its index.
	ErrNoIndex = errors.New("it has no index yet")
)

// Landmark identifies one record of a file. It stays the same when the file grows, or is
// compressed or copied.
type Landmark struct {
	End  int64  `json:"end"`  // the offset after the record, in the uncompressed file
	Time int64  `json:"time"` // in milliseconds
	Sum  uint64 `json:"sum"`  // the start of the line's SHA-256
}

// landmarkOf returns the landmark of a line, or false if it isn't a whole record.
func landmarkOf(line []byte, end int64) (Landmark, bool) {
	var rec Record
	text, isWhole := bytes.CutSuffix(line, []byte("\n"))
	if !isWhole || !rec.Read(new(alertquery.Walker), text, nil) {
		return Landmark{}, false
	}
	return Landmark{End: end, Time: rec.Time, Sum: SumOf(line)}, true
}

// SumOf returns the Landmark.Sum of a line.
func SumOf(line []byte) uint64 {
	hash := sha256.Sum256(bytes.TrimSuffix(line, []byte("\n")))
	return binary.BigEndian.Uint64(hash[:])
}

// Ends reports whether l is the last record of a text.
func (l Landmark) Ends(text []byte) bool {
	last, _ := lastIn(text, l.End-int64(len(text))) // zero after an error
	return last == l
}

// firstIn returns the first record in the beginning of a file.
func firstIn(text []byte) (Landmark, error) {
	var end int64
	for line := range bytes.Lines(text) {
		end += int64(len(line))
		if found, ok := landmarkOf(line, end); ok {
			return found, nil
		}
	}
	return Landmark{}, ErrNoRecord
}

// lastIn returns the last record in a text that has the offset start in its file.
func lastIn(text []byte, start int64) (Landmark, error) {
	for len(text) > 0 {
		at := bytes.LastIndexByte(text[:len(text)-1], '\n') + 1
		if found, ok := landmarkOf(text[at:], start+int64(len(text))); ok {
			return found, nil
		}
		text = text[:at]
	}
	return Landmark{}, ErrNoRecord
}

// First returns the file's first record, or ErrNoRecord.
func (f *File) First() (Landmark, error) {
	if found, err := firstIn(f.beginning()); err == nil || f.Stored == 0 && !f.Compressed {
		return found, err
	}
	var r Reader
	if _, err := f.From(0, false).Next(&r); err != nil && !errors.Is(err, io.EOF) {
		return Landmark{}, err
	}
	return firstIn(r.text)
}

// RecordAt returns the record that begins at an offset of an uncompressed file, or ErrNoRecord.
func (f *File) RecordAt(start int64) (Landmark, error) {
	line, err := bufio.NewReader(io.NewSectionReader(f.data, start, maxLine)).ReadBytes('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return Landmark{}, err
	}
	if found, ok := landmarkOf(line, start+int64(len(line))); ok {
		return found, nil
	}
	return Landmark{}, ErrNoRecord
}

// beginning returns the first bytes of the text. It ignores errors, which reading the block reports.
func (f *File) beginning() []byte {
	var in io.Reader = io.NewSectionReader(f.data, 0, f.Stored)
	if f.Compressed {
		packed, err := gzip.NewReader(in)
		if err != nil {
			return nil
		}
		in = packed
	}
	text := make([]byte, firstWindow)
	n, _ := io.ReadFull(in, text)
	return text[:n]
}

// LastBefore returns the last record that ends at or before an offset, which may lie beyond the
// file's end. Its error may be ErrNoRecord or ErrNoIndex. It isn't safe for concurrent use.
func (f *File) LastBefore(end int64) (Landmark, error) {
	if f.Compressed {
		return f.lastPacked(end)
	}
	end = min(end, f.Stored)
	for window := int64(firstWindow); ; window *= 4 {
		start := max(end-window, 0)
		text := make([]byte, end-start)
		if _, err := f.data.ReadAt(text, start); err != nil {
			return Landmark{}, err
		}
		if found, err := lastIn(text, start); err == nil || start == 0 || window > maxLine {
			return found, err
		}
	}
}

func (f *File) lastPacked(end int64) (Landmark, error) {
	if !f.IsIndexed() {
		f.ReadIndex()
	}
	var r Reader
	if f.IsIndexed() {
		i := sort.Search(len(f.Blocks)-1, func(i int) bool { return f.Blocks[i].End() >= end })
		e := &f.Blocks[i]
		if err := r.ReadText(f, e); err != nil {
			return Landmark{}, err
		}
		return lastIn(r.text[:min(end, e.End())-e.Start], e.Start)
	}
	if f.Stored > maxInflated {
		return Landmark{}, ErrNoIndex
	}
	last, lastErr := Landmark{}, ErrNoRecord
	for s := f.From(0, false); s.at < end; {
		e, err := s.Next(&r)
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return Landmark{}, err
		}
		last, lastErr = lastIn(r.text[:min(end, e.End())-e.Start], e.Start)
	}
	return last, lastErr
}
