package masterport

import (
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"time"

	"testudo/internal/installation/identity"
)

// ErrWrongKey means that a peer's certificate wasn't made with this node's key and
// cluster name.
var ErrWrongKey = errors.New("the nodes differ in the masters' key or in the cluster's name")

// hasIdentity is the server name with which a client says that it has an identity. It asks
// for the server's, and falls back to the masters' key if the server has none.
const hasIdentity = "identity.testudo"

// credentials decides how a voter authenticates itself and the others: with its identity, or
// with the masters' key. It has both while a cluster moves to identities.
type credentials struct {
	own *identity.Holder
	// Every holder of the masters' key derives the same certificate authority, and issues its
	// own certificate. trusted is nil without that key.
	trusted ed25519.PublicKey
	derived tls.Certificate
}

func newCredentials(cfg Config) (*credentials, error) {
	c := &credentials{own: cfg.Identity}
	if cfg.Key == (Key{}) {
		if !c.own.Has() {
			return nil, errors.New("the masters' key is missing")
		}
		return c, nil
	}
	seed, err := hkdf.Key(sha256.New, cfg.Key[:], []byte(cfg.Cluster), "testudo masters authority", ed25519.SeedSize)
	if err != nil {
		return nil, fmt.Errorf("derive the masters' certificate authority: %w", err)
	}
	authority := ed25519.NewKeyFromSeed(seed)
	if c.derived, err = issue(authority, cfg.Name); err != nil {
		return nil, fmt.Errorf("issue this node's certificate: %w", err)
	}
	c.trusted = ed25519.PublicKey(authority[ed25519.SeedSize:])
	return c, nil
}

// usesKey reports whether a chain is a certificate from the masters' key. An identity comes with
// its authority's certificate.
func usesKey(chain []*x509.Certificate) bool { return len(chain) == 1 }

// verify checks the certificates of a peer, without dates or host names.
func (c *credentials) verify(chain []*x509.Certificate) error {
	switch own, ok := c.own.Identity(); {
	case ok && (!usesKey(chain) || !own.Trust.MastersKey):
		return own.Trust.CheckVoter(chain)
	case c.trusted == nil || !usesKey(chain) || !ed25519.Verify(c.trusted, chain[0].RawTBSCertificate, chain[0].Signature):
		return ErrWrongKey
	}
	return nil
}

// settings returns the TLS settings for one connection. The node presents its identity if it
// has one, unless the peer is known to have none.
func (c *credentials) settings(protocols []string, peerUsesKey bool) *tls.Config {
	s := c.own.TLS(protocols...)
	if s == nil || peerUsesKey && c.trusted != nil {
		s = identity.TLS(c.derived, protocols...)
	} else {
		s.ServerName = hasIdentity
	}
	s.VerifyConnection = func(state tls.ConnectionState) error {
		peerUsesKey = usesKey(state.PeerCertificates)
		return c.verify(state.PeerCertificates)
	}
	s.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { // called after VerifyConnection
		if peerUsesKey {
			return &c.derived, nil
		}
		return &s.Certificates[0], nil
	}
	return s
}

// issue generates a private key and returns its certificate, signed by authority. The
// validity dates are never checked.
func issue(authority ed25519.PrivateKey, name string) (tls.Certificate, error) {
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return tls.Certificate{}, err
	}
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: name},
		NotBefore: time.Unix(0, 0),
		NotAfter:  time.Date(9999, time.December, 31, 23, 59, 59, 0, time.UTC),
		KeyUsage:  x509.KeyUsageDigitalSignature,
	}
	issuer := &x509.Certificate{Subject: pkix.Name{CommonName: "Testudo masters"}}
	der, err := x509.CreateCertificate(rand.Reader, template, issuer, public, authority)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private}, err
}
