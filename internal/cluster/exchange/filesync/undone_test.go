package filesync

import (
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/testkit/check"
)

// The keys of a million and a half agents exceed maxArchived.
func TestUndoer_SavesLargeKeysWhole(t *testing.T) {
	const size = maxArchived + 1
	dir := t.TempDir()
	keys := filepath.Join(dir, layout.Keys)
	check.Must(t, os.MkdirAll(filepath.Dir(keys), 0o750))
	check.Must(t, os.WriteFile(keys, nil, 0o600))
	check.Must(t, os.Truncate(keys, size))
	home, err := confine.Open(dir)
	check.Must(t, err)
	defer home.Close()
	tree, err := filetree.Open(dir, filetree.Options{Items: manifest.DefaultItems()})
	check.Must(t, err)
	defer tree.Close()

	undoer{home, tree, slog.New(slog.DiscardHandler)}.save(localEdits{written: []manifest.Entry{keysPlaceholder}})

	copies, _ := fs.Glob(home.FS(), undonePrefix+"*/"+layout.Keys)
	if len(copies) != 1 {
		t.Fatalf("copies: %q", copies)
	}
	info, err := home.Stat(copies[0])
	check.Must(t, err)
	if info.Size() != size {
		t.Errorf("the copy has %d of %d bytes", info.Size(), size)
	}
}
