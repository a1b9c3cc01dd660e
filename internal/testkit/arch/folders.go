package arch

import (
	"fmt"
	"sort"
	"strings"
)

// testFolder is the folder under internal whose packages only tests may import.
const testFolder = "testkit"

// folderRules is the parsed content of folders.txt.
type folderRules struct {
	level      map[string]int       // folder or group -> its line in folders.txt; lower layers come first
	grouped    map[string]bool      // folders whose packages are in groups
	exceptions map[[2]string]string // allowed exceptions: {importing package, imported package} -> reason
}

func parseFolderRules(text string) (*folderRules, error) {
	p := &folderRules{level: make(map[string]int), grouped: make(map[string]bool), exceptions: make(map[[2]string]string)}
	number := 0
	for line := range strings.Lines(text) {
		number++
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		if err := p.add(line, number); err != nil {
			return nil, fmt.Errorf("folders.txt:%d: %w", number, err)
		}
	}
	return p, nil
}

func (p *folderRules) add(line string, number int) error {
	if from, rest, ok := strings.Cut(line, " -> "); ok {
		to, reason, _ := strings.Cut(rest, ":")
		reason = strings.TrimSpace(reason)
		if reason == "" {
			return fmt.Errorf("%q gives no reason", line)
		}
		p.exceptions[[2]string{from, to}] = reason
		return nil
	}
	for _, folder := range strings.Fields(line) {
		if _, twice := p.level[folder]; twice {
			return fmt.Errorf("%s is listed twice", folder)
		}
		p.level[folder] = number
		if parent, _, isGroup := strings.Cut(folder, "/"); isGroup {
			p.grouped[parent] = true
		}
	}
	return nil
}

// checkFolders reports packages outside the listed folders and groups, imports of a
// higher or sibling layer, and imports of test packages by non-test code.
func (m *project) checkFolders(p *folderRules) (problems []string) {
	for _, pack := range m.packages {
		name, inside := strings.CutPrefix(pack.dir, "internal/")
		if inside {
			if p.level[folderOf(name)] == 0 {
				problems = append(problems, fmt.Sprintf("%s: not in a folder of folders.txt", pack.dir))
				continue
			}
			if p.grouped[folderOf(name)] && p.level[groupOf(name)] == 0 {
				problems = append(problems, fmt.Sprintf("%s: not in a group of folders.txt", pack.dir))
				continue
			}
		}
		for _, file := range pack.files {
			if file.test {
				continue
			}
			for _, imported := range file.imports {
				target, ok := strings.CutPrefix(imported, m.module+"/internal/")
				if !ok {
					continue
				}
				if problem := p.checkImport(name, inside, target); problem != "" {
					problems = append(problems, fmt.Sprintf("%s: imports internal/%s, %s", file.name, target, problem))
				}
			}
		}
	}
	return problems
}

// checkImport returns the reason why the package "name" may not import the package
// "target", or "" if it may. inside says whether the importer is under internal.
// Packages outside internal may import everything but test packages.
func (p *folderRules) checkImport(name string, inside bool, target string) string {
	from, to := folderOf(name), folderOf(target)
	if inside && from == to && p.grouped[from] {
		from, to = groupOf(name), groupOf(target)
	}
	switch {
	case to == testFolder && (!inside || from != testFolder):
		return "which is for tests only"
	case !inside, from == to, p.level[to] < p.level[from] && p.level[to] > 0:
		return ""
	case p.exceptions[[2]string{name, target}] != "":
		return ""
	}
	return fmt.Sprintf("but %s may not import %s", from, to)
}

// checkUnused reports the exceptions in folders.txt that no import needs.
func (m *project) checkUnused(p *folderRules) (problems []string) {
	used := make(map[[2]string]bool)
	for _, pack := range m.packages {
		name := strings.TrimPrefix(pack.dir, "internal/")
		for _, file := range pack.files {
			if file.test {
				continue
			}
			for _, imported := range file.imports {
				used[[2]string{name, strings.TrimPrefix(imported, m.module+"/internal/")}] = true
			}
		}
	}
	for pair := range p.exceptions {
		if !used[pair] {
			problems = append(problems, fmt.Sprintf("folders.txt: %s -> %s is listed but not used", pair[0], pair[1]))
		}
	}
	sort.Strings(problems)
	return problems
}

// folderOf returns the first element of a path.
func folderOf(name string) string {
	folder, _, _ := strings.Cut(name, "/")
	return folder
}

// groupOf returns the first two elements of a path.
func groupOf(name string) string {
	folder, rest, _ := strings.Cut(name, "/")
	return folder + "/" + folderOf(rest)
}
