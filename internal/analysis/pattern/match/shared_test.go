package match

import (
	"runtime"
	"testing"
	"weak"

	"testudo/internal/testkit/check"
)

func TestCompileShared_TellsLanguagesApart(t *testing.T) {
	anyCharacter, err := CompileShared(PCRE2, "a.c")
	check.Must(t, err)
	dot, err := CompileShared(OSRegex, "a.c")
	check.Must(t, err)
	if !anyCharacter.Match("abc") || dot.Match("abc") {
		t.Error("a pattern is matched in the wrong language")
	}
	if _, err := CompileShared(PCRE2, "("); err == nil {
		t.Error("a broken pattern compiles")
	}
}

func TestPatternCache_IsBoundedAndForgetsUnusedPatterns(t *testing.T) {
	c := &patternCache{limit: 1, patterns: map[string]weak.Pointer[Pattern]{}}
	compile := func(text string) *Pattern {
		p, err := c.compile(text)
		check.Must(t, err)
		return p
	}
	first := compile("a+")
	beyond := compile("b+")
	if compile("b+") == beyond || !beyond.Match("bb") {
		t.Error("the pattern beyond the limit is remembered, or doesn't work")
	}
	if compile("a+") != first {
		t.Error("a pattern that is in use is compiled again")
	}

	check.Eventually(t, "that the unused pattern makes room", func() bool {
		runtime.GC()
		next := compile("c+")
		return compile("c+") == next
	})
}
