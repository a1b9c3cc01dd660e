package list

import (
	"fmt"
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	tests := []struct{ name, text, key, want string }{
		{"plain", "a:1\nb:2\n", "b", "2"},
		{"no value", "a:\n", "a", ""},
		{"only the first colon separates", "x:y:z", "x", "y:z"},
		{"blanks stay", " a : 1 ", " a ", " 1 "},
		{"carriage return", "a:1\r\n", "a", "1"},
		{"first of equal keys", "a:1\na:2\n", "a", "1"},
		{"quoted key", `"a:b":1`, "a:b", "1"},
		{"text around a quoted key", `x"a:b"y:1`, "a:b", "1"},
		{"quoted value", `a:x"1:2"y`, "a", "1:2"},
		{"quotes behind the colon are the value's", `a:"b"`, "a", "b"},
		{"empty key", ":1", "", "1"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got, ok := Parse(test.text).Get(test.key); !ok || got != test.want {
				t.Errorf("%q: %q is %q, %t; want %q", test.text, test.key, got, ok, test.want)
			}
		})
	}
}

func TestParse_LinesLeftOut(t *testing.T) {
	for _, text := range []string{"", "\n\n", "a", `"a:1`, `"a" 1`, `a:"1`} {
		if n := len(Parse(text).Keys()); n != 0 {
			t.Errorf("%q has %d entries", text, n)
		}
	}
}

func TestGetAddress(t *testing.T) {
	l := Parse("10.1.2.3:whole\n10.1.:net\n192.168.:other\n10.0.0.0/8:text")
	tests := []struct{ key, want string }{
		{"10.1.2.3", "whole"},
		{"10.1.2.4", "net"},
		{"10.1.", "net"},
		{"192.168.7.7", "other"},
		{"10.2.0.1", "text"},
		{"11.2.0.1", ""},
		{"10", ""},
		{"", ""},
		{".", ""},
	}
	for _, test := range tests {
		got, ok := l.GetAddress(test.key)
		if got != test.want || ok != (test.want != "") {
			t.Errorf("%q is %q, %t; want %q", test.key, got, ok, test.want)
		}
	}
}

func TestParse_Many(t *testing.T) {
	var text strings.Builder
	for i := range 10_000 {
		fmt.Fprintf(&text, "%d:v%[1]d\n\n%[1]d:again\n", i)
	}
	l := Parse(text.String())
	for i := range 20_000 {
		if value, ok := l.Get(fmt.Sprint(i)); ok != (i < 10_000) || ok && value != fmt.Sprint("v", i) {
			t.Fatalf("key %d has %q, %v", i, value, ok)
		}
	}
	if l.Size() > 3*text.Len() {
		t.Errorf("%d bytes of text take %d", text.Len(), l.Size())
	}
}

// BenchmarkGet compares a list with a map. Half of the keys are missing.
func BenchmarkGet(b *testing.B) {
	keys := make([]string, 200_000)
	plain := map[string]string{}
	for i := range keys {
		keys[i] = fmt.Sprint("host-", i)
	}
	l := Parse(strings.Join(keys[:len(keys)/2], ":\n"))
	for _, key := range l.Keys() {
		plain[key] = ""
	}
	b.Run("list", func(b *testing.B) {
		for i := 0; b.Loop(); i++ {
			l.Get(keys[i%len(keys)])
		}
	})
	b.Run("map", func(b *testing.B) {
		for i := 0; b.Loop(); i++ {
			_ = plain[keys[i%len(keys)]]
		}
	})
}
