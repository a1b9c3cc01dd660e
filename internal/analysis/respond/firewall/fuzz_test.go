package firewall

import (
	"regexp"
	"testing"
	"time"
)

// FuzzParseRequest checks that no request puts more than one address and a timeout into a script.
func FuzzParseRequest(f *testing.F) {
	f.Add(`{"address":"::ffff:192.0.2.7","duration":1}`)
	f.Add(`{"address":"2001:db8::1%x }; flush ruleset","duration":9223372036854775807}`)
	f.Add(`{"address":"192.0.2.0/24"}`)
	f.Add(`{"address":"192.0.2.7","duration":-5000000000}`)
	plain := regexp.MustCompile(`^add element inet testudo (blocked4 \{ [0-9.]+|blocked6 \{ [0-9a-f:]+) timeout \d+d\d+s \}\n$`)
	f.Fuzz(func(t *testing.T, text string) {
		if r, err := parseRequest([]byte(text)); err == nil && r.Address.IsValid() {
			if script := addElement(r.Address, time.Now().Add(r.Duration)); !plain.MatchString(script) {
				t.Errorf("the script is %q", script)
			}
		}
	})
}

// FuzzParseNameServers checks that each result can be compared with a request's address.
func FuzzParseNameServers(f *testing.F) {
	f.Add("nameserver ::ffff:192.0.2.1\nDNS=[2001:db8::2]:853%eth0#name ;")
	f.Fuzz(func(t *testing.T, text string) {
		for _, address := range parseNameServers(text) {
			if !address.IsValid() || address != Plain(address) {
				t.Errorf("got %v", address)
			}
		}
	})
}
