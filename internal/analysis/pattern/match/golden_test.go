package match

import (
	"slices"
	"testing"

	"testudo/internal/testkit/recording"
)

// answer is one recorded result of Wazuh's matching functions.
type answer struct {
	Pattern  string
	Text     string
	Captures bool
	Compiles *bool
	Match    bool
	End      *int
	Groups   []string
}

func TestRecordedAnswers(t *testing.T) {
	for name, language := range map[string]Language{
		"osmatch.jsonl":        OSMatch,
		"osregex.jsonl":        OSRegex,
		"osregex-probes.jsonl": OSRegex,
		"pcre2.jsonl":          PCRE2,
	} {
		t.Run(name, func(t *testing.T) {
			for i, want := range recording.Lines[answer](t, "golden/analysis/regex/"+name) {
				checkAnswer(t, i+1, language, want)
			}
		})
	}
}

func checkAnswer(t *testing.T, line int, language Language, want answer) {
	t.Helper()
	p, err := Compile(language, want.Pattern)
	if compiles := want.Compiles == nil || *want.Compiles; (err == nil) != compiles {
		t.Errorf("line %d: %q: compiles %t, got error %v", line, want.Pattern, compiles, err)
		return
	}
	if err != nil {
		return
	}
	if want.Groups != nil || want.Captures {
		end, groups, ok := p.Find(want.Text, nil, nil)
		if ok != want.Match || ok && (end != *want.End || !slices.Equal(groups, want.Groups)) {
			t.Errorf("line %d: Find(%q, %q) = %d, %q, %t", line, want.Pattern, want.Text, end, groups, ok)
		}
	}
	if want.Captures {
		return // Match and End don't capture groups, so their result may differ
	}
	if got := p.Match(want.Text); got != want.Match {
		t.Errorf("line %d: Match(%q, %q) = %t", line, want.Pattern, want.Text, got)
	}
	if end, ok := p.End(want.Text, nil); ok != want.Match || ok && want.End != nil && end != *want.End {
		t.Errorf("line %d: End(%q, %q) = %d, %t", line, want.Pattern, want.Text, end, ok)
	}
}
