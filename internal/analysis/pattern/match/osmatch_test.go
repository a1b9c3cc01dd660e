package match

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"testudo/internal/platform/fold"
)

func TestOSMatch(t *testing.T) {
	for _, tc := range []struct {
		pattern string
		fits    string // texts that match, separated by commas
		fails   string
	}{
		{"", ",a", "-"},
		{"a|", ",a,x", "-"},
		{"^ab$", "ab,AB", "abc,xab,a"},
		{"^ab", "ab,ABc", "xab,a"},
		{"ab$", "ab,xAB", "abc,b"},
		{"ab", "ab,xABx", "a,ba"},
		{"^", ",a", "-"},
		{"$", ",a", "-"},
		{"^$", "", "a"},
		{"!ab", "a,ba", "ab,xabx"},
		{"a|!b", "xa,a!b,!b", "b,x"},
		{"!a|b", "x", "a,b,ab"},
		{`x^y$z|a\|.*`, `x^y$z,a\,xx.*`, "xyz,a"},
		{"\xc4", "\xc4", "\xe4"},
	} {
		p, err := Compile(OSMatch, tc.pattern)
		if err != nil {
			t.Fatal(err)
		}
		for text := range strings.SplitSeq(tc.fits, ",") {
			if !p.Match(text) {
				t.Errorf("%q doesn't fit %q", tc.pattern, text)
			}
			if l := p.Literals(); l != nil && !containsOne(text, l) {
				t.Errorf("%q fits %q, which has none of %q", tc.pattern, text, l)
			}
		}
		for text := range strings.SplitSeq(tc.fails, ",") {
			if tc.fails != "-" && p.Match(text) {
				t.Errorf("%q fits %q", tc.pattern, text)
			}
		}
	}
}

func TestWords(t *testing.T) {
	for _, tc := range []struct {
		pattern, text string
		want          bool
	}{
		{"", "", false},
		{"", "syslog,", false},
		{"auth", "syslog,authors,", true},
		{"^auth", "syslog,auth,", false},
		{"^syslog|x", "Syslog,auth,", true},
		{"sys$", "sys", false},
		{"!x", "y", false},
		{"x|", "y", true},
		{"|x", "y", false},
		{"z||x", "ax", true},
	} {
		if got := CompileWords(tc.pattern).Match(tc.text); got != tc.want {
			t.Errorf("%q on %q: %t", tc.pattern, tc.text, got)
		}
	}
}

func TestOSMatch_ManyPieces(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		pieces := rapid.SliceOfN(someText(4), 1, 6).Draw(t, "pieces")
		pattern := strings.Join(pieces, "|")
		if strings.HasPrefix(pattern, "!") {
			return
		}
		text := someText(12).Draw(t, "text")
		want := containsOne(text, strings.Split(fold.ToLower(pattern), "|"))
		if got := compileOSMatch(pattern).Match(text); got != want {
			t.Fatalf("%q on %q: %t", pattern, text, got)
		}
	})
}
