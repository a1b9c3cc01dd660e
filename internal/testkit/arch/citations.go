package arch

import (
	"fmt"
	"regexp"
)

// citation matches a reference to a page of the manual, with an optional anchor.
var citation = regexp.MustCompile(`docs/[\w/-]+\.md(#[\w-]+)?`)

// checkCitations reports comments that cite a page or heading that doesn't exist.
func (m *project) checkCitations(docs *manual) (problems []string) {
	m.each(func(s *source) {
		for _, group := range s.tree.Comments {
			for _, target := range citation.FindAllString(group.Text(), -1) {
				if err := docs.resolve(target); err != nil {
					problems = append(problems, fmt.Sprintf("%s: %v", m.position(group), err))
				}
			}
		}
	})
	return problems
}
