package haproxy

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/installation/certificate"
	"testudo/internal/installation/config"
	"testudo/internal/platform/confine"
	"testudo/internal/testkit/check"
)

func TestTLS(t *testing.T) {
	home := t.TempDir()
	root, err := confine.Open(home)
	check.Must(t, err)
	defer root.Close()
	_, err = certificate.Make(root, certificate.Place{Certificate: "own.pem", Key: "own.key"}, "m")
	check.Must(t, err)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(out http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(out, "7") }))
	server.TLS, server.Config.ErrorLog = &tls.Config{ClientAuth: tls.RequireAnyClientCert}, slog.NewLogLogger(slog.DiscardHandler, 0)
	server.StartTLS()
	defer server.Close()

	text, err := os.ReadFile(filepath.Join(home, "own.key"))
	check.Must(t, err)
	key, _ := pem.Decode(text)
	encrypted, err := x509.EncryptPEMBlock(rand.Reader, key.Type, key.Bytes, []byte(password), x509.PEMCipherAES256) //nolint:staticcheck // the format under test
	check.Must(t, err)
	for name, block := range map[string]*pem.Block{
		"ca.pem": {Type: "CERTIFICATE", Bytes: server.Certificate().Raw}, "encrypted.key": encrypted, "pkcs8.key": {Type: "ENCRYPTED PRIVATE KEY"},
	} {
		check.Must(t, os.WriteFile(filepath.Join(home, name), pem.EncodeToMemory(block), 0o600))
	}
	for _, tt := range []struct{ ca, key, password, want string }{
		{"ca.pem", "own.key", "", ""},
		{"ca.pem", "encrypted.key", password, ""},
		{"ca.pem", "encrypted.key", password + "!", "the password doesn't decrypt it"},
		{"ca.pem", "pkcs8.key", password, "convert it with 'openssl pkey"},
		{"own.pem", "own.key", "", "unknown authority"},
		{"gone.pem", "own.key", "", "<haproxy_cert>: read certificate"},
	} {
		s := &config.HAProxy{
			Protocol: "https", Address: "127.0.0.1", Port: int(netip.MustParseAddrPort(server.Listener.Addr().String()).Port()), User: "u", Password: password,
			Certificate: tt.ca, ClientCertificate: "own.pem", ClientKey: tt.key, ClientPassword: config.Secret(tt.password),
		}
		c, err := connect(t.Context(), &Config{Settings: s, Home: home})
		if err == nil {
			c.http.CloseIdleConnections()
		}
		if (err == nil) != (tt.want == "") || err != nil && (!strings.Contains(err.Error(), tt.want) || strings.Contains(err.Error(), password)) {
			t.Errorf("%+v: got %v", tt, err)
		}
	}
}
