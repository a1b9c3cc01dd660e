// Package arch enforces the project's structural rules as a test. It checks:
//   - which package may import which (folders.txt);
//   - which package may use a third-party library (libraries.txt);
//   - that only package layout spells out the paths that it declares, and that each file of state
//     has a row there;
//   - that each table of the ledger has a declaration, which package statetables lists;
//   - that files are created through a home or package fileowner;
//   - package comments and names;
//   - size limits for files and functions;
//   - that only three files use private names of other modules;
//   - that a test skips through package need if the machine lacks something;
//   - that there are no init functions and that tests don't sleep.
package arch

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/printer"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
)

// source is one parsed Go file.
type source struct {
	name      string // path from the root of the module, with slashes
	test      bool
	generated bool
	lines     int
	tree      *ast.File
	imports   []string
}

// pkg is one folder of Go files.
type pkg struct {
	dir   string // path from the root of the module, with slashes
	files []*source
}

// project is a parsed Go module.
type project struct {
	module   string
	set      *token.FileSet
	packages []*pkg
}

// load parses all Go files below root, which is the top directory of the given module.
// It skips the folders that the go tool ignores.
func load(root fs.FS, module string) (*project, error) {
	m := &project{module: module, set: token.NewFileSet()}
	byDir := make(map[string]*pkg)
	err := fs.WalkDir(root, ".", func(name string, d fs.DirEntry, err error) error {
		switch base := path.Base(name); {
		case err != nil:
			return err
		case d.IsDir() && name != "." && (base == "testdata" || base == "vendor" || base == "tools" || strings.IndexAny(base, "._") == 0):
			return fs.SkipDir
		case d.IsDir() || !strings.HasSuffix(base, ".go") || strings.IndexAny(base, "._") == 0:
			return nil
		}
		s, err := m.parse(root, name)
		if err != nil {
			return err
		}
		dir := path.Dir(name)
		if byDir[dir] == nil {
			byDir[dir] = &pkg{dir: dir}
			m.packages = append(m.packages, byDir[dir])
		}
		byDir[dir].files = append(byDir[dir].files, s)
		return nil
	})
	return m, err
}

func (m *project) parse(root fs.FS, name string) (*source, error) {
	text, err := fs.ReadFile(root, name)
	if err != nil {
		return nil, err
	}
	tree, err := parser.ParseFile(m.set, name, text, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	s := &source{
		name:      name,
		test:      strings.HasSuffix(name, "_test.go"),
		generated: ast.IsGenerated(tree),
		lines:     strings.Count(string(text), "\n"),
		tree:      tree,
	}
	for _, spec := range tree.Imports {
		s.imports = append(s.imports, strings.Trim(spec.Path.Value, "\"`"))
	}
	return s, nil
}

// modulePath reads the path of the module from its go.mod.
func modulePath(root string) (string, error) {
	text, err := os.ReadFile(filepath.Join(root, "go.mod"))
	if err != nil {
		return "", err
	}
	for line := range strings.Lines(string(text)) {
		if name, ok := strings.CutPrefix(line, "module "); ok {
			return strings.TrimSpace(name), nil
		}
	}
	return "", errors.New("go.mod names no module")
}

// position returns the position of a syntax node as FILE:LINE.
func (m *project) position(n ast.Node) string {
	p := m.set.Position(n.Pos())
	return fmt.Sprintf("%s:%d", p.Filename, p.Line)
}

// exprText returns an expression as Go source.
func exprText(e ast.Expr) string {
	var text strings.Builder
	_ = printer.Fprint(&text, token.NewFileSet(), e) // a Builder can't fail
	return text.String()
}
