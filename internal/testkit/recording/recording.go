// Package recording reads test data that is kept outside the repository: recorded
// traffic of Wazuh nodes and files from real installations. If a file is missing, the
// test is skipped with a message that names it.
package recording

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
)

// folder returns the data directory, which is named "shared" and lies next to the
// repository's root directory.
func folder(t testing.TB) string {
	t.Helper()
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return filepath.Join(filepath.Dir(dir), "shared")
		}
		if dir == filepath.Dir(dir) {
			t.Fatal("no go.mod above the working directory")
		}
		dir = filepath.Dir(dir)
	}
}

// Path returns the path of a file or directory. name is relative to the data directory,
// such as "golden/dapi/agents.jsonl".
func Path(t testing.TB, name string) string {
	t.Helper()
	path := filepath.Join(folder(t), name)
	if _, err := os.Stat(path); err != nil {
		t.Skip("not here: shared/" + name)
	}
	return path
}

// Glob returns the sorted names of the files that match pattern, relative to the data
// directory.
func Glob(t testing.TB, pattern string) (names []string) {
	t.Helper()
	root := folder(t)
	paths, err := filepath.Glob(filepath.Join(root, pattern))
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range paths {
		name, err := filepath.Rel(root, path)
		if err != nil {
			t.Fatal(err)
		}
		names = append(names, name)
	}
	if len(names) == 0 {
		t.Skip("not here: shared/" + pattern)
	}
	return names
}

// Read returns the content of a file.
func Read(t testing.TB, name string) []byte {
	t.Helper()
	data, err := os.ReadFile(Path(t, name))
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// Lines decodes a file that has one JSON value per line.
func Lines[T any](t testing.TB, name string) (values []T) {
	t.Helper()
	for line := range bytes.Lines(Read(t, name)) {
		var v T
		if err := json.Unmarshal(line, &v); err != nil {
			t.Fatalf("shared/%s, line %d: %v", name, len(values)+1, err)
		}
		values = append(values, v)
	}
	return values
}
