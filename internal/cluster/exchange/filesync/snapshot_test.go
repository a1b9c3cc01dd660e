package filesync

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/files/manifest"
)

// A file that keeps changing appears twice in a scan's result: in the manifest, and
// among the files withheld from workers. It must still get only one filestate.Row.
func TestSnapshot_ListsChangingFileOnce(t *testing.T) {
	m, err := manifest.New([]manifest.Entry{{Path: "etc/rules/a"}, {Path: "etc/rules/b"}})
	if err != nil {
		t.Fatal(err)
	}
	g := &generation{number: 1, manifest: m, withheld: map[string]string{"etc/rules/a": "changing", "etc/rules/aa": "denied"}}
	if rows := slices.Collect(otherRows(g, manifest.Difference{}, nil)); len(rows) != 1 || rows[0].File != "etc/rules/aa" {
		t.Errorf("rows besides the manifest's: %v", rows)
	}
}

func TestSnapshot_OfADifference(t *testing.T) {
	entry := func(path string, content byte) manifest.Entry {
		return manifest.Entry{Path: path, Digest: manifest.Digest{content}}
	}
	ours, err := manifest.New([]manifest.Entry{entry("b", 1), entry("d", 1), entry("f", 1), entry("h", 1)})
	if err != nil {
		t.Fatal(err)
	}
	theirs, err := manifest.New([]manifest.Entry{entry("a", 1), entry("b", 1), entry("c", 1), entry("f", 2), entry("i", 1)})
	if err != nil {
		t.Fatal(err)
	}
	g := &generation{number: 1, manifest: ours, withheld: map[string]string{"e": "denied"}}
	snapshot := otherRows(g, manifest.Compare(ours, theirs), map[string]string{"h": "full", "b": "not asked for", "c": "busy"})
	want := []filestate.Row{
		{File: "a", State: filestate.ToBeDeleted, Digest: manifest.Digest{1}},
		{File: "c", State: filestate.ToBeDeleted, Digest: manifest.Digest{1}, Reason: "busy"},
		{File: "d", State: filestate.Pending, Digest: manifest.Digest{1}},
		{File: "e", State: filestate.Failed, Reason: "denied"},
		{File: "f", State: filestate.Pending, Digest: manifest.Digest{1}},
		{File: "h", State: filestate.Failed, Digest: manifest.Digest{1}, Reason: "full"},
		{File: "i", State: filestate.ToBeDeleted, Digest: manifest.Digest{1}},
	}
	for range 2 { // a snapshot may be iterated repeatedly or partly
		for range snapshot {
			break
		}
		if diff := cmp.Diff(want, slices.Collect(snapshot)); diff != "" {
			t.Error(diff)
		}
	}
}
