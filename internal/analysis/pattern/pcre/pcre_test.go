package pcre

import (
	"math"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"testudo/internal/platform/fold"
	"testudo/internal/testkit/recording"
)

// answer is a recorded result of the PCRE2 library.
type answer struct {
	Pattern string
	Text    string
	Match   bool
	End     int
	Groups  []string
}

func TestRecordedAnswers(t *testing.T) {
	for i, want := range recording.Lines[answer](t, "golden/analysis/regex/pcre2.jsonl") {
		r, err := Compile(want.Pattern)
		if err != nil {
			t.Errorf("line %d: %q: %v", i+1, want.Pattern, err)
			continue
		}
		end, groups, ok := r.Find(want.Text, nil, nil)
		if ok != want.Match || ok && (end != want.End || !slices.Equal(groups, want.Groups)) {
			t.Errorf("line %d: Find(%q, %q) = %d, %q, %t", i+1, want.Pattern, want.Text, end, groups, ok)
		}
		if end, ok := r.End(want.Text, nil); ok != want.Match || ok && end != want.End {
			t.Errorf("line %d: End(%q, %q) = %d, %t", i+1, want.Pattern, want.Text, end, ok)
		}
	}
}

// everywhere is a window that leaves the whole search to backtracking.
var everywhere = window{to: math.MaxInt}

// none is the expected end for a text that doesn't match.
const none = -2

// findCases lists patterns and texts with the expected end and groups of the first
// match.
var findCases = []struct {
	pattern, text string
	end           int
	groups        []string
}{
	{"", "x", -1, nil},
	{"a|ab", "xab", 1, nil},
	{"(a)|(b)", "b", 0, []string{"", "b"}},
	{"(a)|(b)", "a", 0, []string{"a"}},
	{"(a*)*", "aab", 1, []string{""}},
	{"(?:a|(b))*", "ba", 1, []string{"b"}},

	{"a$", "a\n", 0, nil},
	{"a$", "a\nb", none, nil},
	{"(?m)a$", "a\nb", 0, nil},
	{"(?m)^b", "a\nb", 2, nil},
	{"(?m)^", "\n", -1, nil},
	{`a\z`, "a\n", none, nil},
	{".+", "a\nb", 0, nil},
	{"(?s).+", "a\nb", 2, nil},

	{"(?i)k", "\u212a", none, nil},
	{"(?i)K[b-d]", "kC", 1, nil},
	{"(?i)É", "é", none, nil},
	{"a(?i)b|c", "C", 0, nil},
	{"a(?i:b)c", "aBC", none, nil},
	{"^.{2}$", "ä", 1, nil},
	{"^\\w$", "\xe4", none, nil},
	{`\xe4`, "\xe4", 0, nil},

	{`(a+)\1`, "aaaaa", 3, []string{"aa"}},
	{`(?<x>a|b)-\k<x>`, "a-b-b", 4, []string{"b"}},
	{`(?P<x>a)(?P=x)\g{-1}\g1`, "aaaa", 3, []string{"a"}},
	{`(?i)(a)\1`, "aA", 1, []string{"a"}},
	{`(a)?b\1`, "b", none, nil},

	{`^(?!.*root).*`, "user bob", 7, nil},
	{`^(?!.*root).*`, "user root", none, nil},
	{`(?=(a+))a*b\1`, "aaabab", 4, []string{"a"}},
	{`a(?!b)`, "abac", 2, nil},
	{`(?<=user )\w+`, "a user bob", 9, nil},
	{`(?<!x|yz)a`, "xayzaza", 6, nil},
	{`(?<=^a)b`, "ab", 1, nil},
	{`(?>a+)b`, "aaab", 3, nil},
	{`(?>a+)a`, "aaa", none, nil},
	{`a++a`, "aaa", none, nil},
	{`(?:ab)?+ab`, "ab", none, nil},

	{`a{2}`, "aaa", 1, nil},
	{`a{2,}?`, "aaaa", 1, nil},
	{`a{,2}`, "a{,2}", 4, nil},
	{`x{a}`, "x{a}", 3, nil},
	{`(?U)a+`, "aaa", 0, nil},
	{`(?U)a+?`, "aaa", 2, nil},
	{`(ab){2,3}c`, "ababababc", 8, []string{"ab"}},

	{`[]a]+`, "x]a", 2, nil},
	{`[^]a]`, "]ab", 2, nil},
	{`[[:alpha:]_-]+`, "1a-_", 3, nil},
	{`[[:^digit:]]`, "1a", 1, nil},
	{`[\d-]+`, "1-x", 1, nil},
	{`[a-c-e]+`, "b-ed", 2, nil},
	{`[\b]`, "\b", 0, nil},
	{`\bfoo\b`, "xfoo foo", 7, nil},
	{`\Boo`, "foo", 2, nil},

	{`\Q.*\E+`, "a.**", 3, nil},
	{`a\Q|\E|b`, "a|", 1, nil},
	{`\x41\x{42}\103\o{104}\t`, "ABCD\t", 4, nil},
	{`\cA\e\a\0`, "\x01\x1b\a\x00", 3, nil},
	{`a\Rb`, "a\r\nb", 3, nil},
	{`(?x) a b # comment
			c`, "abc", 2, nil},
	{`a(?#comment)b`, "ab", 1, nil},
	{`(?n)(a)(?<x>b)`, "ab", 1, []string{"b"}},
	{`a\Kb`, "ab", 1, nil},
	{`(?|a(b)|c(d))(e)`, "cde", 2, []string{"d", "e"}},
	{`\p{Lu}\P{Lu}[\pL]`, "aABcd", 4, nil},
	{`(?:^)*a`, "ba", 1, nil},

	{"(*UTF)\\N{U+202E}", "a\u202eb", 3, nil},
	{"(*UTF)^.$", "ä", 1, nil},
	{"(*UTF)^[^a]$", "\u202e", 2, nil},
	{"(*UTF)a", "a\xff", none, nil},
	{"(*UTF)(?i)k", "\u212a", 2, nil},
	{"(*UTF)ä+", "xää", 4, nil},
	{`(*UTF)user=\p{L}+`, "user=Jörg!", 9, nil},
	{`(*UTF)[^а-я]\h\R`, "я\u3000\u2028€\u3000\u2028", 16, nil},
	{`(*UTF)(?i)(?<!system32\\)σ`, `ſystem32\Σ ς`, 14, nil},
	{`(*UTF)(?i)(é)\1`, "éÉ", 3, []string{"é"}},
	{`(*UTF)^\S{4000,}?`, strings.Repeat("ä", 4001), 7999, nil},
	{`(*UTF)(*UCP)\b\w+\d`, "-für٣", 6, nil},
	{`(*UTF)\X`, "e\u0301x", 2, nil},
	{`(*UTF)\C`, "ä", 0, nil},
	{`(*UTF)\p{sc=Cyrl}\p{ bidi class : R }\p{Alpha}\p{^Xan}`, "яאa-", 5, nil},
	{`(*UTF)(*sr:\S+)`, "payраl", 2, nil},
	{`(*UTF)(*sr:.+)`, "漢ひカa", 8, nil},
	{`(?i)\p{Lu}`, "a", none, nil},

	{`[\Q./-\E\w]+`, " ./a-b", 5, nil},
	{`(?xx)[a - c]+`, " b ", 1, nil},
	{`(?x)a+ ?`, "aa", 0, nil},
	{`(?s)(?^i)A.`, "a\nab", 3, nil},
	{`[[:<:]]a+[[:>:]]`, "baa aab a", 8, nil},
	{`a(?C1)b(?C"x"")")(?C{y})`, "ab", 1, nil},
	{`(*LIMIT_MATCH=100)(*NO_JIT)a`, "a", 0, nil},
	{`(*CRLF)a.+$`, "a\nb\r\n", 2, nil},
	{"(*CR)(?x)a#\nb\rc", "ac", 1, nil},
	{`(*NOTEMPTY)a*`, "baa", 2, nil},
	{`(*nla:a)(*atomic:.)(*plb:b)`, "acb", 2, nil},
	{`(*napla:.*(\w))\1\1`, "aab", 1, []string{"a"}},

	{`\((?:[^()]++|(?R))*\)`, "(a(b(c)d)", 8, nil},
	{`^((.)(?1)\2|.?)$`, "abcba", 4, []string{"abcba", "a"}},
	{`(?(DEFINE)(?<n>\d{1,3}))(?&n)(?:\.(?P>n)){3}`, "ip 10.0.0.1", 10, nil},
	{`(?<=\g<1>)(ab)`, "abab", 3, []string{"ab"}},
	{`(?:\k<x>b|(?<x>a))+`, "aab", 2, []string{"a"}},
	{`^(a|b\1)+$`, "ababba", 5, []string{"bba"}},
	{`(?J)(?:(?<n>a)|(?<n>b))\k<n>`, "abb", 2, []string{"", "b"}},
	{`^(")?\w+(?(1)")$`, `"a`, none, nil},
	{`(?(?=a)ab|c)`, "acab", 1, nil},
	{`(?<R>a)?(?(R)b|c)`, "ab", 1, []string{"a"}},
	{`(?(VERSION>=10.4)a|b)`, "ba", 1, nil},

	{`"[^"]*"(*SKIP)(*F)|\w+`, `"ab" c`, 5, nil},
	{`a+(*COMMIT)b`, "aacaab", none, nil},
	{`(*COMMIT)abc`, "xyzabc", 5, nil},
	{`(*NO_START_OPT)(*COMMIT)abc`, "xyzabc", none, nil},
	{`a((?:b(*ACCEPT)|c)d)e`, "ab", 1, []string{"b"}},
	{`(?:a+(*THEN)ab|a)`, "aab", 0, nil},
}

func TestFind(t *testing.T) {
	for _, tc := range findCases {
		r, err := Compile(tc.pattern)
		if err != nil {
			t.Errorf("%q: %v", tc.pattern, err)
			continue
		}
		end, groups, ok := r.Find(tc.text, nil, nil)
		if !ok {
			end = none
		}
		if end != tc.end || !slices.Equal(groups, tc.groups) {
			t.Errorf("Find(%q, %q) = %d, %q, want %d, %q", tc.pattern, tc.text, end, groups, tc.end, tc.groups)
		}
	}
}

// Plain backtracking would take exponential time on some of these patterns.
func TestSearch_IsBounded(t *testing.T) {
	const length = 5000
	for pattern, limit := range map[string]int{
		`(a+)+b`:            20 * length,
		`(a|aa)+$`:          20 * length,
		`(.*)(.*)(.*)(.*)b`: 20 * length,
		`(a?){50}a{50}b`:    300 * length,
		`(?=(a+)+b)a`:       20 * length,
		`(\S+)\s(\S+)\s\d+`: 20 * length,
		`a[^;]++;`:          20 * length,
	} {
		r, err := Compile(pattern)
		if err != nil {
			t.Fatal(err)
		}
		m := r.matcher(strings.Repeat("a", length)+"c", true)
		if _, ok := m.search(everywhere); ok || m.steps > limit {
			t.Errorf("%s: matches: %t, after %d steps, want at most %d", pattern, ok, m.steps, limit)
		}
	}
}

// Repeating an empty group emits no instructions, so the maxProgram limit never
// applies. Compiling must finish quickly all the same.
func TestCompile_EmptyRepetitions(t *testing.T) {
	r, err := Compile(`a(?:(?:(?:(?:){65535}){65535}){65535}){2,}b`)
	if err != nil {
		t.Fatal(err)
	}
	if !r.Match("ab") {
		t.Error("no match")
	}
}

func TestCompile_Refuses(t *testing.T) {
	for pattern, want := range map[string]string{
		"(a":                                   "at byte 3: a ( is never closed",
		"a)":                                   "at byte 2: a ) has no ( before it",
		"a|*":                                  "at byte 4: nothing before the * can be repeated",
		"a**":                                  "at byte 3: nothing before the * can be repeated",
		"[a":                                   "at byte 3: a [ is never closed",
		"[b-a]":                                "at byte 5: a range in [] is out of order",
		"[[:foo:]]":                            "there is no class [:foo:]",
		"[[=a=]]":                              "there is no class [=a=]",
		"[:digit:]+":                           "must be inside []",
		`[\w-.]`:                               "a range in [] needs a character at both ends",
		`[a-\d]`:                               "a range in [] needs a character at both ends",
		`\N{x}`:                                `PCRE2 has no \N{NAME}`,
		`a\`:                                   "a backslash at the end escapes nothing",
		`\y`:                                   `\y has no meaning here; write \\ for a backslash`,
		`\p{X}`:                                `there is no property "X"`,
		`a|{2}`:                                "nothing before the { can be repeated",
		`^+`:                                   "nothing before the + can be repeated",
		"a{2,1}":                               "out of order",
		"a{70000}":                             "a repetition goes beyond 65535",
		"((ab){1000}c){1000}":                  "longer than 100000 instructions",
		`(a)\2`:                                "there is no group 2",
		`\k<x>`:                                `there is no group "x"`,
		`(?<x>a)(?<x>b)`:                       "two groups are named x",
		`(?2)(a)`:                              "at byte 5: there is no group 2",
		`(a)(?(1)a|b|c)`:                       "too many alternatives",
		`a(*SKIPP)b`:                           "there is no verb (*SKIPP)",
		`a(*UTF)`:                              "must be at the very start",
		`(?q)`:                                 "isn't an option",
		`(?<1>a)`:                              "a group's name",
		`\p{Emoji}`:                            "the property Emoji is not supported",
		`(a(?<=(?1)b))c(?<=(?2))(x(?2))`:       "a look-behind must match texts of a fixed length",
		"(*UTF)\xff":                           "isn't valid UTF-8",
		"(*UTF)" + strings.Repeat(`\pL`, 4000): "ranges together",
		`(?<=a+)b`:                             "a look-behind must match texts of a fixed length",
		`\N{U+202E}`:                           "needs (*UTF)",
		strings.Repeat("()", 70_000):           "more than 65535 groups",
		"(?J)" + strings.Repeat("(?<n>)", 300): "more than 255 groups are named n",
		strings.Repeat(".", maxParts+1):        "classes, groups and repetitions",
		strings.Repeat("a", MaxPattern+1):      "longer than 1 MiB",
		strings.Repeat("(", 300):               "groups are nested more than 250 deep",
	} {
		if _, err := Compile(pattern); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.20q: got %v, want %s", pattern, err, want)
		}
	}
}

// somePattern generates patterns that have the same meaning here and in Go's regexp
// package. It never repeats a group that can be empty, because the two engines differ
// there.
func somePattern() *rapid.Generator[string] {
	atoms := []string{"a", "b", "A", "-", ".", "[ab]", "[^a]", `\w`, `\W`, `\d`, "ab", "(?:a|b)", "(?:ab|a)", "(a|b)", "(ab?)", "(?i:a)", "(?i:ab)"}
	marks := []string{"^", `\z`, `\b`, `\B`, "|", "(a*)", "(|b)", "(?:b|)"}
	counts := []string{"", "", "", "*", "+", "?", "*?", "+?", "??", "{2}", "{1,2}", "{0,2}?", "{2,}"}
	return rapid.Custom(func(t *rapid.T) string {
		var text strings.Builder
		for range rapid.IntRange(1, 7).Draw(t, "parts") {
			switch rapid.IntRange(0, 7).Draw(t, "kind") {
			case 0:
				text.WriteString(rapid.SampledFrom(marks).Draw(t, "mark"))
			case 1:
				text.WriteString("(?:" + rapid.SampledFrom(atoms).Draw(t, "atom") + rapid.SampledFrom(atoms).Draw(t, "atom") +
					"+)" + rapid.SampledFrom(counts).Draw(t, "count"))
			default:
				text.WriteString(rapid.SampledFrom(atoms).Draw(t, "atom") + rapid.SampledFrom(counts).Draw(t, "count"))
			}
		}
		return text.String()
	})
}

func TestFind_AsStandardLibrary(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		pattern := somePattern().Draw(t, "pattern")
		r, err := Compile(pattern)
		if err != nil {
			t.Fatalf("%q: %v", pattern, err)
		}
		standard := regexp.MustCompile(pattern)
		for range 5 {
			text := rapid.StringOfN(rapid.SampledFrom([]rune("aabbAB1- ")), 0, 15, -1).Draw(t, "text")
			wantEnd, want := none, []string(nil)
			if at := standard.FindStringSubmatchIndex(text); at != nil {
				wantEnd, want = at[1]-1, submatches(text, at)
			}
			for _, steps := range []int{0, freeSteps} { // without and with memoising
				m := r.matcher(text, true)
				m.steps = steps
				end, ok := m.search(r.firstWindow(text, false))
				groups := []string(nil)
				if ok {
					groups = m.appendGroups(nil)
				} else {
					end = none + 1
				}
				if end-1 != wantEnd || !slices.Equal(groups, want) {
					t.Fatalf("%q on %q: got %d %q, want %d %q", pattern, text, end-1, groups, wantEnd, want)
				}
			}
			for _, literals := range r.Needs() {
				if wantEnd != none && !containsOne(text, literals) {
					t.Fatalf("%q matches %q, which has none of %q", pattern, text, literals)
				}
			}
		}
	})
}

// submatches returns the groups up to the last one that took part in the match.
func submatches(text string, at []int) (groups []string) {
	for len(at) > 2 && at[len(at)-1] < 0 {
		at = at[:len(at)-2]
	}
	for i := 2; i < len(at); i += 2 {
		if at[i] < 0 {
			groups = append(groups, "")
			continue
		}
		groups = append(groups, text[at[i]:at[i+1]])
	}
	return groups
}

func containsOne(text string, literals []string) bool {
	return slices.ContainsFunc(literals, func(l string) bool { return strings.Contains(fold.ToLower(text), l) })
}

func FuzzFind(f *testing.F) {
	f.Add(`(?i)(a+)+(?=b)|\1{2,}?[^\d]`, "aAab")
	f.Add("(*UTF)(?x:.*$ # \n)", "ä\n")
	f.Add("(?R)^b", "a\n\x18b")
	for _, tc := range findCases {
		f.Add(tc.pattern, tc.text)
	}
	f.Fuzz(func(t *testing.T, pattern, text string) {
		if len(pattern) > 200 || len(text) > 200 {
			return
		}
		r, err := Compile(pattern)
		if err != nil {
			return
		}
		end, _, ok := r.Find(text, nil, nil)
		// Find may skip the DFA, and then give up on a text that the DFA decides.
		if quickEnd, quick := r.End(text, nil); end != GaveUp && (quick != ok || quickEnd != end) {
			t.Errorf("End(%q, %q) = %d, %t; Find says %d, %t", pattern, text, quickEnd, quick, end, ok)
		}
		if end != GaveUp && r.Match(text) != ok {
			t.Errorf("Match(%q, %q) disagrees with Find", pattern, text)
		}
		m := r.matcher(text, true)
		if alone, found := m.search(everywhere); !m.exhausted && end != GaveUp && !r.utf && (found != ok || ok && alone-1 != end) {
			t.Errorf("%q in %q: %d, %t without the DFA, and %d, %t with it", pattern, text, alone-1, found, end, ok)
		}
		for _, literals := range r.Needs() {
			if ok && !slices.ContainsFunc(literals, func(l string) bool { n := fold.NewNeedle(l); return n.In(text) }) {
				t.Errorf("%q matches %q, which has none of %q", pattern, text, literals)
			}
		}
	})
}
