package alertsearch

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/analysis/alerts/alertindex"
)

// rowsTime is how long a request waits for the lines of the groups and values that it has added.
const rowsTime = 2 * time.Second

// readBucketRows is like Store.readRows. While the scan runs it reads nothing, because the newest
// rows still change.
func (j *job) readBucketRows(ctx context.Context, hits []*Row, isPatient bool) map[Position]*Row {
	s := j.bucket
	if !isPatient && !j.isDone() || s.failure != nil {
		return nil
	}
	fetching := ctx
	if !isPatient {
		var cancel context.CancelFunc
		fetching, cancel = context.WithTimeout(ctx, rowsTime)
		defer cancel()
	}
	byBlock := map[*alertbucket.Block][]*Row{}
	for _, hit := range hits {
		byBlock[hit.Position.block] = append(byBlock[hit.Position.block], hit)
	}
	var mu sync.Mutex
	rows := map[Position]*Row{}
	inParallel(slices.Collect(maps.Keys(byBlock)), bucketScanners, func(b *alertbucket.Block) {
		read, err := s.readRows(fetching, b, byBlock[b])
		if err != nil && ctx.Err() == nil {
			i := slices.IndexFunc(s.folders, func(f *bucketFolder) bool { return f.Node == b.Index.Node })
			s.reportUnreadable(s.folders[i], err)
		}
		mu.Lock()
		defer mu.Unlock()
		for _, row := range read {
			rows[row.Position] = row
		}
	})
	j.store.addGroups(ctx, &s.problems, slices.Collect(maps.Values(rows)))
	return rows
}

func (s *bucketScan) readRows(ctx context.Context, b *alertbucket.Block, hits []*Row) (rows []*Row, _ error) {
	text, err := b.Text(ctx)
	if err != nil {
		return nil, err
	}
	var r lineReader
	for _, hit := range hits {
		// The user's permissions were checked against the index, so check that it was right.
		line := s.filter.visible.show(lineFrom(text, hit.Position.Offset-b.Start))
		row, ok := r.row(line, hit.Position, s.request.JSON)
		if !ok || row.Agent != hit.Agent || !row.Time.Equal(hit.Time) {
			return rows, fmt.Errorf("read %s: %w", b.Index.Name(), alertindex.ErrColumns)
		}
		row.Node = hit.Node
		rows = append(rows, &row)
	}
	return rows, nil
}

func lineFrom(text []byte, offset int64) []byte {
	line, _, _ := bytes.Cut(text[offset:], []byte("\n"))
	return line
}

// place is the argument of alertFunction.
type place struct {
	Position
	Folder string `json:"folder,omitempty"` // if set, the alert is in the bucket, and is of this node
}

func (at place) folder() alertbucket.Folder {
	return alertbucket.Folder{Node: at.Folder, Archives: at.Archive}
}

// eachInBucket calls found with the lines that the bucket has at a place, until it returns true. A
// position without a run, from the time when a node had the file, can fit several. The latest comes first.
func (s *Store) eachInBucket(ctx context.Context, at place, found func(line []byte) bool) error {
	b := s.cfg.Bucket.open()
	if b == nil {
		return nil
	}
	if recent := b.snapshots.unexpired(at.folder(), b.now()); recent != nil { // the web UI polls an open alert
		isFound, _ := eachAt(ctx, recent.Bucket, at, found) // after an error, the uncached read below decides
		if isFound {
			return nil
		}
	}
	_, err := eachAt(ctx, b.Bucket, at, found)
	return err
}

// eachAt implements eachInBucket with one reader. It reports whether found has returned true.
func eachAt(ctx context.Context, b *alertbucket.Bucket, at place, found func(line []byte) bool) (isFound bool, _ error) {
	const maxCandidates = 16
	objects, err := b.Objects(ctx, at.folder(), at.Day)
	if err != nil {
		return false, err
	}
	objects = slices.DeleteFunc(objects, func(o alertbucket.Object) bool {
		isOfFile := o.File == at.file() && (at.Run == 0 || o.Run == at.Run)
		return !isOfFile || at.Offset < o.From || at.Offset >= o.To
	})
	indexes, openErr := b.Open(ctx, objects[:min(len(objects), maxCandidates)])
	slices.SortFunc(indexes, func(a, b *alertbucket.Index) int { return cmp.Compare(b.Run, a.Run) })
	for _, x := range indexes {
		block := x.BlockAt(at.Offset)
		if block == nil {
			continue
		}
		text, err := block.Text(ctx)
		if err != nil || found(lineFrom(text, at.Offset-block.Start)) {
			return err == nil, err
		}
	}
	return false, openErr
}
