package ciphers

import (
	"bytes"
	"crypto/tls"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"testudo/internal/testkit/need"
)

func names(ids []uint16) (list []string) {
	for _, s := range suites {
		if slices.Contains(ids, s.id) {
			list = append(list, s.name)
		}
	}
	return list
}

func TestParse_CoverAllGoSuites(t *testing.T) {
	for _, s := range slices.Concat(tls.CipherSuites(), tls.InsecureCipherSuites()) {
		old := slices.ContainsFunc(s.SupportedVersions, func(v uint16) bool { return v <= tls.VersionTLS12 })
		known := slices.ContainsFunc(suites[:], func(have suite) bool { return have.id == s.ID })
		if old != known {
			t.Errorf("%s: %t", s.Name, known)
		}
	}
}

func TestParse(t *testing.T) {
	for list, want := range map[string]string{
		"":                              "",
		"ECDHE-RSA-AES256-GCM-SHA384":   "ECDHE-RSA-AES256-GCM-SHA384",
		"TLS_RSA_WITH_AES_128_CBC_SHA":  "AES128-SHA",
		"ECDHE+AESGCM":                  "ECDHE-ECDSA-AES256-GCM-SHA384 ECDHE-RSA-AES256-GCM-SHA384 ECDHE-ECDSA-AES128-GCM-SHA256 ECDHE-RSA-AES128-GCM-SHA256",
		"ECDHE+AESGCM:!aRSA":            "ECDHE-ECDSA-AES256-GCM-SHA384 ECDHE-ECDSA-AES128-GCM-SHA256",
		"!aRSA:ECDHE+AESGCM":            "ECDHE-ECDSA-AES256-GCM-SHA384 ECDHE-ECDSA-AES128-GCM-SHA256",
		"AES256-SHA -ALL AES128-SHA":    "AES128-SHA",
		"AES256-SHA,-ALL,AES256-SHA":    "AES256-SHA",
		"AES256-SHA:!ALL:AES256-SHA":    "",
		"AES256-SHA:+AES128-SHA":        "AES256-SHA",
		"RC4:3DES:!kRSA":                "ECDHE-RSA-DES-CBC3-SHA ECDHE-ECDSA-RC4-SHA ECDHE-RSA-RC4-SHA",
		"DHE:ADH:CAMELLIA:aNULL:NULL":   "",
		"CHACHA20:@SECLEVEL=2@STRENGTH": "ECDHE-ECDSA-CHACHA20-POLY1305 ECDHE-RSA-CHACHA20-POLY1305",
	} {
		ids, unknown := Parse(list)
		if got := strings.Join(names(ids), " "); got != want || len(unknown) > 0 {
			t.Errorf("%q: %s; unknown %q", list, got, unknown)
		}
	}
	ids, unknown := Parse("HIGH:WHAT:AES+WHAT:!:@WHAT")
	if len(ids) != 17 || !slices.Equal(unknown, []string{"WHAT", "AES+WHAT", "!", "@WHAT"}) {
		t.Errorf("%q, %q", names(ids), unknown)
	}
}

// Parse selects the same suites as the openssl command, among the suites that both
// implement.
func TestParse_AsOpenSSL(t *testing.T) {
	openssl := need.OpenSSL.Require(t)
	both := opensslNames(t, openssl, "ALL:COMPLEMENTOFALL:@SECLEVEL=0")
	for _, list := range []string{
		"HIGH:!ADH:!EXP:!MD5:!RC4:!3DES:!CAMELLIA:@STRENGTH", "HIGH", "ALL", "DEFAULT", "HIGH:!kRSA", "HIGH:!RSA", "ECDHE", "ECDH", "ECDSA", "aRSA", "kRSA+AES",
		"RSA", "TLSv1", "TLSv1.2", "TLSv1.0", "SSLv3", "SHA", "SHA1", "SHA256", "SHA384", "AES128", "AES256", "AESGCM", "CHACHA20", "kEECDH", "EECDH",
		"ALL:-HIGH", "HIGH:!SHA", "HIGH:!TLSv1.2", "HIGH:!aNULL:!eNULL", "AES+SHA", "EECDH+CHACHA20:EECDH+AESGCM:!aECDSA", "CBC", "HIGH:!CBC",
		"FIPS", "HIGH:!FIPS", "FIPS+kRSA", "SUITEB128", "SUITEB128ONLY", "SUITEB128C2", "SUITEB192", "SUITEB192:HIGH", "HIGH:SUITEB192", "HIGH@STRENGTH",
	} {
		var want []string
		for _, name := range opensslNames(t, openssl, list+":@SECLEVEL=0") {
			if slices.ContainsFunc(suites[:], func(s suite) bool { return s.name == name }) {
				want = append(want, name)
			}
		}
		ids, _ := Parse(list)
		var got []string
		for _, name := range names(ids) {
			if slices.Contains(both, name) {
				got = append(got, name)
			}
		}
		slices.Sort(got)
		slices.Sort(want)
		if !slices.Equal(got, want) {
			t.Errorf("%s:\n got %q\nwant %q", list, got, want)
		}
	}
}

func opensslNames(t *testing.T, openssl, list string) []string {
	t.Helper()
	out, err := exec.Command(openssl, "ciphers", "-tls1_2", "-s", list).Output()
	if err != nil { // openssl fails if the list selects no suite
		return nil
	}
	return strings.Split(string(bytes.TrimSpace(out)), ":")
}
