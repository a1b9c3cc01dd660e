package alertindex

import (
	"fmt"
	"testing"

	"testudo/internal/analysis/alerts/alertquery"
)

func buildValues(values ...string) *Reader {
	var r Reader
	for _, value := range values {
		r.text = fmt.Appendf(r.text, `{"timestamp":"2026-05-14T10:00:00Z","full_log":%q}`+"\n", value)
	}
	r.buildWhole(&Extent{})
	return &r
}

func TestBuild_EarlierLogCannotHideAValue(t *testing.T) {
	r := buildValues("IpWE0w7DfAGxvy0n", "run mimikatz.exe") // both have the same xxHash
	if !r.block.MayHave(alertquery.AppendWords(nil, []byte("mimikatz"))) {
		t.Error("the filter lacks a word of the second value")
	}
}

func TestBuild_ChosenWordsCannotMakeItQuadratic(t *testing.T) {
	const count = 5000
	var words []string
	for n := 0; len(words) < count; n++ {
		word := fmt.Sprint("w", n)
		if alertquery.AppendWords(nil, []byte(word))[0]*0x9e3779b97f4a7c15>>58 == 0 { // neighbours under the usual multiplier
			words = append(words, word)
		}
	}
	run := 0
	for _, slot := range buildValues(words...).builder.words.slots {
		run++
		if slot == 0 {
			run = 0
		} else if run > count/10 {
			t.Fatalf("adding a word takes more than %d probes", count/10)
		}
	}
}
