package alertsearch

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"runtime"
	"slices"

	"golang.org/x/sync/errgroup"

	"testudo/internal/analysis/alerts/alertindex"
)

// minRowsOfReader is the number of rows in a compressed file from which a further goroutine pays. Each row
// may cost the inflation of a block.
const minRowsOfReader = 8

// readRows reads the lines of hits, and returns their complete rows. It leaves out unreadable
// lines. Unless isPatient is set, it doesn't try compressed files without an index.
func (s *Store) readRows(ctx context.Context, p *problems, c clearance, hits []*Row, withJSON, isPatient bool) map[Position]*Row {
	slices.SortFunc(hits, func(a, b *Row) int { return a.Position.compare(b.Position) })
	rows := map[Position]*Row{}
	for len(hits) > 0 {
		at := hits[0].Position
		n := 1
		for n < len(hits) && hits[n].Position.file() == at.file() {
			n++
		}
		read := make([]*Row, n)
		f, err := s.openLines(at, isPatient)
		if err == nil {
			err = readFileRows(ctx, f, c, hits[:n], withJSON, read)
			f.Close()
		}
		for _, row := range read {
			if row != nil {
				rows[row.Position] = row
			}
		}
		if slices.Contains(read, nil) && !errors.Is(err, errNotIndexed) && ctx.Err() == nil {
			if err == nil || errors.Is(err, fs.ErrNotExist) {
				err = alertindex.ErrChanged
			}
			p.cantRead(s.dir(at.Archive), at.file(), err)
		}
		hits = hits[n:]
	}
	s.addGroups(ctx, p, slices.Collect(maps.Values(rows)))
	return rows
}

// readFileRows reads the sorted hits of one file, and puts each complete row at the same index of read.
func readFileRows(ctx context.Context, f *alertindex.File, c clearance, hits []*Row, withJSON bool, read []*Row) error {
	parts := 1
	if f.Compressed && f.IsIndexed() {
		parts = min(runtime.GOMAXPROCS(0), maxScanners, 1+len(hits)/minRowsOfReader)
	}
	var g errgroup.Group
	for n := range parts {
		first, end := n*len(hits)/parts, (n+1)*len(hits)/parts
		g.Go(func() error { return readPart(ctx, f, c, hits[first:end], withJSON, read[first:end]) })
	}
	return g.Wait()
}

// readPart is readFileRows for one goroutine.
func readPart(ctx context.Context, f *alertindex.File, c clearance, hits []*Row, withJSON bool, read []*Row) error {
	offsets := make([]int64, len(hits))
	for i, hit := range hits {
		offsets[i] = hit.Position.Offset
	}
	blocks := readers.Get().(*alertindex.Reader)
	defer readers.Put(blocks)
	var r lineReader
	return blocks.Lines(ctx, f, offsets, func(i int, line []byte) {
		// The user's permissions were checked against the index, so check that it was right.
		row, ok := r.row(c.show(line), hits[i].Position, withJSON)
		if ok && row.Agent == hits[i].Agent && row.Time.Equal(hits[i].Time) {
			read[i] = &row
		}
	})
}

// openLines opens the file of a position for reading single lines. Unless isPatient is set, it returns
// errNotIndexed for a large compressed file without an index.
func (s *Store) openLines(at Position, isPatient bool) (*alertindex.File, error) {
	f, err := s.dir(at.Archive).Open(at.file())
	if err != nil || !f.Compressed {
		return f, err
	}
	s.indexes.ReadIndex(f)
	if !isPatient && f.Rest(false).Left() > maxUnindexed {
		f.Close()
		return nil, errNotIndexed
	}
	return f, nil
}

// readLine calls found with the line at a position, if the file has it.
func (s *Store) readLine(ctx context.Context, at Position, found func(line []byte)) error {
	f, err := s.openLines(at, true)
	if err != nil {
		return err
	}
	defer f.Close()
	return new(alertindex.Reader).Lines(ctx, f, []int64{at.Offset}, func(_ int, line []byte) { found(line) })
}
