package arch

import (
	"fmt"
	"slices"
	"strings"
)

// forTests marks a library in libraries.txt that only tests may import.
const forTests = "tests"

// owners is the parsed content of libraries.txt. It maps a module path without version
// to the packages that may import it.
type owners map[string][]string

func parseOwners(text string) (owners, error) {
	o := make(owners)
	number := 0
	for line := range strings.Lines(text) {
		number++
		if line = strings.TrimSpace(line); line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		words := strings.Fields(line)
		if len(words) < 2 || o[words[0]] != nil {
			return nil, fmt.Errorf("libraries.txt:%d: want a library, not named before, and the packages that may import it", number)
		}
		o[words[0]] = words[1:]
	}
	return o, nil
}

// of returns the packages that may use the library to which an import path belongs.
func (o owners) of(imported string) []string {
	for library := imported; library != ""; {
		if packages := o[library]; packages != nil {
			return packages
		}
		library = library[:max(strings.LastIndex(library, "/"), 0)]
	}
	return nil
}

// checkLibraries reports third-party imports that libraries.txt doesn't allow.
func (m *project) checkLibraries(o owners) (problems []string) {
	for _, pack := range m.packages {
		name := strings.TrimPrefix(pack.dir, "internal/")
		for _, file := range pack.files {
			for _, imported := range file.imports {
				if !m.isThirdParty(imported) {
					continue
				}
				packages := o.of(imported)
				switch {
				case packages == nil:
					problems = append(problems, fmt.Sprintf("%s: imports %s, which is not in libraries.txt", file.name, imported))
				case !file.test && packages[0] == forTests:
					problems = append(problems, fmt.Sprintf("%s: imports %s, which is for tests only", file.name, imported))
				case !file.test && !slices.Contains(packages, name):
					problems = append(problems, fmt.Sprintf("%s: imports %s, which only %v may", file.name, imported, packages))
				}
			}
		}
	}
	return problems
}

func (m *project) isThirdParty(imported string) bool {
	first, _, _ := strings.Cut(imported, "/")
	return strings.Contains(first, ".") && first != m.module && !strings.HasPrefix(imported, "golang.org/x/")
}
