package alertindex

import (
	"bytes"
	"hash/crc32"
	"slices"
	"sort"
	"sync"
	"unsafe"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/blockgzip"
	"testudo/internal/platform/wakeup"
)

// piece holds the rows, words and values of consecutive records of a file.
type piece struct {
	start int64
	rows  []row
	names []byte
	words []uint64 // in the order in which they first appear

	values  []byte // for each row, the lists of its addresses, its accounts and its hosts
	ownTags int    // the bytes of the tags that aren't shared with a rule
}

// row describes one record. Its ends and its checksum count from the start of its piece.
type row struct {
	time                   int64
	rule, level            int32
	agent                  agent.ID
	end, nameEnd, wordEnd  int32
	addressEnd, accountEnd int32
	hostEnd                int32
	sum                    uint32
	tags                   string // see alert.Outline
}

func (p *piece) end() int64 { return p.start + int64(p.rows[len(p.rows)-1].end) }

func (p *piece) bytes() int {
	rows := len(p.rows) * int(unsafe.Sizeof(row{}))
	return int(unsafe.Sizeof(*p)) + rows + len(p.names) + 8*len(p.words) + len(p.values) + p.ownTags
}

// before returns row i-1, or the zero value for the first row.
func (p *piece) before(i int) row {
	if i == 0 {
		return row{}
	}
	return p.rows[i-1]
}

// rowAt returns the row that has a byte of the file, or len(p.rows) if the byte comes later.
func (p *piece) rowAt(offset int64) int {
	return sort.Search(len(p.rows), func(i int) bool { return p.start+int64(p.rows[i].end) > offset })
}

// maxNotes bounds the memory of a file's notes, in bytes. That is enough for about 80 MiB of alerts.
const maxNotes = 16 << 20

// Notes holds the drafts of a file's records until the Indexer has made blocks of them. They only
// save time: the Indexer reads a block that they don't cover. It is safe for concurrent use.
type Notes struct {
	wake chan<- struct{}

	mu     sync.Mutex
	pieces []*piece // in the file's order
	bytes  int
}

// Add stores a copy of a draft. text holds its records as they will stand in the file, at an offset.
// n may be nil.
func (n *Notes) Add(d *Draft, offset int64, text []byte) {
	if n == nil || len(d.rows) == 0 || d.isUnusable {
		return
	}
	p := &piece{
		start:   offset,
		rows:    slices.Clone(d.rows),
		names:   slices.Clone(d.names),
		words:   slices.Clone(d.words),
		values:  slices.Clone(d.values),
		ownTags: d.ownTags,
	}
	end, sum := 0, uint32(0)
	for i := range p.rows {
		length := bytes.IndexByte(text[end:], '\n') + 1
		line := text[end : end+length]
		end += len(line)
		sum = crc32.Update(sum, castagnoli, line)
		p.rows[i].end, p.rows[i].sum = int32(end), sum
	}
	if end == len(text) {
		n.insert(p)
	}
}

func (n *Notes) insert(p *piece) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.pieces = slices.Insert(n.pieces, n.find(p.start), p)
	before := n.bytes
	n.bytes += p.bytes()
	const step = maxNotes / 16
	if n.bytes/step > before/step {
		wakeup.Notify(n.wake)
	}
	for n.bytes > maxNotes {
		n.dropFirst()
	}
}

// find returns the index of the first piece that ends after an offset. The caller holds n.mu.
func (n *Notes) find(offset int64) int {
	return sort.Search(len(n.pieces), func(i int) bool { return n.pieces[i].end() > offset })
}

func (n *Notes) dropFirst() {
	n.bytes -= n.pieces[0].bytes()
	n.pieces[0] = nil
	n.pieces = n.pieces[1:]
}

// block returns the pieces of the block that begins at an offset, or nil if one is missing. It
// forgets all earlier pieces. n may be nil.
func (n *Notes) block(start int64) []*piece {
	if n == nil {
		return nil
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	for range n.find(start) {
		n.dropFirst()
	}
	at := start
	for i, p := range n.pieces {
		rowStart := p.start + int64(p.before(p.rowAt(at)).end)
		if rowStart != at {
			break
		}
		at = p.end()
		if at-start >= blockgzip.BlockSize {
			return slices.Clone(n.pieces[:i+1])
		}
	}
	return nil
}

// assemble makes the record of a file's block from its pieces, and leaves its body in r. It returns
// false if the block's last line differs in the file, as after another program has written to it.
//
// The filter also gets the words of the first piece's earlier rows.
func (r *Reader) assemble(f *File, start int64, pieces []*piece) (e Extent, ok bool) {
	b := &r.builder
	b.reset(true)
	e.Start = start
	var previous, last row
	for _, p := range pieces {
		first := p.rowAt(start)
		before := p.before(first)
		last = before
		for i := first; i < len(p.rows) && e.Size < blockgzip.BlockSize; i++ {
			previous, last = last, p.rows[i]
			name := p.names[previous.nameEnd:last.nameEnd]
			record := Record{Time: last.time, Rule: int(last.rule), Level: int(last.level), Agent: last.agent, Name: name}
			b.addRecord(&record, b.tagsOf(last.tags), e.Size)
			addresses := p.values[previous.hostEnd:last.addressEnd]
			accounts := p.values[last.addressEnd:last.accountEnd]
			hosts := p.values[last.accountEnd:last.hostEnd]
			b.addLists(addresses, accounts, hosts)
			e.Size += int(last.end - previous.end)
		}
		for _, word := range p.words[:last.wordEnd] {
			b.words.add(word)
		}
		e.textSum = shiftSum(e.textSum^before.sum, int(last.end-before.end)) ^ last.sum
	}

	lineSize := int(last.end - previous.end)
	r.text = resize(r.text, max(lineSize, endBytes))
	_, err := f.data.ReadAt(r.text, e.End()-int64(len(r.text)))
	lastLine := r.text[len(r.text)-lineSize:]
	if err != nil || e.Size > maxLine || crc32.Update(previous.sum, castagnoli, lastLine) != last.sum {
		return e, false
	}
	e.endSum = sum(r.text[len(r.text)-endBytes:])
	r.finishBlock(&e, e.Size)
	return e, true
}

// shiftSum advances a CRC-32C by size bytes, so that checksums can be combined:
// sum(a+b) is shiftSum(sum(a), len(b)) ^ sum(b).
func shiftSum(sum uint32, size int) uint32 {
	const oneByte = 1 << (31 - 8) // x⁸; the highest bit stands for x⁰
	for power := uint32(oneByte); size > 0; size >>= 1 {
		if size&1 != 0 {
			sum = multiply(sum, power)
		}
		power = multiply(power, power)
	}
	return sum
}

// multiply returns the product of two polynomials, modulo that of CRC-32C.
func multiply(a, b uint32) (product uint32) {
	for ; a != 0; a <<= 1 {
		product ^= b & -(a >> 31)
		b = b>>1 ^ crc32.Castagnoli&-(b&1)
	}
	return product
}
