package config

import (
	"strings"
	"testing"
)

func TestSettings_TrustedProxies(t *testing.T) {
	for text, want := range map[string]string{
		`[192.0.2.1, 10.1.2.3/24, "2001:db8::/32"]`: `["192.0.2.1/32", "10.1.2.0/24", "2001:db8::/32"]`,
		"\n  - ::1\n  - ::ffff:192.0.2.1":           `["::1/128", "192.0.2.1/32"]`,
		"192.0.2.1, 192.0.2.2":                      `["192.0.2.1/32", "192.0.2.2/32"]`,
		"":                                          `[]`,
	} {
		c, problems := loadSettings(t, "trusted_proxies: "+text+"\n")
		if got := showNetworks(c.Testudo.TrustedProxies); got != want || problems != "" {
			t.Errorf("%q: got %s, want %s; problems: %s", text, got, want, problems)
		}
	}
	for _, text := range []string{"[lb.example.com]", "[10.0.0.0/33]", "true", "[[1]]"} {
		if _, problems := loadSettings(t, "trusted_proxies: "+text+"\n"); !strings.Contains(problems, "10.0.0.0/24") {
			t.Errorf("%q: problems: %q", text, problems)
		}
	}
}
