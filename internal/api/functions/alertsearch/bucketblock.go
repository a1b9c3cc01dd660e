package alertsearch

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/analysis/alerts/alertquery"
)

// maxOverlapping bounds the blocks whose lines are compared with those of one block.
const maxOverlapping = 2048

// holders holds the files of the nodes that have answered.
type holders []holder

type holder struct {
	node  string
	since int64
	files map[uint64]*alertbucket.HeldFile // by token
}

func newHolders(all map[string]*alertbucket.Held) (list holders) {
	for node, held := range all {
		if held == nil {
			continue
		}
		h := holder{node: node, since: held.Since, files: map[uint64]*alertbucket.HeldFile{}}
		for i, f := range held.Files {
			h.files[f.Token] = &held.Files[i]
		}
		list = append(list, h)
	}
	return list
}

// heldPart is the part of a batch that a node has searched: the records before an offset, from a time on.
type heldPart struct{ end, since int64 }

func (p heldPart) has(offset, ms int64) bool {
	return offset < p.end && (p.since == 0 || ms >= p.since)
}

// partOf returns the part of a batch that a node has searched. It tries all nodes, because a file may
// have moved to another one.
func (all holders) partOf(b alertbucket.Batch) (p heldPart) {
	for _, h := range all {
		if f := h.files[alertbucket.Token(h.node, b.Key)]; f != nil && f.Limit(b.Run) > p.end {
			p = heldPart{f.Limit(b.Run), h.since}
		}
	}
	return p
}

// bucketIndex is the index of an object in a bucketScan.
type bucketIndex struct {
	*alertbucket.Index
	folder *bucketFolder
	held   heldPart
	copies []heldRange    // further records that its node has; see findCopies
	others []*bucketIndex // the indexes of all nodes for the same date
	lacks  [][]bool       // by test and block; nil for a test that doesn't use the filter
}

// bucketBlock is a block that a bucketScan has chosen.
type bucketBlock struct {
	*alertbucket.Block
	index  *bucketIndex
	number int // in its index

	columns func() ([]byte, error)
	read    func(buffer []byte) (text []byte, err error)
}

// mayPass reports false if the block's filter rules out a test.
func (b *bucketBlock) mayPass(test int) bool {
	lacks := b.index.lacks[test]
	return lacks == nil || !lacks[b.number]
}

// fill sets all rows to No if the block's filter rules out a test, and otherwise to Maybe.
func (b *bucketBlock) fill(test int, rows []alertquery.Truth) {
	truth := alertquery.No
	if b.mayPass(test) {
		truth = alertquery.Maybe
	}
	alertquery.Fill(rows, truth)
}

// shareColumns lets consecutive blocks of an index fetch their columns together.
func shareColumns(ctx context.Context, blocks []*bucketBlock) {
	for len(blocks) > 0 {
		x := blocks[0].index
		first := blocks[0].number
		n, size := 0, 0
		for n < len(blocks) && blocks[n].number == first+n && size < columnsAtOnce {
			size += int(blocks[n].Columns.Size)
			n++
		}
		fetch := sync.OnceValues(func() ([][]byte, error) { return x.Columns(ctx, x.Blocks[first:first+n]) })
		for i, b := range blocks[:n] {
			b.columns = func() ([]byte, error) {
				all, err := fetch()
				if err != nil {
					return nil, err
				}
				return all[i], nil
			}
		}
		blocks = blocks[n:]
	}
}

// adopt makes a block of the bucket the current one.
func (s *scanner) adopt(b *bucketBlock, columns []byte) (err error) {
	s.begin(b.Extent(), false)
	s.fetched = b
	s.node = b.index.Node
	s.block, err = s.reader.Adopt(columns, s.extent)
	return err
}

// dropDuplicates removes the matches that a node has, or that another object supplies. A record is in two
// objects only after a restore or the like, so their lines are rarely compared.
func (s *scanner) dropDuplicates(ctx context.Context) error {
	own := s.fetched.index
	s.rows = slices.DeleteFunc(s.rows, func(row int) bool {
		return own.isHeld(s.offset(row), s.block.Time(row))
	})
	overlapping := 0
	for _, other := range own.others {
		if len(s.rows) == 0 {
			break
		}
		if other == own || !s.fetched.mayShare(other, period{other.Oldest, other.Newest}, other.From, other.To) {
			continue
		}
		suppliesAll := other.Compare(own.Object) < 0
		for i := range other.Blocks {
			b := &other.Blocks[i]
			mayCount := suppliesAll || b.Start < other.held.end || len(other.copies) > 0
			if !mayCount || !s.fetched.mayShare(other, periodOfBlock(b), b.Start, b.End()) {
				continue
			}
			overlapping++
			if overlapping > maxOverlapping {
				return fmt.Errorf("more than %d blocks overlap one of %s", maxOverlapping, own.Name())
			}
			counts := func(offset, ms int64) bool { return suppliesAll || other.isHeld(offset, ms) }
			if err := s.dropLinesOf(ctx, b, counts); err != nil {
				return err
			}
		}
	}
	return nil
}

// mayShare reports whether b can have the same records as a range of another object.
func (b *bucketBlock) mayShare(other *bucketIndex, times period, from, to int64) bool {
	switch own := b.index; {
	case !times.overlaps(periodOfBlock(b.Block)):
		return false
	case own.Key == other.Key:
		return from < b.End() && b.Start < to
	default:
		return own.Node == other.Node
	}
}

// dropLinesOf removes the matches whose lines another block has, if they count there.
func (s *scanner) dropLinesOf(ctx context.Context, other *alertbucket.Block, counts func(offset, ms int64) bool) error {
	isSuspect := func(row int) bool { return other.Oldest <= s.block.Time(row) && s.block.Time(row) <= other.Newest }
	if !slices.ContainsFunc(s.rows, isSuspect) {
		return nil
	}
	if err := s.readText(); err != nil {
		return err
	}
	text, err := other.Text(ctx)
	if err != nil {
		return err
	}
	offsets := map[string][]int64{}
	offset := other.Start
	for line := range strings.Lines(string(text)) {
		offsets[line] = append(offsets[line], offset)
		offset += int64(len(line))
	}
	s.rows = slices.DeleteFunc(s.rows, func(row int) bool {
		equals := offsets[string(s.storedLine(row))]
		if len(equals) > 0 && other.Index.Key == s.fetched.index.Key { // archives can have equal lines
			own := s.offset(row)
			if _, isSame := slices.BinarySearch(equals, own); isSame {
				return counts(own, s.block.Time(row))
			}
		}
		return len(equals) > 0 && counts(equals[0], s.block.Time(row))
	})
	return nil
}
