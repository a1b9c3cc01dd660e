package testlog

import (
	"os"
	"path/filepath"
	"testing"
)

func TestCompact_KeepsEveryInput(t *testing.T) {
	const header = "# test log\n"
	checkout := t.TempDir()
	t.Setenv("TMPDIR", filepath.Dir(checkout))
	gone := filepath.Join(os.TempDir(), "gone")
	for name, c := range map[string]struct{ log, want string }{
		"repeats": {
			header + "open a\nstat a\nopen a\ngetenv TZ\ngetenv TZ\n",
			header + "open a\nstat a\ngetenv TZ\n",
		},
		"other directories": {
			header + "chdir /x\nopen a\nchdir /y\nopen a\nopen a\nchdir /x\nopen b\n",
			header + "chdir /x\nopen a\nchdir /y\nopen a\nchdir /x\nopen b\n",
		},
		"removed temporary directory": {
			header + "open " + gone + "/a\nstat " + gone + "\nchdir " + gone + "\nopen gone/a\n",
			header + "chdir " + gone + "\nopen gone/a\n",
		},
		"missing file of a checkout among the temporary directories": {
			header + "stat " + checkout + "/missing/a\n",
			header + "stat " + checkout + "/missing/a\n",
		},
		"unknown format": {"# version 2\na\na\n", "# version 2\na\na\n"},
	} {
		if got := string(compact([]byte(c.log))); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
