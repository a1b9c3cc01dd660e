package httpapi

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
)

func TestStop_LetsAnswersOut(t *testing.T) {
	for proto, change := range protocols {
		t.Run(proto, func(t *testing.T) {
			f := start(t, "", nil)
			c := f.client(change)
			f.dial("") // a connection that sends nothing must not delay the stop
			var calls sync.WaitGroup
			calls.Go(func() { c.do("PUT /manager/restart?hold", nil, asAnn).want(t, 200, "ann ran") })
			<-f.held
			calls.Go(f.stop)
			f.wait("the server is stopping", func() bool { return !f.Status().Serving })
			close(f.release)
			calls.Wait()
		})
	}
}

func TestStop_CancelsLongRequests(t *testing.T) {
	f := start(t, plainHTTP, func(c *Config) { c.Limits.StopTime = moment })
	f.dial(head("PUT /manager/restart?hold", asAnn))
	<-f.held
	f.stop()
	if s := f.Status(); s.Requests != 0 || s.Connections != 0 {
		t.Errorf("%+v", s)
	}
}

func TestHostList(t *testing.T) {
	f := start(t, plainHTTP+"host: [127.0.0.1, localhost]\n", nil)
	if len(f.listeners) != 2 {
		t.Fatalf("%d listeners, want 2", len(f.listeners))
	}
	for _, listener := range f.listeners {
		conn, err := net.Dial("tcp", listener.Addr().String())
		check.Must(t, err)
		_, err = conn.Write([]byte(head("GET /agents")))
		check.Must(t, err)
		if got := statusOn(t, conn); got != http.StatusUnauthorized {
			t.Errorf("%s answers %d", listener.Addr(), got)
		}
		check.Must(t, conn.Close())
	}
}

func TestPortInUse(t *testing.T) {
	port := freeport.New(t)
	other, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port})
	check.Must(t, err)
	f := start(t, "", func(c *Config) { c.Settings.Port = port })
	if f.Status().Serving || !f.raised(Unserved.Name) {
		t.Errorf("%+v, %+v", f.Status(), f.cfg.Health.All())
	}
	check.Must(t, other.Close())
	f.wait("the port is open", func() bool { return f.Status().Serving && !f.raised(Unserved.Name) })
	f.client(nil).do("GET /agents", nil, asAnn).want(t, 200, "")
}

// writePair writes NAME.crt and NAME.key into the TLS directory of the home dir.
func writePair(t *testing.T, dir, name string, validFor time.Duration) tls.Certificate {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	check.Must(t, err)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), DNSNames: []string{"localhost"}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(validFor),
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	check.Must(t, err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	check.Must(t, err)
	path := filepath.Join(dir, config.APITLSDir, name)
	check.Must(t, os.WriteFile(path+".key", pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}), 0o600))
	check.Must(t, os.WriteFile(path+".crt", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600))
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}

func TestCertificate_IsCreated(t *testing.T) {
	f := start(t, "", nil)
	for _, name := range []string{"localhost", "127.0.0.1", "::1", "node01"} {
		check.Must(t, f.tls.leaf().VerifyHostname(name))
	}
	key, err := os.Stat(f.cfg.Settings.HTTPS.Key)
	check.Must(t, err)
	if key.Mode().Perm()&^0o640 != 0 {
		t.Errorf("the key has mode %s", key.Mode())
	}
}

func TestCertificate_IsRenewed(t *testing.T) {
	f := start(t, "", func(c *Config) { writePair(t, c.Dir, "server", 24*time.Hour) })
	old := f.client(nil)
	if !f.raised(certificateExpires.Name) {
		t.Error("no warning about the expiry")
	}
	check.Must(t, os.WriteFile(f.cfg.Settings.HTTPS.Key, []byte("half a key"), 0o600))
	f.wait("the broken key is reported", func() bool { return f.raised(certificateUnusable.Name) })
	old.do("GET /agents", nil, asAnn).want(t, 200, "")

	writePair(t, f.cfg.Dir, "server", 2*expiryNotice)
	f.wait("the new files are in use", func() bool { return len(f.cfg.Health.All()) == 0 })
	f.client(nil).do("GET /agents", nil, asAnn).want(t, 200, "")
}

func TestClientCertificates(t *testing.T) {
	f := start(t, "https: {use_ca: yes}", nil)
	if f.Status().Serving || !f.raised(Unserved.Name) {
		t.Fatal("the API is served without its CA file")
	}
	signed, foreign := writePair(t, f.cfg.Dir, "ca", time.Hour), writePair(t, f.cfg.Dir, "other", time.Hour)
	f.wait("the port is open", func() bool { return f.Status().Serving })
	with := func(certificates ...tls.Certificate) reply {
		return f.client(func(t *http.Transport) { t.TLSClientConfig.Certificates = certificates }).do("GET /agents", nil, asAnn)
	}
	with(signed).want(t, 200, "")
	if with().err == nil || with(foreign).err == nil {
		t.Error("a client without a signed certificate got an answer")
	}
}

func TestVersionsAndCiphers(t *testing.T) {
	const gcm, cbc = tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA
	for _, test := range []struct {
		https          string
		version, suite uint16
		want           string // the protocol; empty if the handshake fails
	}{
		{"", tls.VersionTLS13, gcm, "HTTP/2.0"},
		{"", tls.VersionTLS12, gcm, "HTTP/2.0"},
		{"", tls.VersionTLS11, cbc, ""},
		{"ssl_protocol: TLSv1.1", tls.VersionTLS11, cbc, "HTTP/1.1"},
		{"ssl_protocol: TLSv1.3", tls.VersionTLS12, gcm, ""},
		{"ssl_ciphers: ecdhe-ecdsa-aes256-sha", tls.VersionTLS12, cbc, "HTTP/1.1"},
		{"ssl_ciphers: 'HIGH:!aNULL:!AESGCM'", tls.VersionTLS12, gcm, ""},
		{"ssl_ciphers: 'HIGH:!aNULL:!AESGCM'", tls.VersionTLS13, gcm, "HTTP/2.0"},
	} {
		f := start(t, "https: {"+test.https+"}", func(c *Config) { c.Limits.StopTime = time.Millisecond })
		r := f.client(func(t *http.Transport) {
			c := t.TLSClientConfig
			c.MinVersion, c.MaxVersion, c.CipherSuites = test.version, test.version, []uint16{test.suite}
		}).do("GET /agents", nil, asAnn)
		if r.proto != test.want {
			t.Errorf("{%s} with %s: got %q (%v), want %q", test.https, tls.VersionName(test.version), r.proto, r.err, test.want)
		}
	}
	if f := start(t, "https: {ssl_ciphers: eNULL}", nil); !f.raised(Unserved.Name) {
		t.Error("the API is served although no cipher is selected")
	}
}
