package match

import (
	"bytes"
	"encoding/json"
	"testing"

	"testudo/internal/testkit/recording"
)

func TestCanHave(t *testing.T) {
	tests := []struct {
		pattern  string
		yes, not string
	}{
		{`^\d+ x`, "09", "a "},
		{`^(\w)a`, "a-@", " ."},
		{`^ab|^\s`, "aA ", "b"},
		{`^\d*a`, "1ax", ""},
		{`^\d|a`, "1ax", ""},
		{`^`, "a", ""},
	}
	for _, test := range tests {
		p, err := Compile(OSRegex, test.pattern)
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range []byte(test.yes) {
			if !p.CanHave(0, c) {
				t.Errorf("%s: no text starts with %q", test.pattern, c)
			}
		}
		for _, c := range []byte(test.not) {
			if p.CanHave(0, c) {
				t.Errorf("%s: a text can start with %q", test.pattern, c)
			}
		}
	}
}

func TestCanHave_Recorded(t *testing.T) {
	for _, name := range []string{"osregex.jsonl", "osregex-probes.jsonl"} {
		for line := range bytes.Lines(recording.Read(t, "golden/analysis/regex/"+name)) {
			var r answer
			if err := json.Unmarshal(line, &r); err != nil {
				t.Fatal(err)
			}
			if p, err := Compile(OSRegex, r.Pattern); err == nil && r.Match {
				checkCanHave(t, p, r.Text)
			}
		}
	}
}

// checkCanHave checks that CanHave accepts every character of a matching text.
func checkCanHave(t interface{ Errorf(string, ...any) }, p *Pattern, text string) {
	for at := range len(text) {
		if !p.CanHave(at, text[at]) {
			t.Errorf("%q fits %q, but CanHave refuses character %d", p, text, at)
		}
	}
}
