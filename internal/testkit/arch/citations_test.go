package arch

import (
	"io/fs"
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func brokenCitations(t *testing.T, root fs.FS) []string {
	t.Helper()
	code, err := load(root, "testudo")
	if err != nil {
		t.Fatal(err)
	}
	docs, err := loadManual(root)
	if err != nil {
		t.Fatal(err)
	}
	return code.checkCitations(docs)
}

func TestCitations(t *testing.T) {
	for _, problem := range brokenCitations(t, os.DirFS("../../..")) {
		t.Error(problem)
	}
}

func TestCitations_FindsBrokenOnes(t *testing.T) {
	got := brokenCitations(t, fstest.MapFS{
		"docs/a.md": {Data: []byte("# Frames\n")},
		"a.go":      {Data: []byte("// See docs/a.md#frames, docs/a.md#tokens and docs/b.md.\npackage a\n")},
	})
	if len(got) != 2 || !strings.Contains(got[0], "#tokens") || !strings.Contains(got[1], "docs/b.md") {
		t.Errorf("got %q", got)
	}
}
