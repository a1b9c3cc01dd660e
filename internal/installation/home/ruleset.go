package home

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
)

// Paths of the example decoder and rule files in a new installation. Each file loads
// without the other, and neither uses a file name or rule id that tutorials suggest for
// users' own rules.
const (
	ExampleDecoders = "etc/decoders/example_decoder.xml"
	ExampleRules    = "etc/rules/example_rules.xml"
)

// Paths of the example Sigma rules and their tests. They lie outside the ruleset until the
// operator moves them, because their rule for syslog makes a node read all such lines a second time.
const (
	ExampleSigma      = "etc/example_sigma.yml"
	exampleSigmaTests = "etc/example_sigma.ini"
)

// examples returns the example files of a new installation.
func examples() (files []starterFile) {
	for _, name := range []string{ExampleDecoders, ExampleRules, ExampleSigma, exampleSigmaTests} {
		files = append(files, starterFile{name, 0o660, true, nil})
	}
	return files
}

// rulesetDirs returns the directories of the shipped decoders and rules.
func rulesetDirs() []string { return []string{layout.ShippedDecodersDir, layout.ShippedRulesDir} }

// needsRuleset reports whether Init should install the ruleset that Testudo ships. That
// is the case if dir has no ruleset files, or has only shipped files that an
// interrupted Init left behind. finished is true if an earlier Init completed; missing
// files are then assumed to be the operator's choice.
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

// isShipped reports whether name, a path relative to the installation directory, is a
// file of Testudo's ruleset, from this version or any other.
func isShipped(name string) bool {
	hasEnding := slices.Contains([]string{".xml", ".yml", ".ini"}, path.Ext(name))
	return hasEnding && HasShippedName(name) && slices.Contains(rulesetDirs(), path.Dir(name))
}

// HasShippedName reports whether a file, in any directory, is named like those of Testudo's
// ruleset.
func HasShippedName(name string) bool {
	named, _ := path.Match(`[0-9][0-9][0-9][0-9]-testudo[\-_]*`, path.Base(name)) // ignore the error: the pattern is valid
	return named
}

// IsOptional reports whether name is one of the shipped files 0460 to 0499. They cover products
// for which operators often have decoders and rules already, and give way to those. No other file
// depends on them, except that a rule file may need the decoder file of the same name.
func IsOptional(name string) bool {
	base := path.Base(name)
	return HasShippedName(name) && base >= "0460" && base < "0500"
}

// hasOriginalRuleset reports whether Wazuh 4.7.5's own ruleset is installed in dir. It
// looks for the file with the root rules, without which that ruleset can't load.
func hasOriginalRuleset(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "ruleset/rules/0010-rules_config.xml"))
	return err == nil
}

// Superseded reports whether name is a file of Testudo's ruleset that must not be
// loaded, because Wazuh's own ruleset is also installed in dir. The two rulesets define
// the same ids. name is relative to dir.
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

// ShippedFiles returns the contents of Testudo's decoders, rules and test files, by their paths
// in a home.
func ShippedFiles() (map[string][]byte, error) {
	files, err := shippedRuleset()
	contents := make(map[string][]byte, len(files))
	for _, f := range files {
		contents[f.path] = f.content
	}
	return contents, err
}
