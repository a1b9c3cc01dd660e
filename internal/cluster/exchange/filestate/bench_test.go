package filestate

import (
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"testudo/internal/files/manifest"
)

// tree returns a snapshot of n files that are all in the same state.
func tree(n int, state State, content string) iter.Seq[Row] {
	d := manifest.DigestOf([]byte(content))
	names := make([]string, n)
	for i := range names {
		names[i] = fmt.Sprintf("etc/rules/local_rules_number_%06d.xml", i)
	}
	return func(yield func(Row) bool) {
		for _, name := range names {
			if !yield(Row{File: name, State: state, Digest: d}) {
				return
			}
		}
	}
}

func benchStore(b *testing.B) *Store {
	b.Helper()
	s, err := Open(b.Context(), filepath.Join(b.TempDir(), "cluster.db"), nil)
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() {
		if err := s.Close(); err != nil {
			b.Error(err)
		}
	})
	return s
}

const benchFiles = 10_000

// BenchmarkSet_Same measures submitting an unchanged snapshot.
func BenchmarkSet_Same(b *testing.B) {
	s, rows := benchStore(b), tree(benchFiles, Synchronized, "a")
	b.ReportAllocs()
	for b.Loop() {
		s.Set("w1", nil, rows)
		if err := s.Flush(b.Context()); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkSet_AllChange changes the state of every file of a node.
func BenchmarkSet_AllChange(b *testing.B) {
	s := benchStore(b)
	states := []iter.Seq[Row]{tree(benchFiles, Pending, "a"), tree(benchFiles, Synchronized, "a")}
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		s.Set("w1", nil, states[i%2])
		if err := s.Flush(b.Context()); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkSet_First writes the first snapshot of a node.
func BenchmarkSet_First(b *testing.B) {
	s, rows := benchStore(b), tree(benchFiles, Pending, "a")
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		s.Set(fmt.Sprintf("w%d", i), nil, rows)
		if err := s.Flush(b.Context()); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkSet_OneOf500000 changes one file in a database of 50 nodes with 10,000 files
// each. There is no master whose rows the nodes could share, so all rows are stored.
func BenchmarkSet_OneOf500000(b *testing.B) {
	s := benchStore(b)
	for i := range 50 {
		s.Set(fmt.Sprintf("w%d", i), nil, tree(benchFiles, Synchronized, "a"))
	}
	if err := s.Flush(b.Context()); err != nil {
		b.Fatal(err)
	}
	trees := []iter.Seq[Row]{tree(benchFiles+1, Synchronized, "a"), tree(benchFiles, Synchronized, "a")}
	b.Run("write", func(b *testing.B) {
		b.ReportAllocs()
		for i := 0; b.Loop(); i++ {
			s.Set("w7", nil, trees[i%2])
			if err := s.Flush(b.Context()); err != nil {
				b.Fatal(err)
			}
		}
	})
	for name, f := range map[string]Filter{"all": {}, "none": {State: Failed}, "node": {Node: "w7"}} {
		b.Run("read/"+name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				n := 0
				err := Walk(b.Context(), s.path, f, func(Row) error { n++; return nil })
				if err != nil {
					b.Fatal(err)
				}
				b.ReportMetric(float64(n), "rows")
			}
		})
	}
	b.Run("check", func(b *testing.B) {
		for b.Loop() {
			if err := s.database().QuickCheck(b.Context()); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("counts", func(b *testing.B) {
		for b.Loop() {
			if _, err := s.Counts(b.Context()); err != nil {
				b.Fatal(err)
			}
		}
	})
}

// BenchmarkCluster measures a master's database with 50 workers of 10,000 files.
func BenchmarkCluster(b *testing.B) {
	s, rows := benchStore(b), slices.Collect(tree(benchFiles, Synchronized, "a"))
	s.SetNode(NodeState{Node: "master", Role: "master", Connected: true})
	setAll := func(b *testing.B, rows []Row, workers int) {
		s.Set("master", nil, slices.Values(rows))
		for i := range workers {
			s.Set(fmt.Sprintf("w%d", i), nil, slices.Values(rows))
		}
		if err := s.Flush(b.Context()); err != nil {
			b.Fatal(err)
		}
	}
	setAll(b, rows, 50)
	b.Run("change", func(b *testing.B) {
		for i := 0; b.Loop(); i++ {
			rows[0].Digest = manifest.DigestOf(fmt.Append(nil, i))
			setAll(b, rows, 50)
		}
		info, err := os.Stat(s.path)
		if err != nil {
			b.Fatal(err)
		}
		b.ReportMetric(float64(info.Size())/1e6, "file-MB")
	})
	for name, f := range map[string]Filter{"all": {}, "failed": {State: Failed}} {
		b.Run("read/"+name, func(b *testing.B) {
			for b.Loop() {
				if err := Walk(b.Context(), s.path, f, func(Row) error { return nil }); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
	b.Run("check", func(b *testing.B) {
		for b.Loop() {
			if err := s.database().QuickCheck(b.Context()); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("join", func(b *testing.B) {
		for i := 0; b.Loop(); i++ {
			s.Set(fmt.Sprint("new", i), nil, slices.Values(rows))
			if err := s.Flush(b.Context()); err != nil {
				b.Fatal(err)
			}
		}
	})
}
