package rulecheck

import (
	"math/big"
	"math/rand/v2"
	"strings"
	"testing"

	"testudo/internal/analysis/pattern/match"
)

// TestShape_AgreesWithMatchers checks that implies and excludes are never wrong. It
// takes pairs of random patterns and compares their answers with the results of running
// both patterns on all short texts.
func TestShape_AgreesWithMatchers(t *testing.T) {
	texts := []string{""}
	for i := 0; len(texts[i]) < 5; i++ {
		for _, c := range "aAb1" {
			texts = append(texts, texts[i]+string(c))
		}
	}
	tokens := strings.Fields(`a a a b b A 1 ^ ^ $ $ | \d \w+ \d* \.+ (a) (a|b1) (?i) . ? + !`)
	random := rand.New(rand.NewPCG(1, 2))
	matches := make(map[*shape]*big.Int) // bit i is set if the pattern matches texts[i]
	for len(matches) < 600 {
		key := patternKey{language: match.Language(random.IntN(3))}
		for range 1 + random.IntN(5) {
			key.text += tokens[random.IntN(len(tokens))]
		}
		s := newShape(key)
		if s == nil {
			continue
		}
		matches[s] = new(big.Int)
		for i, text := range texts {
			if s.pattern.Match(text) {
				matches[s].SetBit(matches[s], i, 1)
			}
		}
	}
	var wrong big.Int
	for a, ofA := range matches {
		for b, ofB := range matches {
			if (a.implies(b) || a.beginsWithMatchOf(b)) && wrong.AndNot(ofA, ofB).Sign() != 0 || a.excludes(b) && wrong.And(ofA, ofB).Sign() != 0 {
				t.Fatalf("%s %q and %s %q: wrong for %q", a.pattern.Language(), a.pattern, b.pattern.Language(), b.pattern, texts[wrong.TrailingZeroBits()])
			}
		}
	}
}
