// Package testlog maintains the log in which a test binary notes each file and variable that it reads.
//
// The go command resolves each line of that log to cache the tests' result, and again to reuse it.
// Nodes that poll their files write a million lines, which cost it more time than most tests take.
package testlog

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// DependOn notes the files below dir as inputs of the test. Use it for files that only a child
// process reads, or Go reuses the test's result after they have changed.
func DependOn(t testing.TB, dir string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(_ string, _ fs.DirEntry, err error) error { return err })
	if err != nil {
		t.Fatal(err)
	}
}

// M runs the tests of a package, like a [testing.M].
type M struct{ tests *testing.M }

// Compacting returns an M that removes the needless lines of the log after the tests: repeats, and
// those about temporary files that are gone. Use it in TestMain.
func Compacting(tests *testing.M) M { return M{tests} }

// Run runs the tests, and returns their exit code.
func (m M) Run() int {
	code := m.tests.Run()
	path := flag.Lookup("test.testlogfile")
	if path == nil || path.Value.String() == "" { // the result won't be cached
		return code
	}
	if err := compactFile(path.Value.String()); err != nil {
		fmt.Fprintln(os.Stderr, "The test log stays as it is:", err)
	}
	return code
}

// compactFile replaces the file atomically, because a partial log would hide inputs from the cache.
func compactFile(path string) error {
	log, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := os.WriteFile(path+".new", compact(log), 0o600); err != nil { //nolint:gosec // the go command names the file
		return err
	}
	return os.Rename(path+".new", path)
}

// compact returns the log without needless lines, or unchanged if its format is unknown.
func compact(log []byte) []byte {
	if !bytes.HasPrefix(log, []byte("# test log\n")) {
		return log
	}
	var kept []byte
	seen := map[string]bool{}
	temporary := newTemporaryDirs()
	for line := range bytes.Lines(log) {
		if temporary.isGone(fileOf(line)) {
			continue
		}
		if bytes.HasPrefix(line, []byte("chdir ")) { // relative paths now name other files
			clear(seen)
		}
		if !seen[string(line)] {
			seen[string(line)] = true
			kept = append(kept, line...)
		}
	}
	return kept
}

// fileOf returns the path that a line names as opened or examined, or else "".
func fileOf(line []byte) string {
	operation, path, _ := strings.Cut(string(line), " ")
	if operation != "open" && operation != "stat" {
		return ""
	}
	return strings.TrimSuffix(path, "\n")
}

// temporaryDirs remembers which of the tests' temporary directories have been removed.
type temporaryDirs struct {
	parents []string // each ends in a slash
	removed map[string]bool
}

func newTemporaryDirs() temporaryDirs {
	parents := []string{filepath.Clean(os.TempDir()) + "/", "/tmp/", "/dev/shm/"} // TMPDIR may have changed
	return temporaryDirs{parents, map[string]bool{}}
}

// isGone reports whether path is in a temporary directory that has been removed. Go ignores such a
// path, because it can't lead into the module.
func (t temporaryDirs) isGone(path string) bool {
	for _, parent := range t.parents {
		if below, ok := strings.CutPrefix(path, parent); ok {
			name, _, _ := strings.Cut(below, "/")
			return t.isRemoved(parent + name)
		}
	}
	return false
}

func (t temporaryDirs) isRemoved(dir string) bool {
	isRemoved, isKnown := t.removed[dir]
	if !isKnown {
		_, err := os.Lstat(dir)
		isRemoved = errors.Is(err, fs.ErrNotExist)
		t.removed[dir] = isRemoved
	}
	return isRemoved
}
