package home

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"

	"testudo/internal/platform/atomicfile"
)

// rulesetDirs returns the directories of the shipped decoders and rules.
func rulesetDirs() []string { return []string{"ruleset/decoders", "ruleset/rules"} }

// needsRuleset reports whether Init adds the shipped files: the home has no ruleset, or
// an interrupted Init has left a part of it. In a finished home, gaps are the operator's choice.
func needsRuleset(dir string, shipped []starterFile, finished bool) bool {
	for _, part := range rulesetDirs() {
		entries, _ := os.ReadDir(filepath.Join(dir, part)) // a missing directory counts as empty
		for _, entry := range entries {
			isEntry := func(f starterFile) bool { return f.path == path.Join(part, entry.Name()) }
			if !atomicfile.IsTemporary(entry.Name()) && (finished || !slices.ContainsFunc(shipped, isEntry)) {
				return false
			}
		}
	}
	return true
}

// isShipped reports whether a path in a home names a file of Testudo's ruleset, of
// this version or another.
func isShipped(name string) bool {
	named, _ := path.Match(`[0-9][0-9][0-9][0-9]-testudo[\-_]*`, path.Base(name)) // the pattern is valid
	return named && slices.Contains(rulesetDirs(), path.Dir(name)) && (path.Ext(name) == ".xml" || path.Ext(name) == ".ini")
}

// hasOriginalRuleset reports whether a home has the ruleset of a 4.7.5 installation.
// It looks for the file with the root rules, without which that ruleset can't load.
func hasOriginalRuleset(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "ruleset/rules/0010-rules_config.xml"))
	return err == nil
}

// Superseded reports whether name is a file of Testudo's ruleset in a home that also
// has an installation's ruleset. The two define the same ids, so such a file isn't
// loaded. name is relative to the home.
func Superseded(dir, name string) bool {
	return isShipped(name) && hasOriginalRuleset(dir)
}

// shippedRuleset returns Testudo's decoders, rules and test files, sorted by path.
func shippedRuleset() ([]starterFile, error) {
	var files []starterFile
	for _, dir := range rulesetDirs() {
		entries, err := starter.ReadDir("starter/" + dir)
		if err != nil {
			return nil, fmt.Errorf("read shipped ruleset: %w", err)
		}
		for _, entry := range entries {
			name := path.Join(dir, entry.Name())
			content, err := starter.ReadFile("starter/" + name)
			if err != nil {
				return nil, fmt.Errorf("read shipped ruleset: %w", err)
			}
			files = append(files, starterFile{name, 0o640, false, content})
		}
	}
	return files, nil
}
