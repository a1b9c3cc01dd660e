package terminal

import "testing"

func TestListFirst(t *testing.T) {
	for most, want := range map[int]string{1: "a and 2 more", 2: "a, b and 1 more", 3: "a, b, c", 4: "a, b, c"} {
		if got := ListFirst([]string{"a", "b", "c"}, most); got != want {
			t.Errorf("at most %d: got %q, want %q", most, got, want)
		}
	}
}

func TestOneLine(t *testing.T) {
	if got, want := OneLine("a:\nb\nc: d\x1b[2J\u009b\n"), "a: b; c: d?[2J?"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
