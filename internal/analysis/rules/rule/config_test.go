package rule

import "testing"

func TestShownAddress(t *testing.T) {
	for text, want := range map[string]string{
		"!10.0.0.0/8":        "10.0.0.0/8",
		"any":                "any",
		"::ffff:10.0.0.0/8":  "10.0.0.0/8",
		"2001:db8::1/032":    "2001:0DB8:0000:0000:0000:0000:0000:0001/32",
		"::1":                "0000:0000:0000:0000:0000:0000:0000:0001",
		"10.0.0.0/255.0.0.0": "10.0.0.0/255.0.0.0",
	} {
		if got := shownAddress(text); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}
