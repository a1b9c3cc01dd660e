package manifest

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// A manifest that went through edits must behave like one that New built from the same entries.
func TestWith_EqualsNew(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want, m, flat := map[string]Entry{}, Empty(), Empty()
		var subset Subset
		isOdd := func(path string) bool { return path[len(path)-1]%2 == 1 }
		for range 5 {
			edits := Edits{}
			for range rapid.IntRange(0, 3).Draw(t, "runs") {
				first, version := rapid.IntRange(0, 999).Draw(t, "first"), rapid.ByteMax(2).Draw(t, "version")
				for i := range rapid.SampledFrom([]int{1, 2, 130, 400}).Draw(t, "length") {
					e := Entry{Path: fmt.Sprintf("%04d", first+i), Digest: Digest{version}}
					edits[e.Path], want[e.Path] = &e, e
					if version == 0 {
						edits[e.Path] = nil
						delete(want, e.Path)
					}
				}
			}
			before, flatBefore := m, flat
			m = m.With(edits)
			flat, _ = New(slices.Collect(maps.Values(want)))
			if !slices.Equal(m.Entries(), flat.Entries()) || m.Len() != len(want) || m.Fingerprint() != flat.Fingerprint() {
				t.Fatalf("%d entries differ from the %d expected", m.Len(), len(want))
			}
			d := Compare(m, before)
			if !reflect.DeepEqual(d, Compare(flat, flatBefore)) || d.Empty() != (m.Fingerprint() == before.Fingerprint()) {
				t.Fatalf("wrong difference of %d files", d.Len())
			}
			if flat.Rebase(before).Fingerprint() != m.Fingerprint() {
				t.Fatal("Rebase has changed the content")
			}
			for path, e := range edits {
				if got, ok := m.Lookup(path); ok != (e != nil) || got != want[path] {
					t.Fatalf("Lookup(%s) = %v, %v", path, got, ok)
				}
			}
			prefix := fmt.Sprintf("%02d", rapid.IntRange(0, 15).Draw(t, "prefix"))
			if !slices.Equal(slices.Collect(m.WithPrefix(prefix)), filtered(flat, func(p string) bool { return strings.HasPrefix(p, prefix) })) {
				t.Fatalf("wrong entries with the prefix %s", prefix)
			}
			if !slices.Equal(subset.Of(m, isOdd).Entries(), filtered(flat, isOdd)) {
				t.Fatal("wrong subset")
			}
		}
	})
}

func filtered(m *Manifest, keep func(path string) bool) []Entry {
	return slices.DeleteFunc(slices.Clone(m.Entries()), func(e Entry) bool { return !keep(e.Path) })
}

func TestWith_SharesUnchangedChunks(t *testing.T) {
	edits := Edits{}
	for i := range 20_000 {
		e := &Entry{Path: fmt.Sprint(i)}
		edits[e.Path] = e
	}
	before := Empty().With(edits)
	after := before.With(Edits{"777": nil})
	if copied := slices.DeleteFunc(slices.Clone(after.chunks), func(c *chunk) bool { return slices.Contains(before.chunks, c) }); len(copied) != 1 {
		t.Errorf("one deletion has copied %d chunks", len(copied))
	}
	if n := testing.AllocsPerRun(10, func() { Compare(after, before) }); n > 1 {
		t.Errorf("Compare allocates %v objects", n)
	}
	if d := Compare(after, before); d.Len() != 1 || d.Extra[0].Path != "777" {
		t.Errorf("one deletion is found as %v", d)
	}
}
