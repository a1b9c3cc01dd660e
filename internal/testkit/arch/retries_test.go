package arch

import "testing"

func TestCheckRetries(t *testing.T) {
	for statement, isRefused := range map[string]bool{
		`h.Get("Retry-After")`:                      true,
		`h.Set("Retry-After", "1")`:                 false,
		"pause *= 2":                                true,
		"for ; ; wait = min(2*wait, longest) {}":    true,
		"j.backoff = max(j.backoff<<1, time.Hour)":  true,
		"pause = min(pause, files*time.Nanosecond)": false,
		"size *= 2": false,
	} {
		got := build(t, map[string]string{"internal/a/a.go": "package a\nfunc f() { " + statement + " }\n"}).checkRetries()
		if (len(got) > 0) != isRefused {
			t.Errorf("%s: got %q, want it refused: %t", statement, got, isRefused)
		}
	}
}
