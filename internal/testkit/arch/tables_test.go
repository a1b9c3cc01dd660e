package arch

import (
	"strings"
	"testing"
)

func TestCheckTables(t *testing.T) {
	const list = "package statetables\n\nvar all = []any{a.Listed}\n"
	for code, want := range map[string]string{
		`var Listed = &ledger.Declaration{Name: "a"}`:    "",
		`var Forgotten = &ledger.Declaration{Name: "a"}`: "add a.Forgotten to",
		`func f() { use(&ledger.Declaration{}) }`:        "package-level variable",
		`const table ledger.Table = "a"`:                 "give this table a ledger.Declaration",
		`var c = ledger.Put("a", "key", nil)`:            "give this table a ledger.Declaration",
	} {
		problems := build(t, map[string]string{listFile: list, "internal/feature/a/a.go": "package a\n\n" + code}).checkTables()
		if got := strings.Join(problems, "\n"); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", code, got, want)
		}
	}
}
