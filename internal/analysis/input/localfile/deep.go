package localfile

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"strings"
)

const (
	// anyDepth is the element of a pattern that stands for any number of directories, or for none.
	anyDepth = "**"
	// maxDirectories bounds the directories that one anyDepth stands for.
	maxDirectories = 10_000
)

// elements splits a pattern at its slashes. A final anyDepth stands for all files below.
func elements(pattern string) []string {
	parts := strings.Split(pattern, "/")
	if parts[len(parts)-1] == anyDepth {
		return append(parts, "*")
	}
	return parts
}

// descend returns the roots and up to limit directories below them, other than hidden ones. It
// includes symbolic links to directories, but doesn't search them for more, because they can form loops.
func (l *listing) descend(roots []string, limit int) []string {
	dirs := slices.Clone(roots)
	var links []string
	for i := 0; i < len(dirs); i++ {
		for _, entry := range l.readDir(dirs[i]) {
			isLink := entry.Type() == fs.ModeSymlink
			if entry.Name()[0] == '.' || !entry.IsDir() && !isLink {
				continue
			}
			path := filepath.Join(dirs[i], entry.Name())
			switch {
			case isLink && !isDirectory(path):
			case len(dirs)+len(links)-len(roots) == limit:
				detail := fmt.Sprintf("Can't search all of %q, because %s stands for more than %d directories.",
					roots[0], anyDepth, limit)
				l.obstacles = append(l.obstacles, obstacle{path, detail, "Narrow the <location> of <localfile>."})
				return append(dirs, links...)
			case isLink:
				links = append(links, path)
			default:
				dirs = append(dirs, path)
			}
		}
	}
	sort.Strings(dirs)
	return append(slices.Compact(dirs), links...)
}

func isDirectory(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// matchesPath is like matches, but also knows anyDepth.
func matchesPath(pattern, path string) bool {
	if !strings.Contains(pattern, anyDepth) {
		return matches(pattern, path)
	}
	return matchesElements(elements(pattern), strings.Split(path, "/"))
}

func matchesElements(pattern, path []string) bool {
	switch {
	case len(pattern) == 0 || len(path) == 0:
		return len(pattern) == len(path)
	case pattern[0] == anyDepth:
		return matchesElements(pattern[1:], path) || matchesElements(pattern, path[1:])
	}
	return matches(pattern[0], path[0]) && matchesElements(pattern[1:], path[1:])
}
