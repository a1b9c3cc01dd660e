package arch

import "testing"

func TestCheckHeaders(t *testing.T) {
	for statement, isRefused := range map[string]bool{
		"if err := f(); err != nil {}":               false,
		"if v, ok := m[k]; ok {}":                    false,
		"if s.n = f(); s.n > 0 {}":                   false,
		"if got, want := f(), 3; got != want {}":     false,
		"switch n := f(); { case n > 0: }":           false,
		"switch v := f(); v.(type) {}":               false,
		"if delete(m, k); len(m) == 0 {}":            true,
		"if n++; n > 3 {}":                           true,
		"if s.n = f(); s.m > 0 {}":                   true,
		"if a, b = f(), g(); a {}":                   true,
		"if a {} else if v := f(); b { g(v) }":       true,
		"switch n := f(); kind { case first: g(n) }": true,
		"switch f(); v.(type) {}":                    true,
	} {
		got := build(t, map[string]string{"a.go": "package a\nfunc f() { " + statement + " }\n"}).checkHeaders()
		if (len(got) > 0) != isRefused {
			t.Errorf("%s: got %q, want it refused: %t", statement, got, isRefused)
		}
	}
}
