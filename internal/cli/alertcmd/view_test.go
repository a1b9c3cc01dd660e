package alertcmd

import "testing"

func TestInOneLine(t *testing.T) {
	for text, want := range map[string]string{
		"File '/etc/a' deleted\nMode: realtime\n": "File '/etc/a' deleted; Mode: realtime",
		"Subject:\r\n\r\nName:\tann\r\n":          "Subject: Name: ann",
		"a\x1b[2J\rb\u202e":                       "a?[2J; b?",
	} {
		if got := inOneLine(text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
