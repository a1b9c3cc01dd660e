package arch

import (
	"fmt"
	"go/ast"
	"maps"
	"slices"
	"strings"
	"testing"

	"testudo/internal/testkit/docpage"
)

// TestDocs_DroppedInputs checks that docs/reference/dropped-inputs.md lists every droppedinput.Reason.
func TestDocs_DroppedInputs(t *testing.T) {
	m := thisModule(t)
	byName := map[string][]string{} // several packages may declare one name
	m.each(func(s *source) {
		if s.test {
			return
		}
		meanings := meaningsOf(s.tree)
		for _, literal := range dropReasonsIn(s.tree) {
			reason := parseCondition(literal) // a Reason has a condition's Name and Subject
			if reason.name == "" || meanings[literal] == "" {
				t.Errorf("%s: a Reason needs a string literal as its Name, and a package-level variable whose comment begins 'NAME means that'",
					m.position(literal))
				continue
			}
			name := reason.name + reason.subject
			byName[name] = append(byName[name], meaningCell(meanings[literal]))
		}
	})

	ignoringCase := func(a, b string) int { return strings.Compare(strings.ToLower(a), strings.ToLower(b)) }
	var table strings.Builder
	table.WriteString("| Reason | Meaning |\n|---|---|\n")
	for _, name := range slices.SortedFunc(maps.Keys(byName), ignoringCase) {
		meanings := slices.Compact(byName[name])
		fmt.Fprintf(&table, "| `%s` | %s |\n", name, strings.Join(meanings, ". Or "))
	}
	docpage.Check(t, root+"/docs/reference/dropped-inputs.md", "reasons", table.String())
}

// dropReasonsIn returns a file's literals of the type droppedinput.Reason. Within that package, it looks only
// at package-level variables.
func dropReasonsIn(file *ast.File) (literals []*ast.CompositeLit) {
	typeName := "droppedinput.Reason"
	isOwnPackage := file.Name.Name == "droppedinput"
	if isOwnPackage {
		typeName = "Reason"
	}
	ast.Inspect(file, func(node ast.Node) bool {
		literal, ok := node.(*ast.CompositeLit)
		if ok && literal.Type != nil && exprText(literal.Type) == typeName {
			literals = append(literals, literal)
		}
		_, isFunction := node.(*ast.FuncDecl)
		return !isOwnPackage || !isFunction
	})
	return literals
}
