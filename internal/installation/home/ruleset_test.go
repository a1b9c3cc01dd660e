package home

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// shippedNames returns the paths of the shipped ruleset files, relative to the
// installation directory.
func shippedNames(t *testing.T) []string {
	t.Helper()
	names, err := fs.Glob(os.DirFS("starter"), "ruleset/*/*")
	if err != nil || len(names) == 0 {
		t.Fatal(names, err)
	}
	return names
}

func TestInit_CompletesOnlyAnInterruptedRuleset(t *testing.T) {
	shipped := shippedNames(t)
	for present, want := range map[string]bool{shipped[0]: true, "ruleset/decoders/site.xml": false} {
		dir := t.TempDir()
		if err := os.MkdirAll(filepath.Join(dir, "ruleset/decoders"), 0o750); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, present), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		report, err := Init(dir, masterSpec(), true)
		if got := slices.Contains(report.Created, shipped[1]); err != nil || got != want {
			t.Errorf("beside %s: ruleset added: %t, error: %v", present, got, err)
		}
	}
}
