package daymerge

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"strings"
	"time"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/analysis/spool"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/openfile"
)

// maxRecord bounds the memory for one record. A longer one is read in pieces.
const maxRecord = 16 << 20

// part is one numbered file of a day, in the home or in the backup.
type part struct {
	series  dayfile.Series
	id      dayfile.ID
	name    string // the file's path in the home or in the backup
	path    string // where its content is now
	suffix  string // as dayfile.Series.Parse returns it
	isAside bool   // the name ends in asideSuffix

	unwritten  []byte // committed text that a crash has kept from the file's end
	copyOf     *part  // the backup's file that has all records of this one; may be nil
	hasBadGzip bool   // read has found that the file can't be decompressed to its end
}

// parse returns false unless name is the path of a day's file or checksum file.
func parse(name string) (*part, bool) {
	plain, isAside := strings.CutSuffix(name, asideSuffix)
	for _, s := range allSeries {
		below, isBelow := strings.CutPrefix(plain, s.Dir+"/")
		if !isBelow {
			continue
		}
		if id, suffix, ok := s.Parse(below); ok {
			return &part{series: s, id: id, name: name, path: name, suffix: suffix, isAside: isAside}, true
		}
	}
	return nil, false
}

// compareParts orders by number, and puts the plain form of a file first.
func compareParts(a, b *part) int { return cmp.Or(a.id.Compare(b.id), cmp.Compare(a.name, b.name)) }

func (p *part) isCompressed() bool { return p.suffix == ".gz" }
func (p *part) isStaged() bool     { return p.path != p.name }
func (p *part) dayName() string    { return p.series.Name(p.id) }

func (p *part) findUnwritten(home confine.Dir, outputs []spool.Output) {
	info, err := home.Stat(p.name)
	if err != nil {
		return
	}
	for _, o := range outputs {
		if o.Path == p.name {
			size := info.Size() + int64(len(p.unwritten))
			p.unwritten = append(p.unwritten, o.Unwritten(size)...)
		}
	}
}

// read passes the file's text to use. If the gzip stream is bad, it sets p.hasBadGzip instead of
// failing.
func (p *part) read(home confine.Dir, use func(io.Reader) error) error {
	f, _, err := openfile.Regular(home.OpenFile, p.path)
	if err != nil {
		return err
	}
	defer f.Close()
	if !p.isCompressed() {
		return use(io.MultiReader(f, bytes.NewReader(p.unwritten)))
	}
	text, err := gzip.NewReader(f)
	if err != nil {
		return p.noteBadGzip(err)
	}
	return use(salvager{p, text})
}

// noteBadGzip sets p.hasBadGzip, unless err comes from the file system. Then it returns err.
func (p *part) noteBadGzip(err error) error {
	if _, isIO := errors.AsType[*fs.PathError](err); isIO {
		return err
	}
	p.hasBadGzip = true
	return nil
}

// salvager reads a gzip stream up to its first error.
type salvager struct {
	part *part
	text io.Reader
}

func (s salvager) Read(buffer []byte) (int, error) {
	n, err := s.text.Read(buffer)
	if err != nil && !errors.Is(err, io.EOF) {
		err = cmp.Or(s.part.noteBadGzip(err), io.EOF)
	}
	return n, err
}

// beginsWith reports whether p can be read, and begins with a backup's file. It compares a
// compressed file of the backup without decompressing.
func (p *part) beginsWith(home confine.Dir, archived File, isCompressed bool) bool {
	view := *p
	if isCompressed {
		view.suffix = ""
	}
	hash := sha256.New()
	var rest int64
	err := view.read(home, func(text io.Reader) (err error) {
		_, err = io.CopyN(hash, text, archived.Size)
		if err == nil && p.isCompressed() {
			rest, err = io.Copy(io.Discard, text)
		}
		return err
	})
	isDamaged := view.hasBadGzip || isCompressed && rest > 0
	return err == nil && !isDamaged && bytes.Equal(hash.Sum(nil), archived.Sum[:])
}

// fillsZerosOf reports whether p begins with the first size bytes of damaged, apart from their zeros.
func (p *part) fillsZerosOf(home confine.Dir, damaged *part, size int64) (fills bool) {
	err := p.read(home, func(intact io.Reader) error {
		return damaged.read(home, func(text io.Reader) error {
			fills = isEqualButForZeros(bufio.NewReader(intact), bufio.NewReader(text), size)
			return nil
		})
	})
	return fills && err == nil
}

func isEqualButForZeros(intact, damaged *bufio.Reader, size int64) bool {
	for range size {
		want, wantErr := intact.ReadByte()
		got, gotErr := damaged.ReadByte()
		if wantErr != nil || gotErr != nil || got != want && got != 0 {
			return false
		}
	}
	return true
}

// eachRecord visits all of the file's text, record by record.
func (p *part) eachRecord(ctx context.Context, home confine.Dir, visit func(record []byte, offset int64) error) error {
	return p.read(home, func(text io.Reader) error {
		records := bufio.NewScanner(text)
		records.Buffer(make([]byte, 256<<10), 2*maxRecord)
		records.Split(splitRecords)
		var offset int64
		for ctx.Err() == nil && records.Scan() {
			if err := visit(records.Bytes(), offset); err != nil {
				return err
			}
			offset += int64(len(records.Bytes()))
		}
		return cmp.Or(ctx.Err(), records.Err())
	})
}

const (
	alertHeader = "** Alert "            // begins a record of alerts.log
	eventHeader = "2006 Jan 02 15:04:05" // the layout of the time that begins a record of the other text files
)

func isAlertHeader(line []byte) bool { return bytes.HasPrefix(line, []byte(alertHeader)) }

func isEventHeader(line []byte) bool {
	if len(line) < len(eventHeader) || line[len("2006")] != ' ' {
		return false
	}
	_, err := time.Parse(eventHeader, string(line[:len(eventHeader)]))
	return err == nil
}

// splitRecords is a bufio.SplitFunc. A record reaches from a header to the next one of its kind.
// Without a header, as in JSON, it is one line.
func splitRecords(text []byte, atEnd bool) (length int, record []byte, _ error) {
	beginsNext := func([]byte) bool { return true }
	if isAlertHeader(text) {
		beginsNext = isAlertHeader
	} else if isEventHeader(text) {
		beginsNext = isEventHeader
	}
	for line := range bytes.Lines(text[:min(len(text), maxRecord)]) {
		if length > 0 && beginsNext(line) {
			return length, text[:length], nil
		}
		length += len(line)
	}
	if length == maxRecord || atEnd && length > 0 {
		return length, text[:length], nil
	}
	return 0, nil, nil
}

// isTruncated reports whether a record lacks its end, as the last one of a growing file may.
func isTruncated(record []byte) bool { return record[len(record)-1] != '\n' && len(record) < maxRecord }

// isIntact reports whether a record looks as the analysis would have written it.
func (p *part) isIntact(record []byte) bool {
	if isTruncated(record) || bytes.IndexByte(record, 0) >= 0 {
		return false
	}
	return p.series.Ext != "json" || json.Valid(record)
}
