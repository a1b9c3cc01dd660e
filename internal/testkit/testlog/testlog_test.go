package testlog

import "testing"

func TestCompact_KeepsEveryInput(t *testing.T) {
	const header = "# test log\n"
	for name, c := range map[string]struct{ log, want string }{
		"repeats": {
			header + "open a\nstat a\nopen a\ngetenv TZ\ngetenv TZ\n",
			header + "open a\nstat a\ngetenv TZ\n",
		},
		"other directories": {
			header + "chdir /x\nopen a\nchdir /y\nopen a\nopen a\nchdir /x\nopen b\n",
			header + "chdir /x\nopen a\nchdir /y\nopen a\nchdir /x\nopen b\n",
		},
		"unknown format": {"# version 2\na\na\n", "# version 2\na\na\n"},
	} {
		if got := string(compact([]byte(c.log))); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
