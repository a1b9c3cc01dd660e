package bundle

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"hash/adler32"
	"io"

	"github.com/klauspost/compress/flate"
)

const (
	// segment is the number of uncompressed bytes that are compressed, checked and
	// written at a time.
	segment = 128 << 10
	// maxSkip is the maximum number of consecutive segments that are written
	// uncompressed without trying to compress them.
	maxSkip = 64

	maxStored = 65535 // maximum size of a stored deflate block
	worstSize = segment + segment/8 + 1024
)

// A packer writes zlib streams that never contain the file separator.
//
// It compresses the content segment by segment, with a sync flush after each to end on
// a byte boundary. It searches the output, including the last bytes of the previous
// segment, for the separator. If it finds one, it writes the segment as stored
// (uncompressed) deflate blocks instead. Wherever the content itself contains the
// separator, it starts a new block in the middle of it.
//
// This leaves no separator in the output:
//   - A separator can't span the header of a stored block, because the header's first
//     byte is 0 or 1 and the separator contains no such byte.
//   - The end of the stream can't combine with the real separator that follows it. That
//     would take seven matching bytes, but the stream ends with an empty block (01 00
//     00 ff ff) and only four checksum bytes.
//
// Replacing a segment's output doesn't disturb the compressor, because its
// back-references count bytes of content, not of output.
//
// After an incompressible segment the packer stores some segments without trying to
// compress them, which is several times faster (BenchmarkPack).
type packer struct {
	level   int
	deflate *flate.Writer // the compressor; nil at level 0
	stale   bool          // the compressor didn't see the preceding bytes, so it needs a reset

	w      io.Writer
	sum    hash.Hash32
	tee    io.Writer // gets a copy of the uncompressed bytes; may be nil
	seg    []byte    // uncompressed bytes of the current segment
	out    bytes.Buffer
	tail   []byte // the last separatorSize-1 bytes written to w
	skip   int    // number of upcoming segments to write without trying to compress them
	misses int    // number of consecutive segments that compression didn't shrink

	packed int64
}

// newPacker returns a packer for a level from 0 (stored) to 9. Any other level means 1.
func newPacker(level int) *packer {
	if level < flate.NoCompression || level > flate.BestCompression {
		level = flate.BestSpeed
	}
	p := &packer{
		level: level,
		sum:   adler32.New(),
		seg:   make([]byte, 0, segment),
		tail:  make([]byte, 0, separatorSize),
	}
	p.out.Grow(worstSize)
	if level != flate.NoCompression {
		// NewWriter fails only for an invalid level.
		p.deflate, _ = flate.NewWriter(nil, level)
	}
	return p
}

// start begins a new stream that is written to w. The second writer, if not nil, gets a
// copy of the uncompressed bytes.
func (p *packer) start(w, also io.Writer) {
	p.w, p.tee, p.stale = w, also, true
	p.seg, p.tail = p.seg[:0], p.tail[:0]
	p.skip, p.misses = 0, 0
	p.packed = 0
	p.sum.Reset()
	p.out.Reset()
	p.out.Write(p.header())
}

// header returns the zlib header for the packer's level.
func (p *packer) header() []byte {
	switch {
	case p.level <= 1:
		return []byte{0x78, 0x01}
	case p.level <= 5:
		return []byte{0x78, 0x5e}
	case p.level == 6:
		return []byte{0x78, 0x9c}
	}
	return []byte{0x78, 0xda}
}

// Write adds uncompressed bytes to the stream.
func (p *packer) Write(b []byte) (int, error) {
	total := len(b)
	for len(b) > 0 {
		if len(p.seg) == segment {
			if err := p.flush(false); err != nil {
				return total - len(b), err
			}
		}
		n := copy(p.seg[len(p.seg):segment], b)
		p.seg = p.seg[:len(p.seg)+n]
		b = b[n:]
	}
	return total, nil
}

// readFrom adds all of r to the stream.
func (p *packer) readFrom(ctx context.Context, r io.Reader) error {
	for {
		if len(p.seg) == segment {
			if err := p.flush(false); err != nil {
				return err
			}
			if err := ctx.Err(); err != nil {
				return err
			}
		}
		n, err := r.Read(p.seg[len(p.seg):segment])
		p.seg = p.seg[:len(p.seg)+n]
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("reading content: %w", err)
		}
	}
}

// finish writes the end of the stream and drops the references to the writers.
func (p *packer) finish() error {
	err := p.flush(true)
	p.w, p.tee = nil, nil
	return err
}

// flush writes the current segment. If last is true, it also ends the stream.
func (p *packer) flush(last bool) error {
	_, _ = p.sum.Write(p.seg)
	if p.tee != nil {
		if _, err := p.tee.Write(p.seg); err != nil {
			return err
		}
	}
	if err := p.encode(last); err != nil {
		return fmt.Errorf("compressing: %w", err)
	}
	p.seg = p.seg[:0]
	if last {
		p.out.Write(binary.BigEndian.AppendUint32(p.out.AvailableBuffer(), p.sum.Sum32()))
	}
	out := p.out.Bytes()
	p.packed += int64(len(out))
	p.tail = append(p.tail[:0], out[max(0, len(out)-separatorSize+1):]...)
	_, err := p.w.Write(out)
	p.out.Reset()
	return err
}

// encode appends the encoded segment to out. If last is true, it adds the final block.
func (p *packer) encode(last bool) error {
	before := p.out.Len() // out is empty or holds the zlib header
	if p.deflate == nil || p.skip > 0 {
		p.skip = max(0, p.skip-1)
		p.stale = true
		p.store(before, last)
		return nil
	}
	if p.stale {
		p.deflate.Reset(&p.out)
		p.stale = false
	}
	if _, err := p.deflate.Write(p.seg); err != nil {
		return err
	}
	end := p.deflate.Flush
	if last {
		end = p.deflate.Close
	}
	if err := end(); err != nil {
		return err
	}
	p.updateSkip(p.out.Len() - before)
	if p.hasSeparator() {
		p.store(before, last)
	}
	return nil
}

// updateSkip decides how many of the next segments to write without trying to compress
// them. size is the compressed size of the current segment. The number doubles with
// each incompressible segment in a row.
func (p *packer) updateSkip(size int) {
	if size < len(p.seg)-len(p.seg)/32 {
		p.misses = 0
		return
	}
	p.skip = min(1<<p.misses, maxSkip)
	p.misses = min(p.misses+1, 16)
}

// hasSeparator reports whether the file separator occurs in p.out, or starts in the
// bytes already written and ends in p.out.
func (p *packer) hasSeparator() bool {
	out := p.out.Bytes()
	if bytes.Contains(out, []byte(fileSeparator)) {
		return true
	}
	var border [2 * separatorSize]byte
	n := copy(border[:], p.tail)
	n += copy(border[n:], out[:min(len(out), separatorSize-1)])
	return bytes.Contains(border[:n], []byte(fileSeparator))
}

// store replaces the contents of p.out from offset at onwards with the current segment,
// encoded as stored (uncompressed) deflate blocks.
func (p *packer) store(at int, last bool) {
	p.out.Truncate(at)
	const half = separatorSize / 2
	for rest := p.seg; len(rest) > 0; {
		n := min(len(rest), maxStored)
		if i := bytes.Index(rest[:n], []byte(fileSeparator)); i >= 0 {
			n = i + half
		}
		p.block(n, false)
		p.out.Write(rest[:n])
		rest = rest[n:]
	}
	if last {
		p.block(0, true)
	}
}

// block appends the header of a stored block of n bytes to out.
func (p *packer) block(n int, final bool) {
	var h [5]byte
	if final {
		h[0] = 1
	}
	binary.LittleEndian.PutUint16(h[1:], uint16(n))
	binary.LittleEndian.PutUint16(h[3:], ^uint16(n))
	p.out.Write(h[:])
}
