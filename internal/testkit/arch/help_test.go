package arch

import (
	"io/fs"
	"os"
	"slices"
	"testing"
	"testing/fstest"

	"testudo/internal/testkit/check"
)

func brokenHelpLinks(t *testing.T, root fs.FS) []string {
	t.Helper()
	docs, err := loadManual(root)
	check.Must(t, err)
	problems, err := checkHelpLinks(root, docs)
	check.Must(t, err)
	return problems
}

func TestHelpLinks(t *testing.T) {
	for _, problem := range brokenHelpLinks(t, os.DirFS(root)) {
		t.Error(problem)
	}
}

func TestHelpLinks_FindsBrokenOnes(t *testing.T) {
	got := brokenHelpLinks(t, fstest.MapFS{
		"docs/a.md":           {Data: []byte("# Top\n")},
		"docs/internals/b.md": {},
		"internal/a.go":       {Data: []byte("helpPath(\"a.md#top\") // docs/internals/b.md\nhelpPath(\"c\")\n\"see docs/internals/b.md\"")},
		"internal/a.html":     {Data: []byte("{{helpPath \"\"}} {{helpPath \"a.md#end\"}}\n<a href=\"/page/help/d.md\">")},
	})
	want := []string{
		"internal/a.go:2: docs/c doesn't exist",
		"internal/a.go:3: docs/internals/b.md isn't part of the help",
		"internal/a.html:1: docs/a.md has no heading #end",
		"internal/a.html:2: docs/d.md doesn't exist",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
