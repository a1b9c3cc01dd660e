package agent

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestKeyLines_LineEnds(t *testing.T) {
	want := []string{"\ufeff001 a any k\r\n", "# note\r", "\r\n", "002\tb any k \n", "bad\r", "003 !c any k"}
	var raw, ids []string
	for line := range KeyLines(strings.Join(want, "")) {
		raw = append(raw, line.Raw)
		if line.HasKey {
			ids = append(ids, line.Key.Text)
		}
		if line.Number != len(raw) || (line.Err != nil) != (line.Clean == "bad") {
			t.Errorf("line %d has number %d and error %v", len(raw), line.Number, line.Err)
		}
		if text := fmt.Sprintf("%v %+v %#v", line, line, line); strings.Contains(text, "any") {
			t.Errorf("a printed line shows its text: %s", text)
		}
	}
	if !slices.Equal(raw, want) || !slices.Equal(ids, []string{"001", "002", "003"}) {
		t.Errorf("got lines %q, ids %q", raw, ids)
	}
}

func TestKeys_LongestLine(t *testing.T) {
	for length, want := range map[int]error{MaxKeyLine: nil, MaxKeyLine + 1: ErrKeyLineLong, 3 * MaxKeyLine: ErrKeyLineLong} {
		text := "001 a any k\n002 b any " + strings.Repeat("k", length-len("002 b any ")) + "\n"
		_, bad, err := allKeys(text, KeyLimits{})
		lines := slices.Collect(KeyLines(text))
		if err != nil || (len(bad) > 0) != (want != nil) || !errors.Is(lines[1].Err, want) {
			t.Errorf("%d bytes: ReadKeys: %v, %v; KeyLines: %v", length, bad, err, lines[1].Err)
		}
	}
}

// FuzzKeyLines checks that KeyLines loses no byte and finds the same keys as ReadKeys.
func FuzzKeyLines(f *testing.F) {
	f.Add("007 web-01 any aa\r\n003 !old any cc\r\r\n# x\n 1\n\ufeff8\ta any k\x1a")
	f.Fuzz(func(t *testing.T, text string) {
		var raw strings.Builder
		var got []Key
		for line := range KeyLines(text) {
			raw.WriteString(line.Raw)
			if line.HasKey {
				got = append(got, line.Key)
			}
		}
		if raw.String() != text {
			t.Fatalf("the lines make up %q", raw.String())
		}
		want, _, err := allKeys(text, KeyLimits{})
		if err == nil && !slices.EqualFunc(got, want, func(a, b Key) bool { return a.Line() == b.Line() && a.Removed == b.Removed }) {
			t.Fatalf("got %v, want %v", got, want)
		}
	})
}
