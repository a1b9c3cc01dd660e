package arch

import (
	"fmt"
	"go/ast"
	"slices"
	"strings"
)

// The packages that may name a table without a declaration: for the ledger's own bookkeeping.
var ledgerDirs = []string{"internal/installation/ledger/", "internal/cluster/election/replica/"}

// listFile is the file that lists all declarations.
const listFile = "internal/feature/statetables/statetables.go"

// checkTables reports the tables that a restore would take back in silence: a ledger.Declaration
// that package statetables doesn't list, and a name of a table outside a declaration.
func (m *project) checkTables() (problems []string) {
	listed := map[string]bool{}
	m.each(func(s *source) {
		for n := range ast.Preorder(s.tree) {
			if selector, ok := n.(*ast.SelectorExpr); ok && s.name == listFile {
				listed[exprText(selector)] = true
			}
		}
	})
	m.each(func(s *source) {
		isLedger := slices.ContainsFunc(ledgerDirs, func(dir string) bool { return strings.HasPrefix(s.name, dir) })
		if s.test || isLedger || folderOf(strings.TrimPrefix(s.name, "internal/")) == testFolder {
			return
		}
		ast.Inspect(s.tree, func(n ast.Node) bool {
			if spec, ok := n.(*ast.ValueSpec); ok && len(spec.Values) == 1 && isDeclaration(spec.Values[0]) {
				if name := s.tree.Name.Name + "." + spec.Names[0].Name; !listed[name] {
					problems = append(problems, fmt.Sprintf("%s: add %s to %s", m.position(n), name, listFile))
				}
				return false
			}
			if isDeclaration(n) || namesTable(n) {
				problems = append(problems, m.position(n)+": give this table a ledger.Declaration in a package-level variable")
				return false
			}
			return true
		})
	})
	return problems
}

func isDeclaration(n ast.Node) bool {
	if pointer, ok := n.(*ast.UnaryExpr); ok {
		n = pointer.X
	}
	literal, ok := n.(*ast.CompositeLit)
	return ok && literal.Type != nil && exprText(literal.Type) == "ledger.Declaration"
}

// namesTable reports whether n makes a ledger.Table from a text.
func namesTable(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.ValueSpec:
		return n.Type != nil && exprText(n.Type) == "ledger.Table" && len(n.Values) > 0
	case *ast.CallExpr:
		function := exprText(n.Fun)
		takesTable := function == "ledger.Put" || function == "ledger.Delete"
		return function == "ledger.Table" || takesTable && constantText(n.Args[0]) != ""
	}
	return false
}
