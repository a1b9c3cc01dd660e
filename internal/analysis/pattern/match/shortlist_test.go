package match

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// A list of alternatives must give the result of the first one that matches by itself.
func TestFind_ManyAlternatives(t *testing.T) {
	parts := rapid.SampledFrom([]string{"a", "b", "ab", "Bab", "1", "-", `\d`, `\w+`, `(\S+) `, `\.*`})
	alternative := rapid.Custom(func(t *rapid.T) string {
		return rapid.SampledFrom([]string{"", "", "^"}).Draw(t, "start") + strings.Join(rapid.SliceOfN(parts, 1, 4).Draw(t, "parts"), "") +
			rapid.SampledFrom([]string{"", "", "$"}).Draw(t, "end")
	})
	rapid.Check(t, func(t *rapid.T) {
		language := rapid.SampledFrom([]Language{OSMatch, OSRegex}).Draw(t, "language")
		alternatives, text := rapid.SliceOfN(alternative, 3, 20).Draw(t, "alternatives"), someText(20).Draw(t, "text")
		whole, _ := Compile(language, strings.Join(alternatives, "|"))
		var wantEnd int
		var want []string
		var wantFind, wantMatch bool
		for _, a := range slices.Backward(alternatives) {
			if language == OSRegex && strings.Contains(strings.Join(alternatives, ""), "(") {
				a += `|^(never)` // as in Wazuh, a group anywhere in a pattern changes how each alternative ends
			}
			one, _ := Compile(language, a)
			if end, groups, ok := one.Find(text, nil, nil); ok {
				wantEnd, want, wantFind = end, groups, true
			}
			wantMatch = wantMatch || one.Match(text)
		}
		if end, groups, ok := whole.Find(text, nil, nil); ok != wantFind || ok && end != wantEnd || !slices.Equal(groups, want) {
			t.Fatalf("Find gives %d %q %t, want %d %q %t", end, groups, ok, wantEnd, want, wantFind)
		}
		if whole.Match(text) != wantMatch {
			t.Fatalf("Match doesn't give %t", wantMatch)
		}
	})
}

func randomWords(count, length int, letters string) []string {
	r, words := rand.New(rand.NewPCG(1, 2)), make([]string, count)
	for i := range words {
		word := make([]byte, length)
		for j := range word {
			word[j] = letters[r.IntN(len(letters))]
		}
		words[i] = string(word)
	}
	return words
}

const (
	letters   = "abcdefghijklmnopqrstuvwxyz"
	hexDigits = "0123456789abcdef"
)

// listPatterns are formats for patterns around a list of words.
var listPatterns = []struct {
	language Language
	format   string
}{{OSMatch, "%s"}, {OSRegex, "%s"}, {PCRE2, "(?i)(?:%s)"}, {PCRE2, `=(%s)\b(?!\.)`}}

func TestCompile_LongList(t *testing.T) {
	hashes := randomWords(5000, 64, hexDigits)
	for _, l := range listPatterns {
		p, err := Compile(l.language, fmt.Sprintf(l.format, strings.Join(hashes, "|")))
		if err != nil {
			t.Fatal(err)
		}
		for _, hash := range []string{hashes[0], hashes[2500], hashes[4999]} {
			if matched, gaveUp := p.Try("SHA256="+hash, nil); !matched || gaveUp || p.Match("SHA256="+hash[:63]+"x") {
				t.Errorf("%v %s: wrong result for %s", l.language, l.format, hash)
			}
		}
	}
}

// An alternative may have more items than fit in 16 bits.
func TestFind_LongAlternative(t *testing.T) {
	long := strings.Repeat("ab", 40_000)
	p, err := Compile(OSRegex, long+`(\d+)-`)
	if err != nil {
		t.Fatal(err)
	}
	if _, groups, _ := p.Find(long+"12-", nil, nil); !slices.Equal(groups, []string{"12"}) {
		t.Errorf("got %q", groups)
	}
}

func BenchmarkWordList(b *testing.B) {
	const line = "C:/Program Files/Backup Agent/agent.exe --job nightly --verify --sum=9f86d081884c7d659a2feaa0c55ad015 --target="
	for _, l := range listPatterns {
		for _, words := range [][]string{randomWords(10, 10, letters), randomWords(1000, 10, letters), randomWords(5000, 64, hexDigits)} {
			p, err := Compile(l.language, fmt.Sprintf(l.format, strings.Join(words, "|")))
			if err != nil {
				b.Fatal(err)
			}
			for i, text := range []string{line, line + words[len(words)-1]} {
				b.Run(fmt.Sprintf("%v/%s/%d/matches=%t", l.language, l.format, len(words), i > 0), func(b *testing.B) {
					measure(b, func(int) { p.End(text, nil) })
				})
			}
		}
	}
}
