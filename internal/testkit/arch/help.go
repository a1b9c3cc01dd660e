package arch

import (
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"strings"
)

// helpLink matches a call of helpPath in Go or in a template, and the URL that it returns.
var helpLink = regexp.MustCompile(`helpPath[ (]"([^"]+)"|/page/help/([\w/-]+\.md[\w#-]*)`)

// computedHelpLink matches a call of helpPath whose page isn't a literal, and so can't be checked.
var computedHelpLink = regexp.MustCompile(`helpPath\([^"]|\{\{-? ?helpPath [^"]`)

// checkHelpLinks reports the places that lead users to a page or heading that the web UI's help lacks:
// its own links, and pages that a message cites, because the web UI links those too.
func checkHelpLinks(root fs.FS, docs *manual) (problems []string, _ error) {
	err := fs.WalkDir(root, "internal", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.Name() == testFolder || entry.Name() == "testdata":
			return fs.SkipDir
		case strings.HasSuffix(name, "_test.go") || path.Ext(name) != ".go" && path.Ext(name) != ".html":
			return nil
		}
		text, err := fs.ReadFile(root, name)
		for i, line := range strings.Split(string(text), "\n") {
			if hasComputedHelpLink(line) {
				problems = append(problems, fmt.Sprintf("%s:%d: helpPath needs a literal, so that its page can be checked", name, i+1))
			}
			for _, target := range helpTargets(line) {
				if err := docs.resolveHelp(target); err != nil {
					problems = append(problems, fmt.Sprintf("%s:%d: %v", name, i+1, err))
				}
			}
		}
		return err
	})
	return problems, err
}

func hasComputedHelpLink(line string) bool {
	isCall := strings.Contains(line, "helpPath") && !strings.HasPrefix(line, "func helpPath(")
	return isCall && computedHelpLink.MatchString(line)
}

// helpTargets returns the pages that a line names outside its comment, as paths from the root of the module.
func helpTargets(line string) (targets []string) {
	code, _, _ := strings.Cut(line, "// ")
	if !strings.Contains(code, ".md") && !strings.Contains(code, "helpPath") { // spares most lines the patterns
		return nil
	}
	for _, match := range helpLink.FindAllStringSubmatch(code, -1) {
		targets = append(targets, "docs/"+match[1]+match[2])
	}
	return append(targets, citation.FindAllString(code, -1)...)
}

func (m *manual) resolveHelp(target string) error {
	if strings.HasPrefix(target, "docs/internals/") {
		return fmt.Errorf("%s isn't part of the help", target)
	}
	return m.resolve(target)
}
