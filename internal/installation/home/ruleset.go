package home

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
)

// rulesetDirs returns the directories of the decoders and rules that come with a
// product.
func rulesetDirs() []string { return []string{"ruleset/decoders", "ruleset/rules"} }

// hasRuleset reports whether a home has decoders or rules of any product.
func hasRuleset(dir string) bool {
	for _, part := range rulesetDirs() {
		if files, err := os.ReadDir(filepath.Join(dir, part)); err == nil && len(files) > 0 {
			return true
		}
	}
	return false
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
