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
)

// ErrWrongKey means that a peer's certificate wasn't made with this node's key and
// cluster name.
var ErrWrongKey = errors.New("the nodes differ in the masters' key or in the cluster's name")

// newTLSConfig returns the settings for both ends of a connection between masters. Every
// holder of the key derives the same certificate authority, and issues its own certificate.
func newTLSConfig(key Key, cluster, name string) (*tls.Config, error) {
	seed, err := hkdf.Key(sha256.New, key[:], []byte(cluster), "testudo masters authority", ed25519.SeedSize)
	if err != nil {
		return nil, fmt.Errorf("derive the masters' certificate authority: %w", err)
	}
	authority := ed25519.NewKeyFromSeed(seed)
	own, err := issue(authority, name)
	if err != nil {
		return nil, fmt.Errorf("issue this node's certificate: %w", err)
	}
	trusted := ed25519.PublicKey(authority[ed25519.SeedSize:])
	return &tls.Config{
		MinVersion:   tls.VersionTLS13,
		Certificates: []tls.Certificate{own},
		ClientAuth:   tls.RequireAnyClientCert,
		// Skip the standard verification, which checks dates and host names.
		// VerifyConnection checks the certificate instead.
		InsecureSkipVerify: true, //nolint:gosec // see above
		VerifyConnection: func(state tls.ConnectionState) error {
			peer := state.PeerCertificates
			if len(peer) == 0 || !ed25519.Verify(trusted, peer[0].RawTBSCertificate, peer[0].Signature) {
				return ErrWrongKey
			}
			return nil
		},
		SessionTicketsDisabled: true,
		// Use full-size TLS records, so that no record ends right after a frame's header. A
		// relay passes on one record at a time, and a Wazuh 4.7.5 worker fails if a header
		// arrives without payload.
		DynamicRecordSizingDisabled: true,
	}, nil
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
