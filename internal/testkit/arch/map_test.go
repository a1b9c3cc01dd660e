package arch

import (
	"fmt"
	"go/doc"
	"regexp"
	"slices"
	"strings"
	"testing"

	"testudo/internal/testkit/docpage"
)

// TestDocs_Packages checks that the list of packages has every package, with the first
// sentence of its comment.
func TestDocs_Packages(t *testing.T) {
	m := thisModule(t)
	var want, folder string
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
	docpage.Check(t, root+"/docs/internals/packages.md", "packages", want)
}

// citedPages matches bracketed references to the docs, which the list of packages omits.
var citedPages = regexp.MustCompile(` \(docs/[^)]*\)`)

// purpose returns the first sentence of a package's comment, without "Package NAME", as
// the text of a table cell.
func purpose(pack *pkg) string {
	for _, file := range pack.files {
		if words := strings.SplitN(new(doc.Package).Synopsis(file.tree.Doc.Text()), " ", 3); len(words) == 3 {
			return docpage.Escape(citedPages.ReplaceAllString(words[2], ""))
		}
	}
	return ""
}
