package arch

import (
	"go/ast"
	"slices"
	"strings"
)

// privateUses lists, by file, the private names of other modules that the product uses. Each
// file gives its reason. Any update of Go or of the library can break such a use.
var privateUses = map[string][]string{
	"internal/analysis/spool/sync.go":              {"runtime.entersyscallblock", "runtime.exitsyscall"},
	"internal/cluster/election/replica/timeout.go": {`"conf"`, "reflect.NewAt"},
	"internal/platform/sqlitedb/quotes.go":         {`"conn"`},
}

// checkPrivate finds go:linkname, and reflection into private fields, beyond privateUses.
// Tests are exempt.
func (m *project) checkPrivate() (problems []string) {
	m.each(func(s *source) {
		if s.test {
			return
		}
		report := func(at ast.Node, name string) {
			if name != "" && !slices.Contains(privateUses[s.name], name) {
				problems = append(problems, m.position(at)+": "+name+" reaches into private code; use a public interface")
			}
		}
		for _, group := range s.tree.Comments {
			for _, comment := range group.List {
				report(comment, linkedName(comment))
			}
		}
		for node := range ast.Preorder(s.tree) {
			if call, ok := node.(*ast.CallExpr); ok && slices.Contains(s.imports, "reflect") {
				report(call, reflectedName(call))
			}
		}
	})
	return problems
}

// linkedName returns the target of a go:linkname directive, and "" for other comments.
func linkedName(comment *ast.Comment) string {
	words := strings.Fields(comment.Text)
	if words[0] != "//go:linkname" {
		return ""
	}
	return words[len(words)-1]
}

// reflectedName returns the argument of a call of FieldByName, unless that is plainly a public
// name. It also reports reflect.NewAt, which makes a private field writable. It returns "" for
// other calls.
func reflectedName(call *ast.CallExpr) string {
	method, ok := call.Fun.(*ast.SelectorExpr)
	switch {
	case !ok:
		return ""
	case method.Sel.Name == "NewAt":
		return exprText(method)
	case method.Sel.Name == "FieldByName" && len(call.Args) == 1 && !ast.IsExported(literalText(call.Args[0])):
		return exprText(call.Args[0])
	}
	return ""
}
