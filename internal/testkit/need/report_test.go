package need

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
)

// TestReport prints which tests this machine skips, and why. It fails only if it can't
// write the report.
func TestReport(t *testing.T) {
	text := report(all, long.Enabled())

	// Defeat the test cache by entering the test binary's directory. The go command builds
	// in a new directory each time, and reruns a test if a directory that it entered has
	// changed.
	program, err := os.Executable()
	check.Must(t, err)
	t.Chdir(filepath.Dir(program))

	// Write directly to the go command's output, because without -v or -json it discards
	// the output of a passing package.
	out := os.Stdout
	if !testing.Verbose() {
		if f := visibleOutput(); f != nil {
			defer f.Close()
			out = f
		}
	}
	_, err = out.WriteString(text) // a single write, so that the go command's own lines can't split it
	check.Must(t, err)
}

// visibleOutput opens the go command's output, or else the terminal. It returns nil if it
// can open neither.
func visibleOutput() *os.File {
	if f := goOutput(); f != nil {
		return f
	}
	terminal, _ := os.OpenFile("/dev/tty", os.O_WRONLY, 0)
	return terminal
}

// report returns a line for each need that is missing or incomplete, and a line about the
// long tests.
func report(needs []*Need, whole bool) string {
	var text strings.Builder
	for _, n := range needs {
		path, err := n.Find()
		if err == nil && n.gaps != nil {
			err = n.gaps(path)
		}
		if err == nil {
			continue
		}
		if text.Len() == 0 {
			text.WriteString("This machine skips tests of:\n")
		}
		fmt.Fprintf(&text, "  - %s (%v): %s\n", n.tests, err, n.remedy)
	}
	if whole {
		return text.String() + "Long tests ran whole, because TESTUDO_LONG=1.\n"
	}
	return text.String() + "Long tests ran a sample; TESTUDO_LONG=1 runs them whole.\n"
}

func TestReport_Text(t *testing.T) {
	dir := t.TempDir()
	check.Must(t, os.MkdirAll(dir+"/1.1.7/home", 0o700))
	needs := []*Need{
		{tests: "shells", find: programs("sh")},
		{tests: "tools", remedy: "install it", find: programs("sh", "no-such-tool"), gaps: func(string) error { return errors.New("unseen") }},
		{tests: "releases", remedy: "add them", find: opens(dir), gaps: holds("%s.*/home", "1.0", "1.1", "1.2")},
	}
	want := "This machine skips tests of:\n" +
		"  - tools (no program no-such-tool): install it\n" +
		"  - releases (" + dir + " lacks 1.0, 1.2): add them\n" +
		"Long tests ran a sample; TESTUDO_LONG=1 runs them whole.\n"
	if got := report(needs, false); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	if got := report(needs[:1], true); got != "Long tests ran whole, because TESTUDO_LONG=1.\n" {
		t.Errorf("with nothing missing, got\n%s", got)
	}
}
