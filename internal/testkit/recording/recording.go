// Package recording reads test data that is kept outside the repository: recorded
// traffic of Wazuh nodes and files from real installations. TESTUDO_RECORDINGS names the
// data directory; the default is ../shared, seen from the repository's root. If a file is
// missing, the test fails if the variable is set, and is skipped otherwise.
package recording

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"testudo/internal/testkit/need"
)

// folder returns the data directory.
func folder(t testing.TB) string {
	t.Helper()
	dir, err := need.Recordings.Find()
	if err != nil {
		missing(t, err.Error())
	}
	return dir
}

// missing ends a test whose data isn't there.
func missing(t testing.TB, problem string) {
	t.Helper()
	if os.Getenv(need.RecordingsVariable) != "" {
		t.Fatalf("%s, although %s is set", problem, need.RecordingsVariable)
	}
	need.Recordings.Skip(t, problem)
}

// Path returns the path of a file or directory. name is relative to the data directory,
// such as "golden/dapi/groups.jsonl".
func Path(t testing.TB, name string) string {
	t.Helper()
	path := filepath.Join(folder(t), name)
	if _, err := os.Stat(path); err != nil {
		missing(t, "no "+path)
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
		missing(t, "no "+filepath.Join(root, pattern))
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
			t.Fatalf("%s, line %d: %v", name, len(values)+1, err)
		}
		values = append(values, v)
	}
	return values
}
