package enrolport

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

var netAddr = netip.MustParseAddrPort("192.0.2.7:4711")

type clientCertificate struct {
	name       string
	template   *x509.Certificate // nil to send no certificate
	untrusted  bool              // signed by a CA that the server doesn't trust
	ok, strict bool              // the agent gets a key if VerifyHost is off (ok) or on (strict)
}

func clientCertificates() []clientCertificate {
	here := net.IPv4(127, 0, 0, 1)
	return []clientCertificate{
		{"none", nil, false, false, false},
		{"address", &x509.Certificate{IPAddresses: []net.IP{here}}, false, true, true},
		{"address-as-name", &x509.Certificate{Subject: pkix.Name{CommonName: "127.0.0.1"}}, false, true, true},
		{"address-as-alternative-name", &x509.Certificate{DNSNames: []string{"web-01", "127.0.0.1"}}, false, true, true},
		{"name", &x509.Certificate{Subject: pkix.Name{CommonName: "web-01"}}, false, true, false},
		{"other-address", &x509.Certificate{IPAddresses: []net.IP{net.IPv4(192, 0, 2, 1)}}, false, true, false},
		{"stranger", &x509.Certificate{IPAddresses: []net.IP{here}}, true, false, false},
		{"expired", &x509.Certificate{IPAddresses: []net.IP{here}, NotAfter: time.Now().Add(-time.Minute)}, false, false, false},
	}
}

func TestRates(t *testing.T) {
	r := newRates(1, 2)
	now := time.Unix(1000, 0)
	address := netip.MustParseAddr
	for i, tt := range []struct {
		from string
		at   time.Duration
		want bool
	}{
		{"192.0.2.1", 0, true}, {"192.0.2.1", 0, true}, {"192.0.2.1", 0, false},
		{"192.0.2.2", 0, true},
		{"192.0.2.1", time.Second, true}, {"192.0.2.1", time.Second, false},
		{"2001:db8::1", 0, true}, {"2001:db8::2", 0, true}, {"2001:db8:0:0:ffff::1", 0, false}, {"2001:db8:0:1::1", 0, true},
	} {
		if got := r.allow(address(tt.from), now.Add(tt.at)); got != tt.want {
			t.Errorf("%d: %s %t", i, tt.from, got)
		}
	}
	if !newRates(-1, 0).allow(address("::1"), now) {
		t.Error("a negative rate refused a connection")
	}
}

func TestRates_AreBounded(t *testing.T) {
	r := newRates(1, 1)
	now := time.Unix(1000, 0)
	first := netip.MustParseAddr("10.0.0.0")
	a := first
	for range 2 * maxAddresses {
		r.allow(a, now)
		a = a.Next()
	}
	if len(r.known) != maxAddresses || r.recent.Len() != maxAddresses {
		t.Errorf("%d, %d", len(r.known), r.recent.Len())
	}
	if !r.allow(first, now) {
		t.Error("the least recently seen address is still tracked")
	}
	if r.allow(a.Prev(), now) {
		t.Error("the most recent address was dropped")
	}
}

func TestPassword(t *testing.T) {
	for text, want := range map[string]string{
		"secret\n": "secret", "secret": "secret", "se cret\r\nother\n": "se cret", "ab": "ab",
		"": "!", "\n": "!", "a\n": "!", "\nsecret\n": "!", strings.Repeat("x", 5000): "!",
	} {
		root := passwordRoot(t)
		if err := root.WriteFile(layout.EnrolPassword, []byte(text), 0o640); err != nil {
			t.Fatal(err)
		}
		got, err := Password(root, slog.New(slog.DiscardHandler))
		if want == "!" && err == nil || want != "!" && (err != nil || got.Reveal() != want) {
			t.Errorf("%.20q: %q, %v", text, got.Reveal(), err)
		}
		if err != nil && strings.Contains(err.Error(), "secret") {
			t.Errorf("%v", err)
		}
	}
}

func TestPassword_DirectoryInItsPlace(t *testing.T) {
	root := passwordRoot(t)
	if err := root.Mkdir(layout.EnrolPassword, 0o750); err != nil {
		t.Fatal(err)
	}
	if _, err := Password(root, nil); err == nil || errors.Is(err, ErrPassword) || !strings.Contains(err.Error(), layout.EnrolPassword) {
		t.Errorf("got %v", err)
	}
}

func TestPassword_IsMadeOnce(t *testing.T) {
	root := passwordRoot(t)
	var logged check.Log
	log := slog.New(slog.NewTextHandler(&logged, nil))
	first, err := Password(root, log)
	if err != nil || len(first.Reveal()) != 32 {
		t.Fatal(first.Reveal(), err)
	}
	if !strings.Contains(logged.String(), layout.EnrolPassword) || strings.Contains(logged.String(), first.Reveal()) {
		t.Error(logged.String())
	}
	info, err := root.Stat(layout.EnrolPassword)
	if err != nil || info.Mode().Perm() != 0o640 {
		t.Error(info.Mode(), err)
	}
	again, err := Password(root, nil)
	if err != nil || !again.Equal(first) {
		t.Error(again.Reveal(), err)
	}
}

func passwordRoot(t *testing.T) *os.Root {
	root, err := os.OpenRoot(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { root.Close() })
	if err := root.Mkdir("etc", 0o770); err != nil {
		t.Fatal(err)
	}
	return root
}

// The OpenSSL client can enrol with the server's default cipher list.
func TestServer_OpenSSL(t *testing.T) {
	openssl := need.OpenSSL.Require(t)
	p := open(t)
	for _, version := range []string{"-tls1_2", "-tls1_3"} {
		cmd := exec.CommandContext(t.Context(), openssl, "s_client", "-connect", p.address(), version, "-quiet",
			"-verify_return_error", "-verify_ip", "127.0.0.1", "-CAfile", filepath.Join(p.home, "etc/sslmanager.cert"))
		cmd.Stdin = strings.NewReader("OSSEC A:'web-01' V:'v4.7.5'\n")
		var stderr strings.Builder
		cmd.Stderr = &stderr
		out, err := cmd.Output()
		if err != nil || string(out) != accepted("web-01", "any") {
			t.Errorf("%s: %q, %v\n%s", version, out, err, stderr.String())
		}
		p.registrar.wait(t, "delivered web-01")
	}
}

func TestConnTable_EmptyAfterStop(t *testing.T) {
	p := open(t)
	for i := range 3 {
		p.ask(t, fmt.Sprintf("OSSEC A:'web-%d'\n", i))
	}
	p.stop()
	if _, idle := p.conns.Evict(nil); p.conns.Len() != 0 || idle {
		t.Errorf("%d open, any idle: %t", p.conns.Len(), idle)
	}
}
