package layout

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"regexp"
	"strings"
	"testing"

	"testudo/internal/testkit/docpage"
)

// TestDocs_StateFiles checks the tables of state files in the reference against the comments in statefiles.go.
func TestDocs_StateFiles(t *testing.T) {
	positions := token.NewFileSet()
	parse := func(name string) *ast.File {
		file, err := parser.ParseFile(positions, name, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		return file
	}
	state, others := parse("statefiles.go"), parse("layout.go")
	constants, err := new(types.Config).Check("layout", positions, []*ast.File{state, others}, nil)
	if err != nil {
		t.Fatal(err)
	}
	pathOf := func(spec ast.Spec) (name, path string) {
		name = spec.(*ast.ValueSpec).Names[0].Name
		return name, constant.StringVal(constants.Scope().Lookup(name).(*types.Const).Val())
	}

	var tables strings.Builder
	for _, declaration := range state.Decls {
		block := declaration.(*ast.GenDecl)
		heading := strings.TrimSuffix(block.Doc.Text(), ".\n")
		fmt.Fprintf(&tables, "\n### %s\n\n| Path | Purpose | In a backup |\n|---|---|---|\n", heading)
		for _, spec := range block.Specs {
			name, path := pathOf(spec)
			row, _ := Find(path)
			fmt.Fprintf(&tables, "| `%s` | %s | %s |\n", path, purpose(t, name, spec.(*ast.ValueSpec).Doc), inBackup[row.Class])
		}
	}
	docpage.Check(t, "../../../docs/reference/home.md", "state files", tables.String()+"\n")

	for _, declaration := range others.Decls {
		for _, spec := range declaration.(*ast.GenDecl).Specs {
			if name, path := pathOf(spec); ownState.MatchString(path) {
				t.Errorf("%s is a file of state; move it to statefiles.go, so that the reference lists it", name)
			}
		}
	}
}

var (
	inBackup = map[Class]string{Archived: "yes", History: "with the alerts", LeftOut: "no"}
	ownState = regexp.MustCompile(`^(queue|var)/.*testudo`)
	citation = regexp.MustCompile(` \((docs/[^)]+)\)`)
)

// purpose turns a comment such as "Lock is locked by … (docs/PAGE)." into the cell "Is locked by …. [More](PAGE)".
func purpose(t *testing.T, name string, comment *ast.CommentGroup) string {
	t.Helper()
	text, isNamed := strings.CutPrefix(strings.Join(strings.Fields(comment.Text()), " "), name+" ")
	if !isNamed {
		t.Fatalf("%s needs a comment that begins with its name", name)
	}
	page := ""
	if cited := citation.FindStringSubmatch(text); cited != nil {
		page = cited[1]
	}
	text = citation.ReplaceAllString(text, "")
	return docpage.Description(strings.ToUpper(text[:1])+text[1:], page)
}
