package list

import (
	"fmt"
	"strings"
	"testing"
)

func TestRead(t *testing.T) {
	utf16 := func(ascii string) string { return strings.Join(strings.Split(ascii, ""), "\x00") + "\x00" }
	const clean = "map[a:1 b:]"
	tests := []struct{ name, text, want, says string }{
		{"CRLF, blank lines, a comment", "\r\n# \xfc\r\na:1\r\n \r\nb:", clean, ""},
		{"byte-order mark", "\ufeffa:1\nb:\n", clean, "f:1: The list has a byte-order mark"},
		{"UTF-16", utf16("a:1\r\nb:\r\n"), clean, "f:1: The list is in UTF-16LE"},
		{"CR", "a:1\rb:\r", clean, "end in CR"},
		{"UTF-16 appended", "a:1\nb:\n" + utf16("c:3\r\n"), clean, "f:3: Entries may be missing"},
		{"ASCII appended", utf16("a:1\r\n") + "b:2\n", "refused", "f:2: Can't read the list"},
		{"Latin-1", "\n\xfc:1\n", "map[\xfc:1]", "f:2: The line has bytes of a legacy code page"},
		{"no colon", "a:1\nc\nb:\nd;4\n", clean, "KEY:VALUE. The list has 2 such lines."},
		{"zero-width space", "a\u200b:1\n", "map[a\u200b:1]", "f:1: The key has"},
		{"blanks", "a :1\n", "map[a :1]", "f:1: Blanks around"},
		{"blanks in quotes", "\"a \":1\n", "map[a :1]", ""},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			l, problems := Read("f", []byte(test.text))
			got := "refused"
			if problems.Err() == nil {
				values := map[string]string{}
				for _, key := range l.Keys() {
					values[key], _ = l.Get(key)
				}
				got = fmt.Sprint(values)
			}
			if got != test.want || !strings.Contains(fmt.Sprint(problems), test.says) || test.says == "" && problems != nil {
				t.Errorf("got  %s, %v\nwant %s, %s", got, problems, test.want, test.says)
			}
		})
	}
}

func FuzzRead(f *testing.F) {
	f.Add("\ufeff\"a:b\":1\r\nc\r")
	f.Fuzz(func(t *testing.T, text string) {
		if l, problems := Read("f", []byte(text)); (l == nil) != (problems.Err() != nil) {
			t.Errorf("got %v with %v", l, problems)
		}
	})
}
