package httpapi

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"testudo/internal/installation/certificate"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/platform/ciphers"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// expiryNotice is how far in advance the operator is warned that a certificate will expire.
const expiryNotice = 30 * 24 * time.Hour

// oldestVersions maps https.ssl_protocol to the oldest TLS version that clients may use.
// The other values mean TLS 1.2.
var oldestVersions = map[string]uint16{"tlsv1": tls.VersionTLS10, "tlsv1.1": tls.VersionTLS11, "tlsv1.3": tls.VersionTLS13} // read-only

// certificateExpires means that the API's certificate expires within 30 days, or has expired
// (docs/security.md#replace-the-web-uis-certificate).
var certificateExpires = status.Declaration{
	Name:     "api-certificate-expires",
	Severity: status.Warning,
	Title:    "The API's certificate must be renewed",
}

// certificateUnusable means that the changed files of the API's certificate can't be used
// (docs/security.md#replace-the-web-uis-certificate).
var certificateUnusable = status.Declaration{
	Name:     "api-certificate-unusable",
	Severity: status.Warning,
	Title:    "The API's new certificate can't be used",
}

// LoadTLS reads the files that the settings name, and returns the server's TLS
// configuration. warnings describes parts of the cipher list that have no effect.
func LoadTLS(settings *config.APIConfTLS) (c *tls.Config, warnings []string, err error) {
	pair, err := certificate.ReadPair("", settings.Certificate, settings.Key)
	if err != nil {
		return nil, nil, err
	}
	c = &tls.Config{Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12, NextProtos: []string{"h2", "http/1.1"}}
	if version, ok := oldestVersions[strings.ToLower(settings.Protocol)]; ok {
		c.MinVersion = version
	}
	if settings.UseCA {
		authorities, err := certificate.ReadChain("", settings.CA)
		if err != nil {
			return nil, nil, fmt.Errorf("CA certificate for clients: %w", err)
		}
		c.ClientAuth, c.ClientCAs = tls.RequireAndVerifyClientCert, x509.NewCertPool()
		for _, authority := range authorities {
			c.ClientCAs.AddCert(authority)
		}
	}
	if settings.CipherList == "" {
		return c, nil, nil
	}
	suites, unknown := ciphers.Parse(settings.CipherList)
	if upper, stillUnknown := ciphers.Parse(strings.ToUpper(settings.CipherList)); len(stillUnknown) < len(unknown) {
		suites, unknown = upper, stillUnknown // Wazuh accepts the list in lower case
	}
	if len(suites) == 0 {
		return nil, nil, errors.New("https.ssl_ciphers selects no supported cipher")
	}
	if len(unknown) > 0 {
		warnings = append(warnings, "https.ssl_ciphers has unknown words, which are ignored: "+strings.Join(unknown, ", "))
	}
	if !ciphers.Usable(pair.Leaf, suites) {
		warnings = append(warnings, "no cipher of https.ssl_ciphers fits the certificate's key, so clients need TLS 1.3")
	}
	c.CipherSuites = suites
	return c, warnings, nil
}

// ExpiryWarning returns a warning if the API's certificate has expired or will expire soon,
// and "" otherwise.
func ExpiryWarning(notAfter, now time.Time) string {
	day := notAfter.UTC().Format(time.DateOnly)
	switch {
	case now.After(notAfter):
		return "The API's certificate expired on " + day + "; clients that verify it can't connect."
	case notAfter.Sub(now) < expiryNotice:
		return "The API's certificate expires on " + day + "."
	}
	return ""
}

// RenewalAdvice tells an operator how to get a new certificate.
const RenewalAdvice = "Replace the certificate and its key in " + config.APITLSDir + ", or delete both and restart the node to get new ones."

// tlsFiles keeps the TLS configuration in sync with the certificate, key and CA files.
type tlsFiles struct {
	cfg     *Config
	current atomic.Pointer[tls.Config]
	stamp   string // stampOf the files when "current" was loaded
	failing logging.Recurring
}

// start reads the files. If there is no certificate, it creates one.
func (f *tlsFiles) start() error {
	created, err := home.MakeAPICertificate(f.cfg.Home, &f.cfg.Settings, f.cfg.Node)
	if err != nil {
		return err
	}
	if len(created) > 0 {
		f.cfg.Log.Info("Created a self-signed certificate for the API.", slog.String("file", created[len(created)-1]))
	}
	return f.reload()
}

// reload reads the TLS files again if they have changed. After an error, the previous TLS
// configuration stays in use.
func (f *tlsFiles) reload() error {
	settings := &f.cfg.Settings.HTTPS
	stamp := stampOf(settings.Certificate, settings.Key, settings.CA)
	if stamp != f.stamp {
		loaded, warnings, err := LoadTLS(settings)
		if err != nil {
			return err
		}
		for _, warning := range warnings {
			f.cfg.Log.Warn("In api.yaml, " + warning + ".")
		}
		f.stamp = stamp
		if f.current.Swap(loaded) != nil {
			f.cfg.Log.Info("The API uses its renewed TLS files.", slog.String("fingerprint", certificate.Fingerprint(f.leaf().Raw)))
		}
	}
	if warning := ExpiryWarning(f.leaf().NotAfter, time.Now()); warning != "" {
		f.cfg.Health.Raise(certificateExpires, warning, RenewalAdvice)
	} else {
		f.cfg.Health.Clear(certificateExpires)
	}
	return nil
}

// watch reloads changed files until ctx ends.
func (f *tlsFiles) watch(ctx context.Context) {
	for lifecycle.WaitTick(ctx, f.cfg.Limits.CheckTime) {
		if err := f.reload(); err != nil {
			f.cfg.Health.Raise(certificateUnusable,
				fmt.Sprintf("The API keeps its old certificate, and wouldn't start with the new files: %v.", err), RenewalAdvice)
			f.failing.Fail(f.cfg.Log, slog.LevelWarn, "Can't read the API's changed TLS files; the old ones stay in use.", slog.Any("error", err))
			continue
		}
		f.cfg.Health.Clear(certificateUnusable)
		f.failing.Recovered(f.cfg.Log, "The API's TLS files are usable again.")
	}
}

// leaf returns the server's certificate, or nil if none has been read yet.
func (f *tlsFiles) leaf() *x509.Certificate {
	if c := f.current.Load(); c != nil {
		return c.Certificates[0].Leaf
	}
	return nil
}

// configFor returns the TLS configuration for a new connection. It offers only HTTP/1.1 if
// the handshake might select a TLS version or cipher that HTTP/2 forbids: any version below
// 1.2, and many ciphers of 1.2.
func (f *tlsFiles) configFor(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	c := f.current.Load()
	offers := func(version uint16) bool { return slices.Contains(hello.SupportedVersions, version) }
	if offers(tls.VersionTLS13) || offers(tls.VersionTLS12) && c.CipherSuites == nil {
		return c, nil
	}
	c = c.Clone()
	c.NextProtos = []string{"http/1.1"}
	return c, nil
}

// stampOf returns a fingerprint of the files' sizes and modification times.
func stampOf(paths ...string) string {
	var stamp strings.Builder
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil {
			fmt.Fprint(&stamp, info.Size(), info.ModTime().UnixNano())
		}
		stamp.WriteByte(';')
	}
	return stamp.String()
}
