package alertbucket

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"math/bits"
	"slices"
	"sort"
	"sync"

	"github.com/klauspost/compress/gzip"
	"golang.org/x/sync/errgroup"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/platform/objectstore"
)

const (
	// The first request reads this much of an object's end, which is usually enough for the head.
	// For a small piece it is the whole index.
	pieceTail, summaryTail = 8 << 10, 32 << 10

	maxAskedWords = 16 // of one condition

	// Up to fewStripes are read with one request, because the probes of one word need most of them.
	fewStripes = 8
)

// ErrDamaged means that an object doesn't have the format of its name.
var ErrDamaged = errors.New("it is damaged")

// Index is the index of a piece or of a batch. It reads its parts when they are needed.
type Index struct {
	Object
	Previous       Link
	Blocks         []Block
	Oldest, Newest int64 // time range of all blocks

	bucket  *Bucket
	start   int64 // offset of the wrapped index in the object
	tailAt  int64
	tail    []byte // the object from tailAt on
	stripes []part
}

// part is a range of an unwrapped index.
type part struct {
	at int64
	checked
}

func (p part) end() int64 { return p.at + int64(p.Size) }

// Block describes consecutive lines in a piece.
type Block struct {
	Index *Index
	Start int64 // in the uncompressed file
	entry

	piece               *Object
	packedAt, columnsAt int64
}

// End returns the offset after the block, in the uncompressed file.
func (b *Block) End() int64 { return b.Start + int64(b.TextSize) }

// Extent returns the block's place and times.
func (b *Block) Extent() alertindex.Extent {
	return alertindex.Extent{Start: b.Start, Size: int(b.TextSize), Oldest: b.Oldest, Newest: b.Newest}
}

// failure adds the object's name to an error, unless the store has done so.
func (o Object) failure(err error) error {
	if _, isNamed := errors.AsType[*objectstore.Error](err); isNamed || err == nil {
		return err
	}
	return fmt.Errorf("read %s: %w", o.Name(), err)
}

// open reads the head of an object's index.
func (b *Bucket) open(ctx context.Context, o Object) (*Index, error) {
	x := &Index{Object: o, bucket: b, Oldest: math.MaxInt64, Newest: math.MinInt64}
	at, err := x.readFooter(ctx)
	if err != nil {
		return nil, o.failure(err)
	}
	head, err := x.readChecked(ctx, at)
	if err != nil {
		return nil, err
	}
	if !x.parseHead(head, at.at) {
		return nil, o.failure(ErrDamaged)
	}
	if x.tailAt > x.start || o.IsSummary { // only a small piece is worth its memory
		x.tail, x.tailAt = nil, math.MaxInt64
	}
	return x, nil
}

// readFooter reads the object's end, and returns the place of the head.
func (x *Index) readFooter(ctx context.Context) (head part, err error) {
	wanted := objectstore.Range{Offset: -pieceTail}
	if x.IsSummary {
		wanted.Offset = -summaryTail
	}
	tail, size, err := x.bucket.read(ctx, x.Name(), wanted)
	if err != nil {
		return head, err
	}
	if int64(len(tail)) < footerSize+wrapping || !bytes.HasSuffix(tail, []byte(chunkEnd)) {
		return head, ErrDamaged
	}
	var f footer
	_, _ = binary.Decode(tail[len(tail)-len(chunkEnd)-footerSize:], order, &f) // it is long enough
	if f.Version != version {
		return head, fmt.Errorf("it has format %d, and this release reads format %d; upgrade this node", f.Version, version)
	}
	chunks := (int64(f.IndexSize) + chunkSize - 1) / chunkSize
	x.start = size - footerSize - int64(f.IndexSize) - (chunks+1)*wrapping
	x.tail, x.tailAt = tail, size-int64(len(tail))
	if x.start < 0 || f.Head.Size == 0 || f.Head.Size > min(f.IndexSize, maxHead) {
		return head, ErrDamaged
	}
	return part{int64(f.IndexSize - f.Head.Size), f.Head}, nil
}

// parseHead reports whether the head fits the object's name and its own place.
func (x *Index) parseHead(head []byte, headAt int64) bool {
	in := bytes.NewReader(head)
	var p preamble
	if binary.Read(in, order, &p) != nil || p.Blocks > maxBlocks || p.Stripes == 0 || p.Stripes > maxStripes {
		return false
	}
	entries := make([]entry, p.Blocks)
	stripes := make([]checked, p.Stripes)
	if binary.Read(in, order, entries) != nil || binary.Read(in, order, stripes) != nil {
		return false
	}

	x.Previous = p.Previous
	x.Blocks = make([]Block, len(entries))
	piece := &Object{Batch: x.Batch, From: x.From, To: x.From}
	var at, packedAt int64
	for i, e := range entries {
		if !e.isValid() {
			return false
		}
		x.Blocks[i] = Block{Index: x, Start: piece.To, entry: e, piece: piece, packedAt: packedAt, columnsAt: at}
		if e.Oldest <= e.Newest {
			x.Oldest, x.Newest = min(x.Oldest, e.Oldest), max(x.Newest, e.Newest)
		}
		at += int64(e.Columns.Size)
		packedAt += int64(e.PackedSize)
		piece.To += int64(e.TextSize)
		if e.EndsPiece {
			piece.Sum = e.PieceSum
			piece = &Object{Batch: x.Batch, From: piece.To, To: piece.To}
			packedAt = 0
		}
	}

	for _, s := range stripes {
		if s.Size == 0 || s.Size > maxStripe {
			return false
		}
		x.stripes = append(x.stripes, part{at, s})
		at += int64(s.Size)
	}
	return at == headAt && piece.From == x.To && piece.To == x.To
}

// read returns a range of the unwrapped index, which must have it.
func (x *Index) read(ctx context.Context, from, to int64) ([]byte, error) {
	first := x.start + wrappedAt(from)
	end := x.start + wrappedAt(to-1) + 1
	if first >= x.tailAt {
		return unwrap(x.tail[first-x.tailAt:end-x.tailAt], from), nil
	}
	wrapped, err := x.bucket.readExactly(ctx, x.Object, first, end-first)
	return unwrap(wrapped, from), err
}

func (x *Index) readChecked(ctx context.Context, p part) ([]byte, error) {
	data, err := x.read(ctx, p.at, p.end())
	if err == nil && checkedOf(data) != p.checked {
		return nil, x.failure(ErrDamaged)
	}
	return data, err
}

// Lacking reports for each block whether its filter lacks one of the words, which come from alertquery.
func (x *Index) Lacking(ctx context.Context, words []uint64) ([]bool, error) {
	lacks := make([]bool, len(x.Blocks))
	readStripe := x.stripeReader(ctx)
	asked := words[:min(len(words), maxAskedWords)]
	for _, word := range slices.Backward(asked) { // a pair follows its words, and is rarer
		if !slices.Contains(lacks, false) {
			break
		}
		var mu sync.Mutex
		var probes errgroup.Group
		for _, position := range alertindex.Probes(word) {
			probes.Go(func() error {
				stripe, _ := bits.Mul64(position, uint64(len(x.stripes)))
				data, err := readStripe(x.stripes[stripe])
				if err != nil {
					return err
				}
				mu.Lock()
				defer mu.Unlock()
				return x.probe(lacks, data, int(stripe), position)
			})
		}
		if err := probes.Wait(); err != nil {
			return nil, err
		}
	}
	return lacks, nil
}

// stripeReader returns a function that reads a stripe, and is safe for concurrent use.
func (x *Index) stripeReader(ctx context.Context) func(part) ([]byte, error) {
	if len(x.stripes) > fewStripes {
		return func(p part) ([]byte, error) { return x.readChecked(ctx, p) }
	}
	from, to := x.stripes[0].at, x.stripes[len(x.stripes)-1].end()
	readAll := sync.OnceValues(func() ([]byte, error) { return x.read(ctx, from, to) })
	return func(p part) ([]byte, error) {
		all, err := readAll()
		if err != nil {
			return nil, err
		}
		data := all[p.at-from : p.end()-from]
		if checkedOf(data) != p.checked {
			return nil, x.failure(ErrDamaged)
		}
		return data, nil
	}
}

// probe marks the blocks whose filters lack the bit at a position. data is its stripe.
func (x *Index) probe(lacks []bool, data []byte, stripe int, position uint64) error {
	for i := range x.Blocks {
		size := x.Blocks[i].FilterSize
		from, to := stripeOf(size, stripe, len(x.stripes))
		if int64(len(data)) < to-from {
			return x.failure(ErrDamaged)
		}
		bit, _ := bits.Mul64(position, uint64(size)*8)
		if data[int64(bit/8)-from]&(1<<(bit%8)) == 0 {
			lacks[i] = true
		}
		data = data[to-from:]
	}
	return nil
}

// Columns returns the alertindex.Table.Columns of consecutive blocks of x, with one request.
func (x *Index) Columns(ctx context.Context, blocks []Block) ([][]byte, error) {
	last := &blocks[len(blocks)-1]
	data, err := x.read(ctx, blocks[0].columnsAt, last.columnsAt+int64(last.Columns.Size))
	if err != nil {
		return nil, err
	}
	columns := make([][]byte, len(blocks))
	for i := range blocks {
		want := blocks[i].Columns
		columns[i], data = data[:want.Size], data[want.Size:]
		if checkedOf(columns[i]) != want {
			return nil, x.failure(ErrDamaged)
		}
	}
	return columns, nil
}

// Fetch returns the block's compressed text.
func (b *Block) Fetch(ctx context.Context) ([]byte, error) {
	return b.Index.bucket.readExactly(ctx, *b.piece, b.packedAt, int64(b.PackedSize))
}

// Inflate returns the text in the result of Fetch. It may use buffer.
func (b *Block) Inflate(buffer, packed []byte) ([]byte, error) {
	in, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return nil, b.piece.failure(ErrDamaged)
	}
	buffer = slices.Grow(buffer[:0], int(b.TextSize)+2*bytes.MinRead)
	text := bytes.NewBuffer(buffer)
	size, err := text.ReadFrom(io.LimitReader(in, int64(b.TextSize)+1))
	if err != nil || size != int64(b.TextSize) {
		return nil, b.piece.failure(ErrDamaged)
	}
	return text.Bytes(), nil
}

// Text fetches and inflates the block's lines.
func (b *Block) Text(ctx context.Context) ([]byte, error) {
	packed, err := b.Fetch(ctx)
	if err != nil {
		return nil, err
	}
	return b.Inflate(nil, packed)
}

// BlockAt returns the block that holds an offset of the file, or nil.
func (x *Index) BlockAt(offset int64) *Block {
	if offset < x.From || offset >= x.To {
		return nil
	}
	i := sort.Search(len(x.Blocks), func(i int) bool { return x.Blocks[i].End() > offset })
	return &x.Blocks[i]
}
