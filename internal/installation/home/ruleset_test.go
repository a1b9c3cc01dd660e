package home

import (
	"io/fs"
	"os"
	"testing"
)

// shippedNames returns the paths that the shipped ruleset has in a home.
func shippedNames(t *testing.T) []string {
	t.Helper()
	names, err := fs.Glob(os.DirFS("starter"), "ruleset/*/*")
	if err != nil || len(names) == 0 {
		t.Fatal(names, err)
	}
	return names
}
