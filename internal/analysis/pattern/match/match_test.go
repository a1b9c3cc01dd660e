package match

import (
	"errors"
	"strings"
	"testing"
)

func TestParseLanguage(t *testing.T) {
	for name, want := range map[string]Language{"osmatch": OSMatch, "OS_Regex": 0, "OSRegex": OSRegex, "PCRE2": PCRE2} {
		got, ok := ParseLanguage(name)
		if ok != (name != "OS_Regex") || got != want {
			t.Errorf("%s: %v, %t", name, got, ok)
		}
	}
}

func TestCompile_Refuses(t *testing.T) {
	for _, language := range []Language{OSMatch, OSRegex, PCRE2} {
		if _, err := Compile(language, strings.Repeat("a", maxPattern+1)); !errors.Is(err, ErrTooLong) {
			t.Errorf("%v: a pattern that is too long: %v", language, err)
		}
	}
	for pattern, want := range map[string]error{
		"((a))": errNesting, "a)": errUnopened, "(a": errUnclosed, "(a|b)": errGroupBar, `a\`: errBackslash,
	} {
		if _, err := Compile(OSRegex, pattern); !errors.Is(err, want) {
			t.Errorf("%q: got %v, want %v", pattern, err, want)
		}
	}
	if _, err := Compile(OSRegex, `a\q`); err == nil {
		t.Error(`\q is accepted`)
	}
}

func TestMatch_DoesNotAllocate(t *testing.T) {
	const line = "Failed password for invalid user bob from 10.0.0.1 port 22 ssh2"
	groups := make([]string, 0, 8)
	s := NewScanner([]string{"failed", "user ", "ip"})
	var found Set
	s.Scan(line, &found)
	for language, pattern := range map[Language]string{
		OSMatch: "x|^failed", OSRegex: `user (\S+) from (\S+) port (\d+)`, PCRE2: `(?i)USER (\S+) from (\S+)`,
	} {
		p, err := Compile(language, pattern)
		if err != nil {
			t.Fatal(err)
		}
		allocations := testing.AllocsPerRun(100, func() {
			if _, _, ok := p.Find(line, groups[:0], nil); !ok || !p.Match(line) {
				t.Error("no match")
			}
			s.Scan(line, &found)
		})
		if allocations > 0 {
			t.Errorf("%v: %.0f allocations", language, allocations)
		}
	}
}
