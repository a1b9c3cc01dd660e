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

// TestReport prints which tests this machine skips, and why. Run it with -v.
func TestReport(t *testing.T) {
	fmt.Print(report(all, long.Enabled())) // first, because it looks for the recordings from the working directory

	// Defeat the test cache by entering the test binary's directory. The go command builds
	// in a new directory each time, and reruns a test if a directory that it entered has
	// changed.
	program, err := os.Executable()
	check.Must(t, err)
	t.Chdir(filepath.Dir(program))
}

// taggedTests names the tests that a plain "go test" doesn't even compile.
const taggedTests = `These tests need a build tag:
  - the web UI in a browser: go test -tags browser -run Browser ./e2e/web
  - interoperability with Wazuh: go test -tags interop ./internal/testkit/interop
  - systemd, Docker and Podman: go test -tags guest -timeout 3h ./internal/testkit/guest
`

// report returns a line for each need that is missing or incomplete, and lines about build
// tags and the long tests.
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
	text.WriteString(taggedTests)
	if whole {
		return text.String() + "Long tests run whole, because TESTUDO_LONG=1.\n"
	}
	return text.String() + "Long tests run a sample; TESTUDO_LONG=1 runs them whole.\n"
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
		taggedTests +
		"Long tests run a sample; TESTUDO_LONG=1 runs them whole.\n"
	if got := report(needs, false); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	if got := report(needs[:1], true); got != taggedTests+"Long tests run whole, because TESTUDO_LONG=1.\n" {
		t.Errorf("with nothing missing, got\n%s", got)
	}
}
