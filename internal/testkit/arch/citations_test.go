package arch

import (
	"io/fs"
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func brokenCitations(t *testing.T, code *project, root fs.FS) []string {
	t.Helper()
	docs, err := loadManual(root)
	if err != nil {
		t.Fatal(err)
	}
	return code.checkCitations(docs)
}

func TestCitations(t *testing.T) {
	for _, problem := range brokenCitations(t, thisModule(t), os.DirFS(root)) {
		t.Error(problem)
	}
}

func TestCitations_FindsBrokenOnes(t *testing.T) {
	m := build(t, map[string]string{"a.go": "// See docs/a.md#frames, docs/a.md#tokens and docs/b.md.\npackage a\n"})
	got := brokenCitations(t, m, fstest.MapFS{"docs/a.md": {Data: []byte("# Frames\n")}})
	if len(got) != 2 || !strings.Contains(got[0], "#tokens") || !strings.Contains(got[1], "docs/b.md") {
		t.Errorf("got %q", got)
	}
}
