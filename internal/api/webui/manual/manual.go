// Package manual renders the Markdown pages of the manual as HTML, lists them by task and
// searches them. It reads nothing before the first request.
package manual

import (
	"fmt"
	"html/template"
	"io/fs"
	"path"
	"strings"
	"sync"
)

// Manual is a set of pages. It is safe for concurrent use.
type Manual struct {
	files fs.FS
	base  string

	indexOnce sync.Once
	sections  []section
}

// New returns the manual in files. Its links begin with base, which ends with a slash.
func New(files fs.FS, base string) *Manual { return &Manual{files: files, base: base} }

// Link leads to a page or to a heading.
type Link struct {
	Title string
	Path  string
}

// Page is a rendered page.
type Page struct {
	Title    Heading
	Headings []Heading     // those below the title
	Body     template.HTML // without the title
}

// Heading is a heading of a page.
type Heading struct {
	Level  int // 1 for the title
	Text   string
	Anchor string
}

// Page renders the page with a name such as "reference/spool.md". The error wraps
// [fs.ErrNotExist] if there is no such page.
func (m *Manual) Page(name string) (*Page, error) {
	source, err := m.read(name, ".md")
	if err != nil {
		return nil, err
	}
	doc := parse(source)
	m.resolveLinks(doc, name)
	page := &Page{}
	for _, h := range doc.headings {
		if h.Level == 1 {
			page.Title = h.Heading
			doc.root.RemoveChild(h.node)
		} else {
			page.Headings = append(page.Headings, h.Heading)
		}
	}
	page.Body, err = doc.render()
	if err != nil {
		return nil, fmt.Errorf("render %s: %w", name, err)
	}
	return page, nil
}

// Picture returns a PNG file of the manual. The error wraps [fs.ErrNotExist] if there is none.
func (m *Manual) Picture(name string) ([]byte, error) { return m.read(name, ".png") }

func (m *Manual) read(name, extension string) ([]byte, error) {
	if path.Ext(name) != extension || !m.has(name) {
		return nil, fmt.Errorf("open %q: %w", name, fs.ErrNotExist)
	}
	return fs.ReadFile(m.files, name)
}

func (m *Manual) has(name string) bool {
	info, err := fs.Stat(m.files, name)
	return err == nil && !info.IsDir()
}

// address returns the URL for a link on the page from. It returns false for a file outside
// the manual, such as source code.
func (m *Manual) address(from, target string) (string, bool) {
	if strings.HasPrefix(target, "#") || strings.HasPrefix(target, "https://") {
		return target, true
	}
	target = path.Join(path.Dir(from), target)
	if target == "../README.md#manual" { // the repository's table of contents
		return m.base, true
	}
	name, _, _ := strings.Cut(target, "#")
	return m.base + target, m.has(name)
}
