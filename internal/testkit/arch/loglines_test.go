package arch

import (
	"go/parser"
	"os"
	"slices"
	"strings"
	"testing"
)

// TestLogLines checks that the code still has every log line that
// docs/reference/log-lines.md quotes.
func TestLogLines(t *testing.T) {
	const name = "docs/reference/log-lines.md"
	text, err := os.ReadFile(root + "/" + name)
	if err != nil {
		t.Fatal(err)
	}
	m := thisModule(t)
	var literals []string
	m.each(func(s *source) {
		// Skip tests and lab tools: they contain log lines only in order to search for
		// them.
		if !s.test && !strings.HasPrefix(s.name, "internal/testkit/") && !strings.HasPrefix(s.name, "internal/lab/") {
			literals = append(literals, stringLiterals(s.tree)...)
		}
	})
	for _, problem := range checkLogLines(name, string(text), literals) {
		t.Error(problem)
	}
}

func TestCheckLogLines(t *testing.T) {
	call, err := parser.ParseExpr(`log("Sent %d files | done.", "Can't open " + path + "; will " + "retry.") // Gone.`)
	if err != nil {
		t.Fatal(err)
	}
	const table = "| Line | Meaning |\n|---|---|\n| `Sent` | |\n"
	for _, tc := range []struct{ name, text, want string }{
		{"format", table + "| `Sent … files \\| done.` | |", ""},
		{"concatenation", table + "| ERROR `Can't open …; will retry.` | |", ""},
		{"detail", table + "| `Sent` with `name=` | |", ""},
		{"second column", table + "| `Sent` | `Gone.` |", ""},
		{"other table", table + "\n| Tag | Meaning |\n| `Gone.` | |", ""},
		{"only in a comment", table + "| `Sent`, `Gone.` | |", `a.md:4: no string in the code has "Gone."`},
		{"reworded end", table + "| `Sent … bytes` | |", `a.md:4: no string in the code has "bytes"`},
		{"missing placeholder", table + "| `open ; will` | |", `a.md:4: no string in the code has "open ; will"`},
		{"no table", "`Sent`", "a.md quotes no log line"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			var want []string
			if tc.want != "" {
				want = []string{tc.want}
			}
			if got := checkLogLines("a.md", tc.text, stringLiterals(call)); !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}
