package replay

import (
	"bufio"
	"compress/bzip2"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"testudo/internal/platform/lazyregexp"
)

// Input is a log to replay.
type Input struct {
	Name     string        // for messages
	Location string        // for rules, unless the events name their own
	Written  time.Time     // when the log was last changed
	Size     int64         // in bytes; -1 if unknown
	Content  io.ReadCloser // Run closes it. That must interrupt a pending Read

	info os.FileInfo
}

var (
	// rotation matches the endings that logrotate adds to a name.
	rotation = lazyregexp.New(`(\.\d{1,4}|-\d{8}|-\d{4}-\d\d-\d\d)?(\.gz|\.zst|\.bz2)?$`)
	// archiveName captures the part of a path that the two forms of one archive share.
	archiveName = lazyregexp.New(`^(.*/(?:archives|ossec-archive-[\d-]+))\.(?:json|log)$`)
)

// Open opens a log file. It fails if one of the earlier inputs has the same events, because rules
// would count them twice.
func Open(path string, earlier []Input) (Input, error) {
	info, err := os.Stat(path)
	if err != nil {
		return Input{}, err
	}
	if info.IsDir() {
		return Input{}, fmt.Errorf("%s is a directory; name its files, as in %s", path, filepath.Join(path, "*"))
	}
	full, err := filepath.Abs(path)
	if err != nil {
		return Input{}, err
	}
	in := Input{Name: path, Location: rotation.ReplaceAllString(full, ""), Written: time.Now(), Size: -1, info: info}
	archive := archiveName.FindStringSubmatch(in.Location)
	for _, other := range earlier {
		if os.SameFile(info, other.info) || archive != nil && in.Location != other.Location && strings.HasPrefix(other.Location, archive[1]+".") && archiveName.MatchString(other.Location) {
			return Input{}, fmt.Errorf("%s and %s have the same events, which rules would count twice; name only one of them", other.Name, path)
		}
	}
	if info.Mode().IsRegular() {
		in.Written, in.Size = info.ModTime(), info.Size()
	}
	in.Content, err = os.Open(path)
	return in, err
}

// foreign lists the formats that can't be replayed, by their magic numbers.
var foreign = []struct {
	at            int
	magic, advice string
}{
	{0, "\xfd7zXZ\x00", "it is compressed with xz; pipe it through xzcat"},
	{0, "\x04\x22\x4d\x18", "it is compressed with lz4; pipe it through lz4cat"},
	{0, "PK\x03\x04", "it is a zip archive; unpack it"},
	{257, "ustar", "it is a tar archive; unpack it"},
	{0, "LPKSHHRH", "it is a journal file; pipe it through journalctl -o json --all --file"},
	{0, "ElfFile\x00", "it is an EVTX file; convert it with wevtutil qe FILE /lf:true"},
}

const (
	bufferSize    = 64 << 10
	headSize      = 512       // enough for all magic numbers
	maxZstdWindow = 128 << 20 // that of zstd --long
	maxLayers     = 3         // of compression
)

// unpack returns the text of a log, which it decompresses as its first bytes require.
func unpack(r io.Reader) (*bufio.Reader, error) {
	for range maxLayers + 1 {
		in := bufio.NewReaderSize(r, bufferSize)
		peeked, err := in.Peek(headSize)
		if err != nil { // Peek has consumed the error, which belongs after the data
			in = bufio.NewReader(io.MultiReader(in, failing{err}))
		}
		head := string(peeked)
		for _, f := range foreign {
			if strings.HasPrefix(head[min(f.at, len(head)):], f.magic) {
				return nil, errors.New(f.advice)
			}
		}
		switch {
		case strings.HasPrefix(head, "\x1f\x8b"):
			r, err = gzip.NewReader(in)
		case strings.HasPrefix(head, "\x28\xb5\x2f\xfd"), len(head) > 4 && head[0]>>4 == 5 && head[1:4] == "\x2a\x4d\x18": // the latter is a skippable frame
			// With a concurrency of 1 the reader starts no goroutine, and needn't be closed.
			r, err = zstd.NewReader(in, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxZstdWindow))
		case len(head) > 10 && head[:3] == "BZh" && (head[4:10] == "1AY&SY" || head[4:6] == "\x17r"):
			r, err = bzip2.NewReader(in), nil
		default:
			return in, nil
		}
		if err != nil {
			return nil, err
		}
	}
	return nil, fmt.Errorf("it is compressed more than %d times; unpack it", maxLayers)
}

// failing is a reader that only returns an error.
type failing struct{ err error }

func (f failing) Read([]byte) (int, error) { return 0, f.err }

// metered is a reader that reports the number of bytes that it has read, and fails once ctx has ended.
type metered struct {
	ctx context.Context
	io.Reader
	report func(bytes int64)
}

func (m metered) Read(p []byte) (int, error) {
	if err := m.ctx.Err(); err != nil {
		return 0, err
	}
	n, err := m.Reader.Read(p)
	m.report(int64(n))
	return n, err
}
