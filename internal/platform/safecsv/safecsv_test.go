package safecsv

import "testing"

func TestText(t *testing.T) {
	for _, text := range []string{"=1+1", "+1", "-x", "@SUM(A1)", "\tx", "\rx", " \u00a0=1", "＝1", "'quoted", "007", "1E5", "3.10", "1-2", "12:30"} {
		if Text(text) != "'"+text {
			t.Errorf("%q stays as it is", text)
		}
	}
	for _, text := range []string{"", "root", "a=1", "203.0.113.7", "T1110", "20 failed sign-ins", `{"a":1}`} {
		if got := Text(text); got != text {
			t.Errorf("%q becomes %q", text, got)
		}
	}
}
