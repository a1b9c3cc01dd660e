// Package docpage keeps the generated parts of the documentation equal to the code.
//
// It adds the flag -update to the tests that import it.
package docpage

import (
	"flag"
	"os"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite the generated parts of the documentation")

// Check fails the test unless the Markdown file has the text want between the lines
// "<!-- PART -->" and "<!-- end of PART -->". With -update, it writes want there instead.
func Check(t *testing.T, file, part, want string) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	begin, end := "<!-- "+part+" -->\n", "<!-- end of "+part+" -->"
	before, rest, hasBegin := strings.Cut(string(text), begin)
	got, after, hasEnd := strings.Cut(rest, end)
	switch {
	case !hasBegin || !hasEnd:
		t.Fatalf("%s lacks the markers %q and %q", file, begin, end)
	case got == want:
	case !*update:
		t.Errorf("%s is out of date; run this package's tests with: -run %s -update", file, t.Name())
	default:
		if err := os.WriteFile(file, []byte(before+begin+want+end+after), 0o600); err != nil { //nolint:gosec // the test names the page
			t.Fatal(err)
		}
	}
}

var escapes = strings.NewReplacer("|", `\|`, "<", `\<`, "*", `\*`)

// Escape makes a line of plain text safe for a paragraph or a table cell.
func Escape(text string) string { return escapes.Replace(text) }
