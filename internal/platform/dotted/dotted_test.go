package dotted

import (
	"testing"
)

func TestRead(t *testing.T) {
	for _, c := range []struct {
		text                string
		want                Number
		isVersion, isNumber bool
	}{
		{"4.10", Number{4, 10}, true, true},
		{"10.0.19045.3803", Number{10, 0, 19045, 3803}, true, true},
		{"Wazuh v4.1.0-rc1", Number{4, 1}, true, false},
		{"22.04.3 LTS", Number{22, 4, 3}, true, false},
		{"4.", Number{4}, true, false},
		{"1.2.3.4.5", Number{1, 2, 3, 4}, true, false},
		{text: "99999999999999999999"}, {text: "rolling"}, {text: ""},
	} {
		if got, ok := Version(c.text); got != c.want || ok != c.isVersion {
			t.Errorf("Version(%q) = %v, %v", c.text, got, ok)
		}
		if got, ok := Parse(c.text); ok != c.isNumber || ok && got != c.want {
			t.Errorf("Parse(%q) = %v, %v", c.text, got, ok)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("4.10.1")
	f.Fuzz(func(t *testing.T, text string) {
		version, _ := Version(text)
		if n, ok := Parse(text); ok && n.Compare(version) != 0 {
			t.Errorf("%q is number %v and version %v", text, n, version)
		}
	})
}
