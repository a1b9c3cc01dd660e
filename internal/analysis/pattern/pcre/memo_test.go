package pcre

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"testudo/internal/testkit/long"
)

// fillerCases lists patterns, each with a text and the last group of the match as libpcre2
// finds it. Each "…" in the text is replaced with padding.
var fillerCases = []struct{ pattern, filler, text, group string }{
	{`(?i)(\w+)\.exe(?! /quiet)`, "A", "… dump.exe", "dump"},
	{`(?:\w|\.)+@(?!corp\.example)(\w+)`, "a.", "… to bob@elsewhere", "elsewhere"},
	{`(?:\w\w?)+@(?!corp)(\w+)`, "a", "… bob@corp eve@else", "else"},
	{`(?<!x)a.*?b.*?(c)`, "ab", "…\nabc", "c"},
	{`(?<=\s)\S+.*\d(?=z)(z)`, " 1", "…\n a1z", "z"},
	{`(?=.*admin)(?=.*root)(x)`, "x", "…admin\nx root admin", "x"},
	{`(?!.*trusted)(\w)=`, "a=", "…trusted b=", "b"},
	{`(?=(?:ab|a)*(c))a(?:d|c)`, "ab", "…ac", "c"},
	{`(?:(?!--).)*(;)`, "a", "…--;", ";"},
	{`(?>(a|b)+)c`, "ab", "…-bac", "a"},
	{`(?:ab)++(c)`, "ab", "…-abc", "c"},
	{`\w*+(\d)-|(=)`, "1", "…=", "="},
	{`.*\R(\w+)!`, "a", "…\r\n…\r\nend!", "end"},
	{`(\w+) \1\b`, "A", "… x dump dump", "dump"},
	{`(?:\w\w?)+@(\w+)\.\1`, "a", "…@b.c x@y.y", "y"},
	{`<(\w+)>.*</\1>`, "<a>", "…<b></b>", "b"},
	{`(["'])(?:\\.|(?!\1).)*\1(;)`, "a", `"…";`, ";"},
	{`(?<![a-z])cmd.{0,2000}(?=/c)(..)`, " cmd", "…\ncmd /c", "/c"},
	{`(*UTF)(?<!x).+(é)`, "ä", "…\naé", "é"},
}

func fill(text, filler string) string {
	return strings.ReplaceAll(text, "…", strings.Repeat(filler, 65000/strings.Count(text, "…")/len(filler)))
}

func TestFind_WithFiller(t *testing.T) {
	long.SkipUnderRace(t)
	for _, test := range fillerCases {
		r, err := Compile(test.pattern)
		if err != nil {
			t.Fatal(err)
		}
		text := fill(test.text, test.filler)
		if end, groups, ok := r.Find(text, nil, nil); !ok || groups[len(groups)-1] != test.group {
			t.Errorf("%s: end %d, groups %.20q, want %q", test.pattern, end, groups, test.group)
		}
		if ok, steps, _ := r.Try(text, nil); !ok || steps > 25*len(text) {
			t.Errorf("%s: matches: %t, after %d steps for each byte", test.pattern, ok, steps/len(text))
		}
	}
}

func BenchmarkFiller(b *testing.B) {
	for _, test := range fillerCases {
		r, err := Compile(test.pattern)
		if err != nil {
			b.Fatal(err)
		}
		text := fill(test.text, test.filler)
		b.Run(test.pattern, func(b *testing.B) {
			for b.Loop() {
				r.Match(text)
			}
		})
	}
}

func TestEnd_GivesUp(t *testing.T) {
	long.SkipUnderRace(t)
	for limit, test := range map[string]struct{ pattern, text string }{
		"steps":             {`(a+)+\1(?<!a)`, strings.Repeat("a", 100)},
		"endless recursion": {`(?R)a`, "a"},
		"calls":             {`(a(?1)?)` + strings.Repeat("()", 1000), strings.Repeat("a", 65000)},
		"stack":             {`^(?:(?:|b){100}a)*$`, strings.Repeat("a", 65000)},
		"memo":              {`(?=(?:a?b?){300})a$`, strings.Repeat("a", 65000)},
	} {
		r, err := Compile(test.pattern)
		if err != nil {
			t.Fatal(err)
		}
		if end, ok := r.End(test.text, nil); ok || end != GaveUp {
			t.Errorf("%s: got %d, %t", limit, end, ok)
		}
	}
}

// nestedPattern generates patterns with all kinds of groups, and with loops that can be empty.
func nestedPattern(t *rapid.T, depth int) string {
	var text strings.Builder
	for range rapid.IntRange(1, 3).Draw(t, "parts") {
		if depth == 0 || rapid.Bool().Draw(t, "plain") {
			text.WriteString(rapid.SampledFrom([]string{"a", "b", ".", "[ab]", `\1`, `\R`, "(?<=a)", "(?<!b)", "(?:|a)"}).Draw(t, "atom"))
		} else {
			text.WriteString(rapid.SampledFrom([]string{"(", "(", "(?:", "(?:b|", "(?=", "(?!", "(?>"}).Draw(t, "open") + nestedPattern(t, depth-1) + ")")
		}
		text.WriteString(rapid.SampledFrom([]string{"", "", "", "*", "+", "?", "*?", "+?", "*+", "{1,2}"}).Draw(t, "count"))
	}
	return text.String()
}

// A search must find the same match, no matter at which step it starts to memoise.
func TestSearch_Memoising(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		pattern := rapid.SampledFrom([]string{"(a|b)?", "(.*)", ".*?(b)?"}).Draw(t, "start") + nestedPattern(t, 2)
		r, err := Compile(pattern)
		if err != nil {
			t.Fatalf("%q: %v", pattern, err)
		}
		for range 10 {
			text := rapid.StringOfN(rapid.RuneFrom([]rune("aab\n")), 0, 8, -1).Draw(t, "text")
			plain, memoising := r.matcher(text, true), r.matcher(text, true)
			plain.steps, memoising.steps = -maxSteps, freeSteps-rapid.IntRange(0, 5).Draw(t, "steps")
			end, ok := plain.search(everywhere)
			end2, ok2 := memoising.search(everywhere)
			if !memoising.exhausted && (ok != ok2 || ok && (end != end2 || !slices.Equal(plain.appendGroups(nil), memoising.appendGroups(nil)))) {
				t.Fatalf("%q in %q: %d, %t, and %d, %t when memoising", pattern, text, end, ok, end2, ok2)
			}
		}
	})
}
