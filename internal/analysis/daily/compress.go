package daily

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/klauspost/compress/gzip"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/installation/diskreserve"
	"testudo/internal/platform/blockgzip"
	"testudo/internal/platform/openfile"
)

// compressDay compresses the uncompressed files of a day.
func (w *worker) compressDay(ctx context.Context, d *day) error {
	for i, p := range d.parts {
		if !p.plain {
			continue
		}
		packed, err := w.compress(ctx, d, p)
		if err == nil {
			err = w.dropPlain(d, &d.parts[i], packed)
		}
		if err != nil {
			return fmt.Errorf("compress %s: %w", d.name(d.date, p.number), err)
		}
	}
	return nil
}

// signAndCompress signs and compresses a day's only file in one pass. The plain file stays until
// the day is signed.
func (w *worker) signAndCompress(ctx context.Context, d, previous *day) error {
	digest := NewDigest()
	packed, err := w.compress(ctx, d, d.parts[0], digest.stages()...)
	if err != nil {
		return err
	}
	if err := w.writeSums(ctx, d, previous, digest.sums()); err != nil {
		return errors.Join(err, w.remove(d.names()[0]+".gz"))
	}
	return w.dropPlain(d, &d.parts[0], packed)
}

var errChanged = errors.New("another program is writing to the file")

// compressed describes a file whose compressed form is on disk.
type compressed struct {
	plain  fs.FileInfo // before the compression
	blocks *alertindex.Packing
}

// compress writes NAME.gz beside a file, and runs the extra stages on each block.
func (w *worker) compress(ctx context.Context, d *day, p part, stages ...stage) (compressed, error) {
	name := d.name(d.date, p.number)
	file, info, err := openfile.Regular(os.OpenFile, w.path(name))
	if err != nil {
		return compressed{}, err
	}
	defer file.Close()
	stages = append(stages, stage{Do: w.noteProgress})
	blocks, err := w.pack(ctx, w.pacer(), name+".gz", file, file, stages...)
	return compressed{info, blocks}, err
}

// dropPlain deletes the original of a compressed file, unless it has changed meanwhile.
func (w *worker) dropPlain(d *day, p *part, c compressed) error {
	name := d.name(d.date, p.number)
	before := c.plain
	after, err := os.Stat(w.path(name))
	if err != nil {
		return err
	}
	if !os.SameFile(before, after) || before.Size() != after.Size() {
		return errChanged // keep the original; the next round compresses it again
	}
	if os.SameFile(after, w.linked(d.series)) { // the analysis has reopened the file, because the clock was set back
		return errStillOpen
	}
	w.Index.NoteCompressed(dayfile.Series(d.series), d.id(*p), c.blocks)
	if err := w.remove(name); err != nil {
		return err
	}
	*p = part{number: p.number, compressed: true}
	w.Index.NoteChange()
	w.Metrics.Add(filesTotal, 1, "compressed")
	return nil
}

// stopAtReserve wraps r in a reader that fails before its content takes the reserve of a file's disk.
func stopAtReserve(beside *os.File, r io.Reader) io.Reader {
	return readerFunc(func(buffer []byte) (int, error) {
		if !diskreserve.Of(beside).AllowsMaintenance() {
			return 0, diskreserve.ErrReached
		}
		return r.Read(buffer)
	})
}

// cutIntoBlocks compresses the large JSON files of days again that were compressed as a whole,
// because a search can only index a file that has blocks. It begins with the newest day. A file
// that fails stays as it is.
func (w *worker) cutIntoBlocks(ctx context.Context, days []*day) {
	for _, d := range slices.Backward(days) {
		for _, name := range d.names() {
			if d.Ext != "json" || ctx.Err() != nil {
				return
			}
			err := w.recompress(ctx, name+".gz")
			if err != nil && !errors.Is(err, fs.ErrNotExist) && ctx.Err() == nil {
				w.Log.Warn("Can't compress an old file again in blocks. It stays as it is, and searching it is slow.", "path", name+".gz", "err", err)
			}
			if isDiskFull(err) {
				return
			}
		}
	}
}

// recompress replaces a file only if its own checksum is right. The text, and so the day's
// checksums, stay the same, and so does the time of the last change.
func (w *worker) recompress(ctx context.Context, name string) error {
	file, info, err := openfile.Regular(os.OpenFile, w.path(name))
	if err != nil {
		return err
	}
	defer file.Close()
	if !blockgzip.NeedsBlocks(file, info.Size()) {
		return nil
	}
	text, err := gzip.NewReader(file)
	if err != nil {
		return err
	}
	if _, err := w.pack(ctx, w.pacer(), name, file, text); err != nil {
		return err
	}
	w.Index.NoteChange()
	return errors.Join(os.Chmod(w.path(name), info.Mode()), os.Chtimes(w.path(name), time.Time{}, info.ModTime()))
}

// resolveConflicts handles files that exist both as NAME and as NAME.gz, so that
// compressing NAME loses nothing. If NAME.gz holds only a prefix or all of NAME, as after a
// crash, it may be overwritten. Otherwise NAME is renamed to the day's next file number.
func (w *worker) resolveConflicts(ctx context.Context, d *day) error {
	for i, p := range d.parts {
		if !p.plain || !p.compressed {
			continue
		}
		name := d.name(d.date, p.number)
		isCopy, err := w.isCopy(ctx, name)
		if err != nil {
			return fmt.Errorf("compare %s with its compressed form: %w", name, err)
		}
		if isCopy {
			continue
		}
		next := d.parts[len(d.parts)-1].number + 1
		if err := os.Rename(w.path(name), w.path(d.name(d.date, next))); err != nil {
			return err
		}
		d.parts[i].plain = false
		d.parts = append(d.parts, part{number: next, plain: true})
		w.Log.Warn("A log file differs from the compressed file of the same name; both are kept.", "path", name, "renamed", d.name(d.date, next))
	}
	return nil
}

// isCopy reports whether the uncompressed content of NAME.gz is a prefix, or all, of the
// named file.
func (w *worker) isCopy(ctx context.Context, name string) (bool, error) {
	inflated, plain := sha256.New(), sha256.New()
	var size int64
	err := readCompressed(w.path(name)+".gz", func(text io.Reader) (err error) {
		size, err = io.Copy(inflated, w.paced(ctx, text))
		return err
	})
	if _, isIO := errors.AsType[*fs.PathError](err); isIO || ctx.Err() != nil {
		return false, err
	}
	if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) && !errors.Is(err, io.EOF) {
		return false, nil // the file is corrupt, not just truncated: keep it
	}
	file, _, err := openfile.Regular(os.OpenFile, w.path(name))
	if err != nil {
		return false, err
	}
	defer file.Close()
	_, err = io.Copy(plain, w.paced(ctx, io.LimitReader(file, size)))
	return bytes.Equal(inflated.Sum(nil), plain.Sum(nil)), err
}

// readContent calls read with the content of the file at path. If that file doesn't exist, it
// decompresses PATH.gz instead.
func readContent(path string, read func(text io.Reader) error) error {
	file, _, err := openfile.Regular(os.OpenFile, path)
	if errors.Is(err, fs.ErrNotExist) {
		return readCompressed(path+".gz", read)
	}
	if err != nil {
		return err
	}
	defer file.Close()
	return read(file)
}

func readCompressed(path string, read func(text io.Reader) error) error {
	file, _, err := openfile.Regular(os.OpenFile, path)
	if err != nil {
		return err
	}
	defer file.Close()
	text, err := gzip.NewReader(file)
	if err != nil {
		return err
	}
	return read(text)
}
