package match

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"testudo/internal/analysis/fold"
)

// plainFind is osRegex.Find implemented with the reference machine.
func plainFind(r *osRegex, text string, capturing bool) (end int, groups []string, ok bool) {
	for i := range r.alternatives {
		m := machine{alternative: &r.alternatives[i], text: text, capturing: capturing && r.hasGroups}
		m.set = slices.Repeat([]int{unset}, m.marks)
		if m.run() {
			if groups, ok = m.groups(); !ok {
				return 0, nil, false
			}
			return m.last, groups, true
		}
	}
	return 0, nil, false
}

// somePattern generates valid OS_Regex patterns.
func somePattern() *rapid.Generator[string] {
	tokens := []string{"a", "b", "A", "1", " ", "-", "(", "+", "$", "ab", `\d`, `\D`, `\w`, `\W`, `\s`, `\S`, `\p`, `\.`, `\(`, `\|`}
	return rapid.Custom(func(t *rapid.T) string {
		var text strings.Builder
		open := false
		for range rapid.IntRange(0, 8).Draw(t, "items") {
			token := rapid.SampledFrom(tokens).Draw(t, "token")
			if token == "(" && open {
				token = ")"
			}
			open = open != (token == "(" || token == ")")
			text.WriteString(token)
			if token[0] == '\\' {
				text.WriteString(rapid.SampledFrom([]string{"", "+", "*"}).Draw(t, "quantifier"))
			}
		}
		if open {
			text.WriteByte(')')
		}
		return rapid.SampledFrom([]string{"", "", "^"}).Draw(t, "start") + text.String() +
			rapid.SampledFrom([]string{"", "", "$"}).Draw(t, "end")
	})
}

// checkAgainstMachine checks that the optimised matcher gives the same results as the
// simple reference implementation (type machine).
func checkAgainstMachine(t interface{ Errorf(string, ...any) }, pattern, text string) {
	r, err := compileOSRegex(pattern)
	if err != nil {
		return
	}
	wantEnd, _, want := plainFind(r, text, false)
	if end, ok := r.End(text); end != wantEnd || ok != want {
		t.Errorf("End(%q, %q) = %d, %t, want %d, %t", pattern, text, end, ok, wantEnd, want)
	}
	wantEnd, wantGroups, found := plainFind(r, text, true)
	if end, groups, ok := r.Find(text, nil); end != wantEnd || !slices.Equal(groups, wantGroups) || ok != found {
		t.Errorf("Find(%q, %q) = %d, %q, %t, want %d, %q, %t", pattern, text, end, groups, ok, wantEnd, wantGroups, found)
	}
	if want {
		checkCanHave(t, &Pattern{program: r, text: pattern}, text)
	}
	for _, literals := range r.Needs() {
		if (want || found) && !containsOne(text, literals) {
			t.Errorf("%q matches %q, which has none of %q", pattern, text, literals)
		}
	}
}

func containsOne(text string, literals []string) bool {
	return slices.ContainsFunc(literals, func(l string) bool { return strings.Contains(fold.ToLower(text), l) })
}

func TestOSRegex_AsPlainMachine(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		patterns := rapid.SliceOfN(somePattern(), 1, 2).Draw(t, "patterns")
		for range 5 {
			checkAgainstMachine(t, strings.Join(patterns, "|"), someText(12).Draw(t, "text"))
		}
	})
}

func FuzzOSRegex(f *testing.F) {
	f.Add(`^(\S+) (\w+)\d$|a\.+(b)`, "ab c1")
	f.Add(`\s+\d*(a|`, "")
	f.Fuzz(func(t *testing.T, pattern, text string) { checkAgainstMachine(t, pattern, text) })
}

func TestFind_GroupThatEndsBeforeItBegins(t *testing.T) {
	const pattern = `(\S+)=(\w*)$`
	tests := []struct {
		text   string
		groups []string
		ok     bool
	}{
		{"beta: x=", []string{"x"}, true},
		{"x= beta: x=", nil, false},
	}
	p, err := Compile(OSRegex, pattern)
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range tests {
		if _, groups, ok := p.Find(test.text, nil); ok != test.ok || !slices.Equal(groups, test.groups) {
			t.Errorf("Find(%q, %q) = %q, %t, want %q, %t", pattern, test.text, groups, ok, test.groups, test.ok)
		}
		if !p.Match(test.text) {
			t.Errorf("%q doesn't match %q, though only its groups are broken", pattern, test.text)
		}
	}
}

// A search gives up after rereading maxReread characters. Without that limit, nested
// backtracking would take minutes on the longest text.
func TestOSRegex_GivesUp(t *testing.T) {
	const pattern = `\S+,\S+,(\S+),(\S+),(LOGIN),\d+,(\S+),`
	p, err := Compile(OSRegex, pattern)
	if err != nil {
		t.Fatal(err)
	}
	for fields, want := range map[int]bool{0: true, 20: true, 1000: false} {
		text := " " + strings.Repeat("b,", fields) + " ,LOGIN, b,b,b,b,LOGIN,7,bob,"
		if _, _, ok := p.Find(text, nil); ok != want {
			t.Errorf("%d fields: matches: %t, want %t", fields, ok, want)
		}
	}
}
