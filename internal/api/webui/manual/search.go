package manual

import (
	"cmp"
	"io/fs"
	"path"
	"slices"
	"strings"
)

const (
	maxWords = 8  // a search ignores further words
	maxHits  = 40 // a search returns the best ones
)

// section is a heading with the text up to the next heading.
type section struct {
	Heading
	page, pageTitle string
	lowerHeading    string
	lowerText       string
}

// index returns the sections of all pages. The first call parses them.
func (m *Manual) index() []section {
	m.indexOnce.Do(func() {
		for _, pattern := range []string{"*.md", "*/*.md"} {
			names, _ := fs.Glob(m.files, pattern) // it fails only for a malformed pattern
			for _, name := range names {
				m.sections = append(m.sections, m.sectionsOf(name)...)
			}
		}
	})
	return m.sections
}

func (m *Manual) sectionsOf(name string) (sections []section) {
	source, _ := fs.ReadFile(m.files, name) // an embedded file that is listed can be read
	headings := parse(source).headings
	for i, h := range headings {
		end := len(source)
		if i+1 < len(headings) {
			end = headings[i+1].node.Pos()
		}
		sections = append(sections, section{
			Heading: h.Heading, page: name, pageTitle: headings[0].Text,
			lowerHeading: strings.ToLower(h.Text), lowerText: strings.ToLower(string(source[h.node.Pos():end])),
		})
	}
	return sections
}

// Hit is a section that a search has found.
type Hit struct {
	Link
	Page        string // the title of its page; empty if that is the link's title
	IsReference bool
	score       int
}

// Search returns the best of the sections that have all words of the query, in any case, and
// the number of all such sections.
func (m *Manual) Search(query string) (hits []Hit, total int) {
	words := strings.Fields(strings.ToLower(query))
	words = words[:min(len(words), maxWords)]
	for _, s := range m.index() {
		score := s.score(words)
		if score == 0 {
			continue
		}
		hit := Hit{Link: Link{s.Text, m.base + s.page}, IsReference: s.isReference(), score: score}
		if s.Level > 1 {
			hit.Path += "#" + s.Anchor
			hit.Page = s.pageTitle
		}
		hits = append(hits, hit)
	}
	slices.SortStableFunc(hits, func(a, b Hit) int { return cmp.Compare(b.score, a.score) })
	return hits[:min(len(hits), maxHits)], len(hits)
}

func (s section) isReference() bool { return path.Dir(s.page) != "." }

// score is 0 unless the section has every word. A word in the heading outweighs any number in the
// text, and the steps of a task come before the reference.
func (s section) score(words []string) (score int) {
	const mostInText, inHeading = 5, 20
	for _, word := range words {
		n := strings.Count(s.lowerText, word)
		if n == 0 {
			return 0
		}
		score += min(n, mostInText)
		if strings.Contains(s.lowerHeading, word) {
			score += inHeading
		}
	}
	if !s.isReference() {
		score *= 2
	}
	return score
}
