package match

import (
	"strings"
	"testing"
)

func TestNetworks(t *testing.T) {
	for _, tc := range []struct {
		elements string // separated by blanks
		inside   string
		outside  string
	}{
		{"10.0.0.1", "10.0.0.1", "10.0.0.2 10.0.0.1/32 host ::1"},
		{"10.1.2.3/8", "10.0.0.0 10.255.255.255", "11.0.0.0 ::ffff:10.1.1.1"},
		{"10.0.0.0/255.255.0.0", "10.0.9.9", "10.1.0.0"},
		{"10.0.7.9/255.0.255.0", "10.9.7.9", "10.0.8.9"},
		{"::ffff:10.0.0.0/8", "10.1.1.1", "11.1.1.1 ::ffff:10.1.1.1"},
		{"fe80::/010", "fe80::1", "::1"},
		{"0.0.0.0/0", "1.2.3.4", "::1"},
		{"any", "1.2.3.4 ::1", "host"},
		{"10.0.0.1 !any", "1.2.3.4 ::1", "host"},
		{"!10.0.0.0/8", "10.1.1.1", "9.9.9.9"},
		{"10.0.0.0/8 192.168.1.1", "10.1.1.1 192.168.1.1", "192.168.1.2"},
		{"::1", "::1 0:0:0:0:0:0:0:1", "1.2.3.4 ::2"},
		{"2001:db8::/32", "2001:DB8::7", "2001:db9:: 32.1.13.184"},
	} {
		n, err := ParseNetworks(strings.Fields(tc.elements)...)
		if err != nil {
			t.Errorf("%s: %v", tc.elements, err)
			continue
		}
		for text := range strings.FieldsSeq(tc.inside) {
			if !n.Contains(text) {
				t.Errorf("%s isn't in %s", text, tc.elements)
			}
		}
		for text := range strings.FieldsSeq(tc.outside) {
			if n.Contains(text) {
				t.Errorf("%s is in %s", text, tc.elements)
			}
		}
		if n.Contains("") {
			t.Errorf("an empty text is in %s", tc.elements)
		}
	}
}

func TestParseNetworks_Refuses(t *testing.T) {
	for _, text := range []string{"", "!", "10.0.0", "10.0.0.0/33", "10.0.0.0/x", "10.0.0.0/", "10.0.0.0/08", "::1/129", "::/0", "::1.2.3.4/0001", "::/255.0.0.0", "fe80::1%eth0", "host", "Any", "any/8"} {
		if _, err := ParseNetworks("10.0.0.1", text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}
