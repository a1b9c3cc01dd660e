package arch

import "testing"

func TestCheckGaps(t *testing.T) {
	for statement, isRefused := range map[string]bool{
		"answers, _ := fanout.Ask(ctx, c, q)":    true,
		"fanout.Ask(ctx, c, q)":                  true,
		"answers, gaps := fanout.Ask(ctx, c, q)": false,
		"_, gaps := fanout.Ask(ctx, c, q)":       false,
	} {
		got := build(t, map[string]string{"internal/a/a.go": "package a\nfunc f() { " + statement + " }\n"}).checkGaps()
		if (len(got) > 0) != isRefused {
			t.Errorf("%s: got %q, want it refused: %t", statement, got, isRefused)
		}
	}
}
