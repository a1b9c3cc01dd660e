package terminal

import "testing"

func TestOneLine(t *testing.T) {
	if got, want := OneLine("a:\nb\nc: d\x1b[2J\u009b\n"), "a: b; c: d?[2J?"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
