package match

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"testudo/internal/platform/fold"
)

func TestScanner(t *testing.T) {
	s := NewScanner([]string{"Failed password", "FAIL", "password ", "for", "e", "Z", "", "fail", "ssh2", "word for"})
	var found Set
	for _, tc := range []struct {
		text string
		want []int32
	}{
		{"", []int32{6}},
		{"f", []int32{6}},
		{"for", []int32{3, 6}},
		{"FaIlure", []int32{1, 4, 6, 7}},
		{"Failed password for root", []int32{0, 1, 2, 3, 4, 6, 7, 9}},
		{"ssh", []int32{6}},
		{"xssh2", []int32{6, 8}},
		{"z", []int32{5, 6}},
	} {
		s.Scan(tc.text, &found)
		if got := slices.Sorted(slices.Values(found.Members())); !slices.Equal(got, tc.want) {
			t.Errorf("%q: found %d, want %d", tc.text, got, tc.want)
		}
	}
}

func TestScanner_SingleBytes(t *testing.T) {
	s := NewScanner([]string{"%", "Z", "@", "word"})
	var found Set
	for _, filler := range []int{0, 1000} {
		s.Scan(strings.Repeat("`", filler)+"z%", &found)
		if got := slices.Sorted(slices.Values(found.Members())); !slices.Equal(got, []int32{0, 1}) {
			t.Errorf("after %d bytes: found %d", filler, got)
		}
	}
}

func TestScanner_AgreesWithContains(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		literals := rapid.SliceOfN(someText(7), 0, 300).Draw(t, "literals")
		s := NewScanner(literals)
		var found Set
		for _, text := range rapid.SliceOfN(someText(300), 1, 5).Draw(t, "texts") {
			if len(literals) > 0 {
				text += literals[0] + someText(20).Draw(t, "rest")
			}
			s.Scan(text, &found)
			for i, l := range literals {
				if want := strings.Contains(fold.ToLower(text), fold.ToLower(l)); found.Has(i) != want {
					t.Fatalf("literal %d, %q, in %q: found %t", i, l, text, found.Has(i))
				}
			}
		}
	})
}
