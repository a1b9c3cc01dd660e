package filestate

import (
	"context"
	"iter"
	"maps"
	"slices"
	"sort"
	"time"

	"testudo/internal/files/manifest"
	"testudo/internal/platform/sqlitedb"
)

// compactEvery is how many changes of a node's rows share one compaction of all its rows.
const compactEvery = 256

// snapshot holds the arguments of Set.
type snapshot struct {
	files  *manifest.Manifest
	others iter.Seq[Row]
}

func synchronized(e manifest.Entry) Row {
	return Row{File: e.Path, State: Synchronized, Digest: e.Digest}
}

// rows yields all rows of the snapshot, sorted by file.
func (s *snapshot) rows(yield func(Row) bool) {
	entries := s.files.Entries()
	for r := range s.others {
		for ; len(entries) > 0 && entries[0].Path <= r.File; entries = entries[1:] {
			if entries[0].Path != r.File && !yield(synchronized(entries[0])) {
				return
			}
		}
		if !yield(r) {
			return
		}
	}
	for _, e := range entries {
		if !yield(synchronized(e)) {
			return
		}
	}
}

// indexedSnapshot is a snapshot whose rows can be looked up by file.
type indexedSnapshot struct {
	files  *manifest.Manifest
	others map[string]Row
}

// index returns nil if s has more than limit other rows, or is invalid.
func (s *snapshot) index(limit int) *indexedSnapshot {
	if _, unnamed := s.files.Lookup(""); unnamed {
		return nil
	}
	others, previous := map[string]Row{}, ""
	for r := range s.others {
		if len(others) == limit || r.File <= previous || !r.State.Valid() {
			return nil
		}
		others[r.File], previous = r, r.File
	}
	return &indexedSnapshot{s.files, others}
}

// row returns the row of a file. It has no State if the snapshot lacks the file.
func (s *indexedSnapshot) row(file string) Row {
	if r, ok := s.others[file]; ok {
		return r
	}
	if e, ok := s.files.Lookup(file); ok {
		return synchronized(e)
	}
	return Row{File: file}
}

// changedFiles returns the sorted files whose rows differ between two snapshots. ok is false if the
// manifests differ in more than limit files.
func changedFiles(a, b *indexedSnapshot, limit int) (files []string, ok bool) {
	d := manifest.Compare(a.files, b.files)
	if d.Len() > limit {
		return nil, false
	}
	files = slices.Collect(maps.Keys(d.Edits()))
	files = slices.AppendSeq(slices.AppendSeq(files, maps.Keys(a.others)), maps.Keys(b.others))
	sort.Strings(files)
	return slices.DeleteFunc(slices.Compact(files), func(f string) bool { return a.row(f).change(0) == b.row(f).change(0) }), true
}

// mergeChanges is the fast form of mergeSnapshot: it writes the difference between next and the
// node's previous snapshot without reading the node's rows. A worker without rows starts from the
// master's. done is false if there is no snapshot to start from, or the difference is large.
func (s *Store) mergeChanges(ctx context.Context, k *nodeRecord, next *indexedSnapshot, young bool) (done bool, err error) {
	node, master, base := k.state.Node, s.nodes.master(), k
	if !k.merged {
		if base = s.nodes[master]; base == nil || !base.merged || base.indexed == nil || len(base.indexed.others) > 0 {
			return false, nil
		}
	}
	if next == nil || base.indexed == nil {
		return false, nil
	}
	files, ok := changedFiles(base.indexed, next, s.pageRows)
	if !ok {
		return false, nil
	}
	if len(files) == 0 && k.merged {
		k.indexed = next
		return true, nil
	}
	now, sum, changes := time.Now().UnixMilli(), base.snapshot, make([]change, len(files))
	sum.counts = maps.Clone(sum.counts)
	for i, file := range files {
		sum.add(s.seed, base.indexed.row(file), -1)
		sum.add(s.seed, next.row(file), 1)
		changes[i] = next.row(file).changeAt(now)
	}
	if young && sum.rows >= s.pageRows && node != master { // never delay the rows that workers inherit
		return false, errDeferred
	}
	compactWith := s.nodes.inheritFrom(node, sum)
	if (k.updates+1)%compactEvery == 0 {
		files = nil
	} else if node == master {
		compactWith = "" // that compaction reads all rows
	}
	err = s.database().Write(ctx, func(c *sqlitedb.Conn) (err error) {
		done = true
		if base != k {
			done, err = inheritAll(c, master, node, now)
		}
		if !done || err != nil {
			return err
		}
		return writeLast(c, node, changes, sum.counts, compactWith, files)
	})
	k.snapshot, k.indexed, k.merged, k.updates = sum, next, done && err == nil, k.updates+1
	return done, err
}
