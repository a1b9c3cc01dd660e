package alertbucket

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"testudo/internal/analysis/alerts/alertindex"
)

// maxCandidates bounds the blocks in which FindCopies looks for a record.
const maxCandidates = 16

// ErrPartialCopy means that the bucket may have some of the unsent records, but FindCopies can't tell which.
var ErrPartialCopy = errors.New("the bucket may have a part of the records")

// Unsent describes consecutive records of a file that wait for their upload. If a restore has added
// them, the bucket may already have them from an earlier file or run.
type Unsent struct {
	// Each Sum is replaced by its Token, because it can be the file's key.
	First alertindex.Landmark `json:"first"`
	Last  alertindex.Landmark `json:"last,omitzero"` // zero if unknown
}

// Overlaps reports whether a block has records from the time of u.
func (u Unsent) Overlaps(b *Block) bool {
	return u.First.Time <= b.Newest && (u.Last.End == 0 || b.Oldest <= max(u.First.Time, u.Last.Time))
}

// Copy is a range of an uploaded file that has the records of an Unsent.
type Copy struct {
	Indexes  []*Index // indexes of consecutive objects
	From, To int64
}

// FindCopies returns the ranges that have u's first record, last record and length. day is the result
// of Bucket.Open.
func (u Unsent) FindCopies(ctx context.Context, day []*Index) (copies []Copy, _ error) {
	candidates := blocksAt(day, u.First.Time)
	mayHavePart := len(candidates) > maxCandidates
	for _, b := range candidates[:min(len(candidates), maxCandidates)] {
		text, err := b.Text(ctx)
		if err != nil {
			return nil, err
		}
		from, end := b.findRecord(text, u.First)
		if end == 0 {
			continue
		}
		mayHavePart = true
		c := Copy{From: from, To: end + u.Last.End - u.First.End}
		c.Indexes = consecutive(day, b.Index, c.To)
		isWhole, err := c.endsWith(ctx, u.Last)
		if err != nil {
			return nil, err
		}
		if isWhole {
			copies = append(copies, c)
		}
	}
	switch {
	case len(copies) > 0:
		return copies, nil
	case mayHavePart:
		return nil, ErrPartialCopy
	}
	return nil, u.checkLacksLast(ctx, day)
}

// checkLacksLast returns ErrPartialCopy if the bucket may have u's last record. It can have that
// without the first, because the newest records are uploaded first.
func (u Unsent) checkLacksLast(ctx context.Context, day []*Index) error {
	candidates := blocksAt(day, u.Last.Time)
	if len(candidates) > maxCandidates {
		return ErrPartialCopy
	}
	for _, b := range candidates {
		text, err := b.Text(ctx)
		if err != nil {
			return err
		}
		if _, end := b.findRecord(text, u.Last); end > 0 {
			return ErrPartialCopy
		}
	}
	return nil
}

// blocksAt returns the blocks that can have a record of a millisecond.
func blocksAt(day []*Index, ms int64) (blocks []*Block) {
	for _, x := range day {
		for i := range x.Blocks {
			if b := &x.Blocks[i]; b.Oldest <= ms && ms <= b.Newest {
				blocks = append(blocks, b)
			}
		}
	}
	return blocks
}

// findRecord returns the offsets in the file of a record in the block's text, or zeros.
func (b *Block) findRecord(text []byte, record alertindex.Landmark) (from, to int64) {
	from = b.Start
	for line := range bytes.Lines(text) {
		if Token(b.Index.Node, alertindex.SumOf(line)) == record.Sum {
			return from, from + int64(len(line))
		}
		from += int64(len(line))
	}
	return 0, 0
}

// consecutive returns x, and the indexes that continue its file without a hole up to an offset.
func consecutive(day []*Index, x *Index, to int64) []*Index {
	chain := []*Index{x}
	for _, next := range day[slices.Index(day, x):] {
		if x.To < to && next.Key == x.Key && next.From == x.To && next.Run >= x.Run {
			x = next
			chain = append(chain, x)
		}
	}
	return chain
}

func (c Copy) endsWith(ctx context.Context, record alertindex.Landmark) (bool, error) {
	b := c.Indexes[len(c.Indexes)-1].BlockAt(c.To - 1)
	if b == nil || record.End == 0 {
		return false, nil
	}
	text, err := b.Text(ctx)
	if err != nil {
		return false, err
	}
	end := c.To - b.Start
	start := bytes.LastIndexByte(text[:end-1], '\n') + 1
	return Token(b.Index.Node, alertindex.SumOf(text[start:end])) == record.Sum, nil
}
