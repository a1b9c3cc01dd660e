package fault

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite the table in docs/errors.md")

// errorTable returns a Markdown table of all codes, with their texts and advice.
func errorTable() string {
	all := slices.AppendSeq(slices.Collect(maps.Keys(codes)), maps.Keys(apiCodes))
	all = slices.AppendSeq(all, maps.Keys(securityCodes))
	all = slices.AppendSeq(all, maps.Keys(proxyCodes))
	slices.Sort(all)
	escape := strings.NewReplacer("<", `\<`, "|", `\|`)
	var b strings.Builder
	b.WriteString("| Number | Text | What to do |\n|---|---|---|\n")
	for _, code := range all {
		fmt.Fprintf(&b, "| %d | %s | %s |\n", code, escape.Replace(strings.TrimSpace(code.Text())), escape.Replace(code.Advice()))
	}
	return b.String()
}

// TestDocs checks that the table in docs/errors.md is up to date.
func TestDocs(t *testing.T) {
	const (
		page  = "../../../docs/errors.md"
		begin = "<!-- errors -->\n"
		end   = "<!-- end of errors -->"
	)
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, hasBegin := strings.Cut(string(text), begin)
	table, after, hasEnd := strings.Cut(rest, end)
	if !hasBegin || !hasEnd {
		t.Fatalf("%s lacks the markers %q and %q", page, begin, end)
	}
	want := errorTable()
	if table == want {
		return
	}
	if !*update {
		t.Fatal("docs/errors.md is out of date; run: go test ./internal/installation/fault -run TestDocs -update")
	}
	if err := os.WriteFile(page, []byte(before+begin+want+end+after), 0o600); err != nil {
		t.Fatal(err)
	}
}
