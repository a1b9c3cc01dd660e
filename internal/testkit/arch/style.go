package arch

import (
	"fmt"
	"go/ast"
	"path"
	"slices"
	"strings"
)

// Size limits for source files and functions.
const (
	maxFileLines     = 800
	maxFunctionLines = 100
)

// vagueNames are package names that don't describe the package's content.
var vagueNames = []string{"util", "utils", "common", "helper", "helpers", "misc", "base", "types", "models"}

// checkDocs reports packages that have no doc comment or a vague name.
func (m *project) checkDocs() (problems []string) {
	for _, pack := range m.packages {
		name := pack.files[0].tree.Name.Name
		if slices.Contains(vagueNames, strings.TrimSuffix(name, "_test")) || slices.Contains(vagueNames, path.Base(pack.dir)) {
			problems = append(problems, fmt.Sprintf("%s: the package name %s is too vague", pack.dir, name))
		}
		if !slices.ContainsFunc(pack.files, isDocumented) {
			problems = append(problems, fmt.Sprintf("%s: no file has a comment that begins with \"Package\" or \"Command\" and the name", pack.dir))
		}
	}
	return problems
}

func isDocumented(s *source) bool {
	text := s.tree.Doc.Text()
	name := strings.TrimSuffix(s.tree.Name.Name, "_test")
	if name == "main" {
		return strings.HasPrefix(text, "Command ")
	}
	return strings.HasPrefix(text, "Package "+name+" ")
}

// checkSizes finds files and functions that are too long.
func (m *project) checkSizes() (problems []string) {
	m.each(func(s *source) {
		if s.generated {
			return
		}
		if s.lines > maxFileLines {
			problems = append(problems, fmt.Sprintf("%s: %d lines, at most %d", s.name, s.lines, maxFileLines))
		}
		for _, d := range s.tree.Decls {
			f, ok := d.(*ast.FuncDecl)
			if !ok {
				continue
			}
			lines := m.set.Position(f.End()).Line - m.set.Position(f.Pos()).Line + 1
			if lines > maxFunctionLines {
				problems = append(problems, fmt.Sprintf("%s: %s has %d lines, at most %d", m.position(f), f.Name.Name, lines, maxFunctionLines))
			}
		}
	})
	return problems
}

// checkHabits reports init functions and calls of time.Sleep in tests. Sleeping is
// allowed in packages whose tests import testing/synctest, where the clock is assumed
// to be fake.
func (m *project) checkHabits() (problems []string) {
	for _, pack := range m.packages {
		bubbles := slices.ContainsFunc(pack.files, func(s *source) bool {
			return s.test && slices.Contains(s.imports, "testing/synctest")
		})
		for _, s := range pack.files {
			problems = append(problems, m.findInit(s)...)
			if s.test && !bubbles {
				problems = append(problems, m.findSleep(s)...)
			}
		}
	}
	return problems
}

func (m *project) findInit(s *source) (problems []string) {
	for _, d := range s.tree.Decls {
		if f, ok := d.(*ast.FuncDecl); ok && f.Recv == nil && f.Name.Name == "init" {
			problems = append(problems, fmt.Sprintf("%s: init runs on import; use an explicit constructor instead", m.position(f)))
		}
	}
	return problems
}

func (m *project) findSleep(s *source) (problems []string) {
	ast.Inspect(s.tree, func(n ast.Node) bool {
		if call, ok := n.(*ast.CallExpr); ok && isSleep(call) {
			problems = append(problems, fmt.Sprintf("%s: a test sleeps; wait for the event, or use testing/synctest", m.position(call)))
		}
		return true
	})
	return problems
}

func isSleep(call *ast.CallExpr) bool {
	selector, ok := call.Fun.(*ast.SelectorExpr)
	if !ok || selector.Sel.Name != "Sleep" {
		return false
	}
	of, ok := selector.X.(*ast.Ident)
	return ok && of.Name == "time"
}

func (m *project) each(f func(*source)) {
	for _, pack := range m.packages {
		for _, s := range pack.files {
			f(s)
		}
	}
}
