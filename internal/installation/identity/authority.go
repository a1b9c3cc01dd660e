package identity

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"time"
)

// maxAuthorities bounds a chain. A node can miss one rotation fewer than this, and still
// recognise a master that has joined in the meantime.
const maxAuthorities = 8

// backdate lets tools that check dates accept a new certificate although their clock is slow.
const backdate = time.Hour

// ephemeralMark is the organisation in the certificate of an ephemeral worker.
const ephemeralMark = "ephemeral"

var noExpiry = time.Date(9999, time.December, 31, 23, 59, 59, 0, time.UTC)

// Authority is a cluster's certificate authority. Its JSON holds its private key.
type Authority struct {
	Seed Secret `json:"seed"`
	// Chain has the authority's certificate and those of its predecessors, in DER. Each is
	// signed by the next, so nodes and tokens that know only a predecessor accept this one.
	Chain [][]byte `json:"chain"`
}

// Secret is a byte string that prints as "***". JSON shows it.
type Secret []byte

// Format implements fmt.Formatter.
func (Secret) Format(f fmt.State, _ rune) { _, _ = f.Write([]byte("***")) }

func newSecret(size int) Secret {
	s := make(Secret, size)
	_, _ = rand.Read(s) // never fails
	return s
}

// NewAuthority returns an authority with a new key. previous is the authority that it
// replaces, or nil.
func NewAuthority(previous *Authority) (*Authority, error) {
	return newAuthority(newSecret(ed25519.SeedSize), previous)
}

func newAuthority(seed Secret, previous *Authority) (*Authority, error) {
	a := &Authority{Seed: seed}
	key := ed25519.NewKeyFromSeed(a.Seed)
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: "Testudo cluster " + rand.Text()[:8]},
		NotBefore: time.Now().Add(-backdate), NotAfter: noExpiry,
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	parent, signer := template, key
	if previous != nil {
		var err error
		if parent, signer, err = previous.signer(); err != nil {
			return nil, err
		}
		a.Chain = previous.Chain[:min(len(previous.Chain), maxAuthorities-1)]
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), signer)
	if err != nil {
		return nil, fmt.Errorf("create the certificate authority: %w", err)
	}
	a.Chain = append([][]byte{der}, a.Chain...)
	return a, nil
}

func (a *Authority) signer() (*x509.Certificate, ed25519.PrivateKey, error) {
	if len(a.Chain) == 0 || len(a.Seed) != ed25519.SeedSize {
		return nil, nil, errors.New("the certificate authority is damaged")
	}
	c, err := x509.ParseCertificate(a.Chain[0])
	return c, ed25519.NewKeyFromSeed(a.Seed), err
}

// Fingerprint identifies the authority. It is empty if the authority is damaged.
func (a *Authority) Fingerprint() Fingerprint {
	c, _, err := a.signer()
	if err != nil {
		return ""
	}
	return fingerprintOf(c)
}

// Issue returns a certificate in DER for a node's public key.
func (a *Authority) Issue(name string, role Role, key ed25519.PublicKey, expires time.Time) ([]byte, error) {
	return a.sign(nodeTemplate(name, role, expires), key)
}

// IssueEphemeral is like Issue, for an ephemeral worker.
func (a *Authority) IssueEphemeral(name string, key ed25519.PublicKey, expires time.Time) ([]byte, error) {
	template := nodeTemplate(name, Worker, expires)
	template.Subject.Organization = []string{ephemeralMark} //nolint:misspell // the field's name
	return a.sign(template, key)
}

func (a *Authority) sign(template *x509.Certificate, key ed25519.PublicKey) ([]byte, error) {
	parent, signer, err := a.signer()
	if err != nil {
		return nil, err
	}
	return x509.CreateCertificate(rand.Reader, template, parent, key, signer)
}

func nodeTemplate(name string, role Role, expires time.Time) *x509.Certificate {
	return &x509.Certificate{
		Subject:   pkix.Name{CommonName: name, OrganizationalUnit: []string{string(role)}},
		NotBefore: time.Now().Add(-backdate), NotAfter: expires,
		BasicConstraintsValid: true, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth},
	}
}
