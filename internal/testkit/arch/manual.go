package arch

import (
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"testudo/internal/platform/sorted"
)

var (
	headingLine = regexp.MustCompile(`^#{1,6} +(.*\S)`)
	notInAnchor = regexp.MustCompile(`[^\p{L}\p{N}_ -]`)
	codeSpan    = regexp.MustCompile("``.*?``|`[^`]*`")
	inlineLink  = regexp.MustCompile(`\]\(([^)\s]+)\)`)
)

// page is a parsed Markdown file.
type page struct {
	anchors map[string]bool
	links   []link
}

// link is a relative link in a page.
type link struct {
	line   int
	target string // path from the root of the module, with an optional #anchor
}

// manual holds the Markdown files of a module.
type manual struct {
	root  fs.FS
	pages map[string]*page // keyed by path from the root of the module
}

// loadManual parses the Markdown files below root, except in hidden directories and
// testdata.
func loadManual(root fs.FS) (*manual, error) {
	m := &manual{root: root, pages: map[string]*page{}}
	err := fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && name != "." && (strings.HasPrefix(entry.Name(), ".") || entry.Name() == "testdata"):
			return fs.SkipDir
		case entry.IsDir() || path.Ext(name) != ".md":
			return nil
		}
		text, err := fs.ReadFile(root, name)
		if err != nil {
			return err
		}
		m.pages[name] = parsePage(name, string(text))
		return nil
	})
	return m, err
}

// parsePage collects the heading anchors and relative links of a Markdown file,
// ignoring code blocks and code spans.
func parsePage(name, text string) *page {
	p := &page{anchors: map[string]bool{}}
	fenced := false
	for i, line := range strings.Split(text, "\n") {
		if strings.HasPrefix(strings.TrimSpace(line), "```") {
			fenced = !fenced
		}
		if fenced {
			continue
		}
		if heading := headingLine.FindStringSubmatch(line); heading != nil {
			p.addAnchor(heading[1])
		}
		for _, match := range inlineLink.FindAllStringSubmatch(codeSpan.ReplaceAllString(line, ""), -1) {
			switch target := match[1]; {
			case strings.Contains(target, ":"): // a URL, not a relative link: skip it
			case strings.HasPrefix(target, "#"):
				p.links = append(p.links, link{i + 1, name + target})
			default:
				p.links = append(p.links, link{i + 1, path.Join(path.Dir(name), target)})
			}
		}
	}
	return p
}

// addAnchor adds the anchor that GitHub gives a heading: lower case, without
// punctuation and with hyphens for spaces. A duplicate gets a numeric suffix.
func (p *page) addAnchor(heading string) {
	base := strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(heading), ""), " ", "-")
	anchor := base
	for n := 1; p.anchors[anchor]; n++ {
		anchor = fmt.Sprintf("%s-%d", base, n)
	}
	p.anchors[anchor] = true
}

// resolve returns an error unless target exists. A target is a path from the root of
// the module with an optional anchor, such as docs/ruleset.md#limits.
func (m *manual) resolve(target string) error {
	name, anchor, hasAnchor := strings.Cut(target, "#")
	if _, err := fs.Stat(m.root, name); err != nil {
		return fmt.Errorf("%s doesn't exist", name)
	}
	if p := m.pages[name]; hasAnchor && (p == nil || !p.anchors[anchor]) {
		return fmt.Errorf("%s has no heading #%s", name, anchor)
	}
	return nil
}

// checkLinks reports relative links that don't resolve.
func (m *manual) checkLinks() (problems []string) {
	for _, name := range sorted.Keys(m.pages) {
		for _, l := range m.pages[name].links {
			if err := m.resolve(l.target); err != nil {
				problems = append(problems, fmt.Sprintf("%s:%d: %v", name, l.line, err))
			}
		}
	}
	return problems
}

// checkIndex reports the pages in dir to which the given index page has no link.
func (m *manual) checkIndex(index, dir string) (problems []string) {
	if m.pages[index] == nil {
		return []string{index + " doesn't exist"}
	}
	for _, name := range sorted.Keys(m.pages) {
		linked := slices.ContainsFunc(m.pages[index].links, func(l link) bool { return l.target == name })
		if path.Dir(name) == dir && name != index && !linked {
			problems = append(problems, fmt.Sprintf("%s doesn't link to %s", index, name))
		}
	}
	return problems
}
