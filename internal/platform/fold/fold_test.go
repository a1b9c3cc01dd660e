package fold

import (
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestLower8_FoldsCapitalsOnly(t *testing.T) {
	for c := range 256 {
		text := strings.Repeat("z", 3) + string([]byte{byte(c)}) + "\xffAz["
		want := load8(string([]byte{'z', 'z', 'z', Lower[c], 0xff, 'a', 'z', '['}))
		if got := lower8(load8(text)); got != want {
			t.Errorf("%q: got %x, want %x", text, got, want)
		}
	}
}

// someText generates strings from a small alphabet with both letter cases and non-ASCII
// bytes, so that literals and patterns often match.
func someText(maxLength int) *rapid.Generator[string] {
	return rapid.Custom(func(t *rapid.T) string {
		return string(rapid.SliceOfN(rapid.SampledFrom([]byte("aAbB1 -(\xe4\xc4[{@`")), 0, maxLength).Draw(t, "bytes"))
	})
}

func TestEqual_AsByteByByte(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a := someText(20).Draw(t, "a")
		b := []byte(a)
		for range rapid.IntRange(0, 1).Draw(t, "changes") {
			if len(b) > 0 {
				b[rapid.IntRange(0, len(b)-1).Draw(t, "at")] ^= 0x20
			}
		}
		literal := ToLower(string(b))
		want := ToLower(a) == literal
		if got := EqualFold(a, string(b)); got != want {
			t.Fatalf("EqualFold(%q, %q) = %t", a, b, got)
		}
		if got := Equal(a, literal); got != want {
			t.Fatalf("Equal(%q, %q) = %t", a, literal, got)
		}
	})
}

func TestNeedle_AsStandardLibrary(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := someText(30).Draw(t, "text")
		literal := ToLower(someText(4).Draw(t, "literal"))
		needle := NewNeedle(literal)
		if got, want := needle.Index(text), strings.Index(ToLower(text), literal); got != want {
			t.Fatalf("%q in %q: got %d, want %d", literal, text, got, want)
		}
		if got, want := HasPrefix(text, literal), strings.HasPrefix(ToLower(text), literal); got != want {
			t.Fatalf("HasPrefix(%q, %q) = %t", text, literal, got)
		}
		if got, want := HasSuffix(text, literal), strings.HasSuffix(ToLower(text), literal); got != want {
			t.Fatalf("HasSuffix(%q, %q) = %t", text, literal, got)
		}
	})
}
