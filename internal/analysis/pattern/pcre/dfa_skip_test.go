package pcre

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"testudo/internal/testkit/long"
)

func TestMeasureRun(t *testing.T) {
	for pattern, want := range map[string]int{
		`(?i)\b[0-9a-f]{32}\b`: 32, `[A-Za-z0-9+/]{200,}`: maxRun, `(?:\d{1,3}[,;]\s?){30,}`: 60, `\d{20}|[a-z]{9}`: 9,
		`\d{5}`: 0, `\d{20}|$`: 0, `^\d{20}`: 0, `(*UTF)\p{Greek}{10}`: 10,
	} {
		if got := mustCompile(t, pattern).dfa().run; got != want {
			t.Errorf("%s: %d, want %d", pattern, got, want)
		}
	}
}

func TestEnd_SkippingFindsWhatBacktrackingFinds(t *testing.T) {
	long.SkipUnderRace(t)
	random := rand.New(rand.NewPCG(1, 2))
	pick := func(words string) string { all := strings.Fields(words); return all[random.IntN(len(all))] }
	skipping, matches := 0, 0
	for range 3000 {
		pattern := pick("(?:) (?i) (*UTF) (?m)")
		for range 1 + random.IntN(3) {
			pattern += fmt.Sprintf("%s%s{%d%s}%s", pick(`(?:) (?:) \b \B (?<=-) (?<!a) (?=\d{9}) (?!1) (a|1)\g{-1} |`),
				pick(`\d [a1] [aé] [^-\n] (?:a1?) (?:\d|\n)`), 2+random.IntN(9), pick(", ,12"), pick("(?:) (?:) + ? $"))
		}
		r := mustCompile(t, pattern)
		if r.dfa().run == 0 {
			continue
		}
		skipping++
		for range 20 {
			var text string
			for range random.IntN(16) {
				text += strings.Repeat(strings.ReplaceAll(pick("1 1 a a A é a1 - N"), "N", "\n"), 1+random.IntN(12))
			}
			want, wantOK := r.matcher(text, false).search(everywhere)
			if end, ok := r.End(text, nil); ok != wantOK || ok && end != want-1 {
				t.Fatalf("%s in %q: got %d, %t, want %d, %t", pattern, text, end, ok, want-1, wantOK)
			} else if ok {
				matches++
			}
		}
	}
	if skipping < 1000 || matches < 1000 {
		t.Errorf("only %d patterns skip, with %d matches", skipping, matches)
	}
}
