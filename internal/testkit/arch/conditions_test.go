package arch

import (
	"fmt"
	"strings"
	"testing"

	"testudo/internal/testkit/docpage"
)

// TestDocs_Conditions checks the declarations of health conditions, and that
// docs/reference/metrics.md lists them all.
func TestDocs_Conditions(t *testing.T) {
	list := thisModule(t).conditions()
	for _, problem := range checkConditions(list) {
		t.Error(problem)
	}
	var table strings.Builder
	table.WriteString("| Condition | Severity | Title | Meaning |\n|---|---|---|---|\n")
	for _, c := range list {
		fmt.Fprintf(&table, "| `%s%s` | %s | %s | %s |\n", c.name, c.subject, c.severity, docpage.Escape(c.title), meaningCell(c.meaning))
	}
	docpage.Check(t, root+"/docs/reference/metrics.md", "conditions", table.String())
}

// meaningCell turns a declaration's comment into a table cell for a page of the reference.
func meaningCell(meaning string) string {
	cell := docpage.Escape(strings.TrimSuffix(meaning, "."))
	return citation.ReplaceAllStringFunc(cell, linkFromReference)
}

// linkFromReference turns a comment's citation into a link for a page of the reference.
func linkFromReference(cited string) string {
	target, isSibling := strings.CutPrefix(cited, "docs/reference/")
	if !isSibling {
		target = "../" + strings.TrimPrefix(cited, "docs/")
	}
	return "[details](" + target + ")"
}

func TestCheckConditions(t *testing.T) {
	const good = `package a

// full means that a disk is full.
var full = status.Declaration{Name: "full:", Subject: "DISK", Severity: status.Critical, Title: "A disk is full"}

var (
	// late means that work waits.
	late = status.Declaration{Name: "late", Severity: status.Warning, Title: "Work waits", CoveredBy: []string{"full:a"}}
)
`
	check := func(file, text string) []string {
		return checkConditions(build(t, map[string]string{file: text}).conditions())
	}
	expect(t, check("a.go", good))
	for _, tc := range []struct{ from, to, want string }{
		{`"late"`, `"full:"`, `"full:" is already declared at a.go:4`},
		{`"late"`, `"late" + x`, `"" needs a string literal as its Name`},
		{`Severity: status.Warning,`, ``, `"late" needs status.Warning or status.Critical as its Severity`},
		{`Title: "Work waits",`, ``, `"late" needs a string literal without a full stop as its Title`},
		{`"Work waits"`, `"Work waits."`, `"late" needs a string literal without a full stop as its Title`},
		{`// late means that work waits.`, ``, `"late" needs a package-level variable whose comment begins 'NAME means that'`},
		{`"full:a"`, `"later"`, `"late" is covered by later, which isn't declared`},
	} {
		bad := strings.Replace(good, tc.from, tc.to, 1)
		expect(t, check("a.go", bad), "a.go:8: condition "+tc.want)
		expect(t, check("a_test.go", bad))
	}
}
