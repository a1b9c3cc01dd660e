package filesync

import (
	"log/slog"
	"testing"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/testkit/check"
)

func TestBaseline_AnInterruptedUpdateIsNoEdit(t *testing.T) {
	type versions map[string]byte
	rules := func(files versions) *manifest.Manifest {
		edits := manifest.Edits{}
		for name, version := range files {
			file := "etc/rules/" + name
			edits[file] = &manifest.Entry{Path: file, Digest: manifest.Digest{version}}
		}
		return manifest.Empty().With(edits)
	}
	home, err := confine.Open(t.TempDir())
	check.Must(t, err)
	defer home.Close()
	check.Must(t, home.MkdirAll(layout.DatabaseDir, 0o750))
	restart := func() *baseline { return newBaseline(home, slog.New(slog.DiscardHandler)) }

	first := rules(versions{"replaced": 1, "pending": 1, "edited": 1, "deleted": 1, "kept": 1})
	second := rules(versions{"replaced": 2, "pending": 2, "edited": 2, "created": 2})
	third := rules(versions{"replaced": 3, "pending": 3, "edited": 3, "deleted": 3, "kept": 3})
	own := rules(versions{"replaced": 2, "pending": 1, "edited": 9, "created": 2, "kept": 1})
	b := restart()
	b.set(first)
	b.expect(manifest.Compare(second, first))

	for range 2 { // the next update is interrupted too
		b = restart()
		update := manifest.Compare(third, own)
		found := findEdits(b.settle(own), own, update)
		if diff := cmp.Diff(rules(versions{"edited": 9}).Entries(), found.written); diff != "" || len(found.deleted) > 0 {
			t.Errorf("deleted: %q; written (-want +got):\n%s", found.deleted, diff)
		}
		b.expect(update)
	}
	b.set(third)
	if _, err := home.Stat(layout.IncomingFiles); err == nil {
		t.Error("the list of incoming files outlasts the update")
	}
}
