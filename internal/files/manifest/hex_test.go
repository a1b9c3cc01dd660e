package manifest

import (
	"encoding/hex"
	"testing"

	"pgregory.net/rapid"
)

func TestDigest_HexMatchesStandardLibrary(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var d Digest
		copy(d[:], rapid.SliceOfN(rapid.Byte(), DigestSize, DigestSize).Draw(t, "digest"))
		text := d.String()
		if text != hex.EncodeToString(d[:]) {
			t.Fatalf("%x: %s", d[:], text)
		}
		if back, err := ParseDigest(text); err != nil || back != d {
			t.Fatalf("%s: %v", text, err)
		}
		// Replacing any character with one that isn't lower-case hexadecimal must cause
		// an error.
		place, char := rapid.IntRange(0, len(text)-1).Draw(t, "place"), rapid.Byte().Draw(t, "char")
		changed := []byte(text)
		changed[place] = char
		valid := '0' <= char && char <= '9' || 'a' <= char && char <= 'f'
		if _, err := ParseDigest(string(changed)); (err == nil) != valid {
			t.Fatalf("%q: %v", changed, err)
		}
	})
}
