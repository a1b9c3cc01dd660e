package arch

import (
	"flag"
	"fmt"
	"go/doc"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite docs/internals/packages.md")

// TestDocs_Packages checks that the list of packages has every package, with the first
// sentence of its comment.
func TestDocs_Packages(t *testing.T) {
	const root, page = "../../..", "/docs/internals/packages.md"
	m, err := load(os.DirFS(root), "testudo")
	if err != nil {
		t.Fatal(err)
	}
	want := "# Packages\n\nEvery package below `internal/`, with the first sentence of its comment. " +
		"[ARCHITECTURE.md](../../ARCHITECTURE.md) explains the folders and groups. " +
		"`go test ./internal/testkit/arch -run TestDocs -update` writes this page.\n"
	folder := ""
	for _, pack := range slices.SortedFunc(slices.Values(m.packages), func(a, b *pkg) int { return strings.Compare(a.dir, b.dir) }) {
		name, inside := strings.CutPrefix(pack.dir, "internal/")
		if !inside {
			continue
		}
		if folderOf(name) != folder {
			folder = folderOf(name)
			want += "\n## " + folder + "\n\n| Package | Purpose |\n|---|---|\n"
		}
		want += fmt.Sprintf("| `%s` | %s |\n", strings.TrimPrefix(name, folder+"/"), purpose(pack))
	}
	if *update {
		if err := os.WriteFile(root+page, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(root + page); string(got) != want {
		t.Errorf("%s is out of date (%v); run: go test ./internal/testkit/arch -run TestDocs -update", page[1:], err)
	}
}

// citedPages matches citations in brackets, which the list leaves out.
var citedPages = regexp.MustCompile(` \(docs/[^)]*\)`)

// purpose returns the first sentence of a package's comment, without "Package NAME", as
// the text of a table cell.
func purpose(pack *pkg) string {
	for _, file := range pack.files {
		if words := strings.SplitN(new(doc.Package).Synopsis(file.tree.Doc.Text()), " ", 3); len(words) == 3 {
			return strings.NewReplacer("|", `\|`, "<", `\<`, "*", `\*`).Replace(citedPages.ReplaceAllString(words[2], ""))
		}
	}
	return ""
}
