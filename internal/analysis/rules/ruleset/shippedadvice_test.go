package ruleset_test

import (
	"path"
	"regexp"
	"slices"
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

// everydayRules are below advisedLevel, but a default Linux agent raises them in its first days.
var everydayRules = []int{
	202, 203, 510, 531, 533, 592, 5104, 98051, 98052, 23504, // the host's state
	550, 553, 97911, 97912, 97913, 97914, 97915, 97916, 97917, // files
	19004, 19005, 19007, 19011, 19014, // policies
	2833, 2961, 5901, 5902, 5904, 98011, 98045, // accounts
	2902, 2903, 2932, 2933, 2934, 98070, // packages
}

func TestShipped_HighAndEverydayRulesHaveAdvice(t *testing.T) {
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

// wantAdvice checks that a rule which raises high or everyday alerts has three short sentences of its own.
func wantAdvice(t *testing.T, file string, r *event.Rule) {
	t.Helper()
	needsAdvice := r.Level >= advisedLevel || slices.Contains(everydayRules, r.ID)
	if !needsAdvice || r.NoLog {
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
