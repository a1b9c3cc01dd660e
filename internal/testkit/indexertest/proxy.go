package indexertest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"testudo/internal/testkit/check"
)

// A Proxy stands in for the security plugin, which conda-forge's OpenSearch lacks. It
// serves TLS, and passes requests on to a [Server] or a [Mock]. If that doesn't answer,
// the proxy closes the client's connection.
type Proxy struct {
	URL string

	// Paths of PEM files: the CA that signed the proxy's certificate, and a client
	// certificate with its key.
	CAFile, CertificateFile, KeyFile string

	login           atomic.Pointer[[2]string]
	needCertificate atomic.Bool
	dropping        atomic.Pointer[string] // the start of the paths whose answers are dropped
	dropped, busy   atomic.Int64
}

// NewProxy starts a proxy for the indexer at target. It ends with the test.
func NewProxy(t testing.TB, target string) *Proxy {
	t.Helper()
	backend, err := url.Parse(target)
	check.Must(t, err)
	dir := t.TempDir()
	p := &Proxy{CAFile: filepath.Join(dir, "ca.pem"), CertificateFile: filepath.Join(dir, "client.pem"), KeyFile: filepath.Join(dir, "client.key")}

	ca := issue(t, "ca", nil)
	own, user := issue(t, "indexer", &ca), issue(t, "client", &ca)
	key, err := x509.MarshalPKCS8PrivateKey(user.PrivateKey)
	check.Must(t, err,
		writePEM(p.CAFile, "CERTIFICATE", ca.Leaf.Raw),
		writePEM(p.CertificateFile, "CERTIFICATE", user.Leaf.Raw),
		writePEM(p.KeyFile, "PRIVATE KEY", key))
	roots := x509.NewCertPool()
	roots.AddCert(ca.Leaf)

	quiet := log.New(io.Discard, "", 0)
	forward := &httputil.ReverseProxy{
		Rewrite:        func(r *httputil.ProxyRequest) { r.SetURL(backend) },
		Transport:      client.Transport,
		ModifyResponse: p.dropAnswer,
		ErrorHandler:   func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) },
		ErrorLog:       quiet,
	}
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !p.admits(r) {
			w.Header().Set("WWW-Authenticate", `Basic realm="OpenSearch Security"`)
			http.Error(w, "Unauthorized", http.StatusUnauthorized)
			return
		}
		p.busy.Add(1)
		defer p.busy.Add(-1)
		forward.ServeHTTP(w, r)
	}))
	server.Config.ErrorLog = quiet
	server.TLS = &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		config := &tls.Config{Certificates: []tls.Certificate{own}, ClientCAs: roots}
		if p.needCertificate.Load() {
			config.ClientAuth = tls.RequireAndVerifyClientCert
		}
		return config, nil
	}}
	server.StartTLS()
	t.Cleanup(server.Close)
	p.URL = server.URL
	return p
}

// RequirePassword makes the proxy answer 401 to requests without this login.
func (p *Proxy) RequirePassword(username, password string) {
	p.login.Store(&[2]string{username, password})
}

// RequireCertificate makes the proxy refuse new connections without the client certificate.
func (p *Proxy) RequireCertificate() { p.needCertificate.Store(true) }

// DropAnswers switches the loss of answers on or off. While it is on, the indexer carries
// out each request, and the client's connection is closed in place of the answer.
func (p *Proxy) DropAnswers(on bool) {
	if on {
		p.DropAnswersTo("/")
	} else {
		p.dropping.Store(nil)
	}
}

// DropAnswersTo is like DropAnswers(true), but only for paths with this prefix.
func (p *Proxy) DropAnswersTo(prefix string) { p.dropping.Store(&prefix) }

// Dropped returns the number of answers that the proxy has dropped.
func (p *Proxy) Dropped() int { return int(p.dropped.Load()) }

// IsBusy reports whether the indexer is working on a request.
func (p *Proxy) IsBusy() bool { return p.busy.Load() > 0 }

func (p *Proxy) admits(r *http.Request) bool {
	username, password, _ := r.BasicAuth()
	login := p.login.Load()
	return login == nil || *login == [2]string{username, password}
}

func (p *Proxy) dropAnswer(r *http.Response) error {
	if prefix := p.dropping.Load(); prefix == nil || !strings.HasPrefix(r.Request.URL.Path, *prefix) {
		return nil
	}
	p.dropped.Add(1)
	return errors.New("dropped")
}

// issue returns a certificate for the loopback address, signed by ca. Without a ca, it
// returns a new CA.
func issue(t testing.TB, name string, ca *tls.Certificate) tls.Certificate {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	check.Must(t, err)
	template := &x509.Certificate{
		Subject:     pkix.Name{CommonName: name},
		NotBefore:   time.Now().Add(-time.Hour),
		NotAfter:    time.Now().AddDate(1, 0, 0),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
	}
	if ca == nil {
		template.IsCA, template.BasicConstraintsValid, template.KeyUsage = true, true, x509.KeyUsageCertSign
		ca = &tls.Certificate{Leaf: template, PrivateKey: key}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, ca.Leaf, key.Public(), ca.PrivateKey)
	check.Must(t, err)
	leaf, err := x509.ParseCertificate(der)
	check.Must(t, err)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}
}

func writePEM(path, kind string, der []byte) error {
	return os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600)
}
