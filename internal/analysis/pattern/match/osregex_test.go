package match

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"testudo/internal/platform/fold"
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
	if end, ok := r.End(text, nil); end != wantEnd || ok != want {
		t.Errorf("End(%q, %q) = %d, %t, want %d, %t", pattern, text, end, ok, wantEnd, want)
	}
	wantEnd, wantGroups, found := plainFind(r, text, true)
	if end, groups, ok := r.Find(text, nil, nil); end != wantEnd || !slices.Equal(groups, wantGroups) || ok != found {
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
		if _, groups, ok := p.Find(test.text, nil, nil); ok != test.ok || !slices.Equal(groups, test.groups) {
			t.Errorf("Find(%q, %q) = %q, %t, want %q, %t", pattern, test.text, groups, ok, test.groups, test.ok)
		}
		if !p.Match(test.text) {
			t.Errorf("%q doesn't match %q, though only its groups are broken", pattern, test.text)
		}
	}
}

// A match must still be found after 65,000 bytes of filler, although each copy of the
// filler makes the search start a new attempt.
func TestOSRegex_BehindFiller(t *testing.T) {
	for _, test := range []struct{ pattern, filler, end, group string }{
		{`\S+,\S+,(\S+),(\S+),(LOGIN),\d+,(\S+),`, "b,", " ,LOGIN, b,b,b,b,LOGIN,7,bob,", "bob"},
		{`user=(\S+) failed`, "user=", " user=eve failed", "eve"},
		{`/\S+/(\w+).php`, "/", " /a/shell.php", "shell"},
		{`^ \.+b(\S+)c`, "b", " bxc", "x"},
		{`\.+b(\S+)c`, "b", " bxc", "x"},
	} {
		p, err := Compile(OSRegex, test.pattern)
		if err != nil {
			t.Fatal(err)
		}
		text := " " + strings.Repeat(test.filler, 65000/len(test.filler)) + test.end
		if end, groups, ok := p.Find(text, nil, nil); !ok || groups[len(groups)-1] != test.group {
			t.Errorf("%s: end %d, groups %.20q, want %q", test.pattern, end, groups, test.group)
		}
	}
}

// A search must give the same result with and without memoising (see deadEnds).
func TestOSRegex_DeadEnds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r, err := compileOSRegex(somePattern().Draw(t, "pattern"))
		if err != nil {
			t.Skipf("not applicable: %v", err)
		}
		a := &r.alternatives[0]
		for range 20 {
			text := strings.Repeat(someText(4).Draw(t, "filler"), 5) + someText(12).Draw(t, "text")
			wantEnd, want := a.run(text, false, nil, &history{})
			if end, ok := a.run(text, false, nil, &history{reread: freeReread + 1}); ok != want || ok && end != wantEnd {
				t.Fatalf("%q: got %d, %t, want %d, %t", text, end, ok, wantEnd, want)
			}
		}
	})
}

func TestOSRegex_GivesUp(t *testing.T) {
	r, err := compileOSRegex(`ab\S+c`)
	if err != nil {
		t.Fatal(err)
	}
	h := &history{reread: maxReread}
	if _, ok := r.alternatives[0].run("abxx abxc", false, nil, h); ok || !h.gaveUp() {
		t.Errorf("matches: %t, gave up: %t", ok, h.gaveUp())
	}
}
