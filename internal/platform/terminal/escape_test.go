package terminal

import (
	"encoding/json"
	"testing"
)

func TestEscape(t *testing.T) {
	got := Escape("é\t\x1b[2J\u009b\u202e\x7f\x9b\ra\r\n")
	if want := "é\t" + `\u001b[2J\u009b\u202e\u007f\ufffd\u000da` + "\r\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// FuzzEscape checks that escaped JSON is printable, and has the same value.
func FuzzEscape(f *testing.F) {
	f.Add("\\\u009b\u2066\"")
	f.Fuzz(func(t *testing.T, text string) {
		encoded, _ := json.Marshal(text)
		escaped := Escape(string(encoded))
		var got string
		if json.Unmarshal([]byte(escaped), &got) != nil || got != string([]rune(text)) || Printable(escaped) != escaped {
			t.Errorf("%q becomes %q", encoded, escaped)
		}
	})
}
