package errcode

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"testudo/internal/testkit/docpage"
)

// errorTable returns a Markdown table of all codes, with their texts and advice.
func errorTable() string {
	all := slices.AppendSeq(slices.Collect(maps.Keys(codes)), maps.Keys(apiCodes))
	all = slices.AppendSeq(all, maps.Keys(securityCodes))
	all = slices.AppendSeq(all, maps.Keys(proxyCodes))
	slices.Sort(all)
	var b strings.Builder
	b.WriteString("| Number | Text | What to do |\n|---|---|---|\n")
	for _, code := range all {
		fmt.Fprintf(&b, "| %d | %s | %s |\n", code, docpage.Escape(strings.TrimSpace(code.Text())), docpage.Escape(code.Advice()))
	}
	return b.String()
}

// TestDocs checks that the table in docs/reference/errors.md is up to date.
func TestDocs(t *testing.T) {
	docpage.Check(t, "../../../docs/reference/errors.md", "errors", errorTable())
}
