package ruleset_test

import (
	"path"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/engine"
)

const (
	advisedLevel = 10
	maxSentence  = 160 // characters
)

var (
	sentence    = regexp.MustCompile(`^\S+ \S+ .*\.$`)
	sentenceEnd = regexp.MustCompile(`[.!?] \p{Lu}`)
	placeholder = regexp.MustCompile(`\$\(|\{\{|%\w+%|<\w+>`)
)

func TestShipped_HighRulesHaveAdvice(t *testing.T) {
	_, rules := shipped(t)
	wantAdvice(t, "the engine", engine.GaveUpRule)
	for _, r := range rules.Rules.All {
		if !r.NoAlert {
			wantAdvice(t, r.File, &r.Rule)
		}
	}
	for _, r := range rules.Sigma.Rules {
		wantAdvice(t, r.File, &r.Rule)
	}
}

// wantAdvice checks that a rule which raises high alerts has three short sentences of its own.
func wantAdvice(t *testing.T, file string, r *event.Rule) {
	t.Helper()
	if r.Level < advisedLevel || r.NoLog {
		return
	}
	file = path.Base(file)
	parts := r.OwnAdvice.Parts()
	if len(parts) != len(event.AdviceKeys) {
		t.Errorf("%s: rule %d (%s) has %d of the three parts of advice", file, r.ID, r.Description, len(parts))
	}
	for _, part := range parts {
		var mistakes []string
		if !sentence.MatchString(part.Text) || sentenceEnd.MatchString(part.Text) {
			mistakes = append(mistakes, "isn't one sentence")
		}
		if utf8.RuneCountInString(part.Text) > maxSentence {
			mistakes = append(mistakes, "is too long")
		}
		if placeholder.MatchString(part.Text) {
			mistakes = append(mistakes, "has a placeholder")
		}
		if mistakes != nil {
			t.Errorf("%s: '%s' of rule %d %s: %s", file, part.Key, r.ID, strings.Join(mistakes, " and "), part.Text)
		}
	}
}
