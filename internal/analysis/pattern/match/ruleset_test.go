package match

import (
	"regexp"
	"strings"
	"testing"

	"testudo/internal/testkit/long"
	"testudo/internal/testkit/recording"
)

// stockPattern is a pattern from Wazuh's stock ruleset.
type stockPattern struct {
	element  string
	language Language
	text     string
}

var (
	comment = regexp.MustCompile(`(?s)<!--.*?(-->|!>)`)
	element = regexp.MustCompile(`(?s)<(\w+)((?:\s+\w+\s*=\s*"[^"]*")*)\s*>((?:[^<\\]|\\.)*)</(\w+)>`)
	typed   = regexp.MustCompile(`type\s*=\s*"(\w+)"`)
)

// shippedPatterns returns the patterns in Wazuh's stock decoders and rules. It doesn't
// parse the XML properly; it extracts whatever looks like a pattern.
func shippedPatterns(t testing.TB) (found []stockPattern) {
	t.Helper()
	for _, file := range recording.Glob(t, "data/ruleset/*/*.xml") {
		text := comment.ReplaceAllString(string(recording.Read(t, file)), "")
		for _, m := range element.FindAllStringSubmatch(text, -1) {
			u := stockPattern{element: m[1], text: m[3]}
			switch m[1] {
			case "prematch", "regex", "field":
				u.language = OSRegex
			case "program_name", "match", "id", "url", "status", "user", "location", "hostname", "extra_data", "system_name":
			default:
				continue
			}
			if name := typed.FindStringSubmatch(m[2]); name != nil && m[1] == m[4] {
				language, ok := ParseLanguage(name[1])
				if !ok {
					t.Errorf("%s: unknown type %s", file, name[1])
				}
				u.language = language
			}
			if !strings.Contains(u.text, "$BAD_WORDS") {
				found = append(found, u)
			}
		}
	}
	return found
}

func TestCompile_ShippedRuleset(t *testing.T) {
	long.SkipUnderRace(t)
	for _, u := range shippedPatterns(t) {
		if _, err := Compile(u.language, u.text); err != nil {
			t.Errorf("%s %s %q: %v", u.language, u.element, u.text, err)
		}
	}
}
