// Package identity gives each node a key and a certificate of its own, for mutual TLS between
// nodes (docs/internals/identities.md).
//
// A node gets its identity with a [Token], from the master's [Authority]. A [Holder] keeps it.
package identity

import (
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"slices"
	"time"
)

// The ALPN names of the connections that end at the master. Other nodes relay them unread.
const (
	WorkerProtocol = "testudo-worker/1" // a worker's session
	JoinProtocol   = "testudo-join/1"   // one call of Join
)

// Role is the kind of node that a certificate was issued for. It decides the node's permissions.
type Role string

// The roles of nodes.
const (
	Worker   Role = "worker"
	Eligible Role = "eligible" // the node is the master, or may become it
	Witness  Role = "witness"
)

// Votes reports whether a node in this role may hold the ledger, and so is trusted like the
// master.
func (r Role) Votes() bool { return r == Eligible || r == Witness }

func (r Role) isValid() bool { return r == Worker || r.Votes() }

// Fingerprint is the SHA-256 of a public key, in hexadecimal.
type Fingerprint string

func fingerprintOf(c *x509.Certificate) Fingerprint {
	sum := sha256.Sum256(c.RawSubjectPublicKeyInfo)
	return Fingerprint(hex.EncodeToString(sum[:]))
}

// Peer is the content of a node's certificate.
type Peer struct {
	Name    string      `json:"name"`
	Role    Role        `json:"role"`
	Key     Fingerprint `json:"key"`
	Expires time.Time   `json:"expires"`
	// Ephemeral marks a plain worker that leaves the cluster when it stops.
	Ephemeral bool `json:"ephemeral,omitempty"`
	// Public is the key itself. It is zero unless PeerOf has found an Ed25519 key.
	Public [ed25519.PublicKeySize]byte `json:"-"`
}

// PeerOf returns the content of a certificate. It verifies nothing, so call it after the
// handshake.
func PeerOf(c *x509.Certificate) Peer {
	p := Peer{Name: c.Subject.CommonName, Role: Worker, Key: fingerprintOf(c), Expires: c.NotAfter}
	key, _ := c.PublicKey.(ed25519.PublicKey)
	copy(p.Public[:], key)
	if units := c.Subject.OrganizationalUnit; len(units) == 1 && Role(units[0]).Votes() {
		p.Role = Role(units[0])
	}
	p.Ephemeral = p.Role == Worker && slices.Contains(c.Subject.Organization, ephemeralMark) //nolint:misspell // the field's name
	return p
}

// Errors of verification.
var (
	ErrForeign  = errors.New("the certificate isn't from this cluster's certificate authority")
	ErrNotVoter = errors.New("the certificate isn't that of a master-eligible node or a witness")
)

// Trust lists the certificates that a node accepts from the master and from voters.
type Trust struct {
	Authority Fingerprint `json:"authority"`
	// Voters are accepted whichever authority has signed their certificates. So a voter that
	// was off during a rotation can come back.
	Voters []Fingerprint `json:"voters,omitempty"`
	// Barred are former voters, whose certificates may still say that they vote.
	Barred []Fingerprint `json:"barred,omitempty"`
	// MastersKey is set while a voter has no identity yet, so that voters still accept etc/masters.key.
	MastersKey bool `json:"masters_key,omitempty"`
}

// CheckVoter verifies the certificates of a node that claims to be the master or a voter. It
// ignores dates: a voter has the authority's key anyway, and no election should depend on clocks.
func (t Trust) CheckVoter(chain []*x509.Certificate) error {
	if len(chain) == 0 {
		return ErrForeign
	}
	switch p := PeerOf(chain[0]); {
	case slices.Contains(t.Voters, p.Key):
		return nil
	case !t.Authority.HasSigned(chain):
		return ErrForeign
	case !p.Role.Votes() || slices.Contains(t.Barred, p.Key):
		return ErrNotVoter
	}
	return nil
}

func (t Trust) checkConnection(s tls.ConnectionState) error { return t.CheckVoter(s.PeerCertificates) }

// HasSigned reports whether a chain leads from its first certificate to the authority with
// this fingerprint.
func (f Fingerprint) HasSigned(chain []*x509.Certificate) bool {
	for i := 1; i < min(len(chain), 1+maxAuthorities); i++ {
		if chain[i-1].CheckSignatureFrom(chain[i]) != nil {
			return false
		}
		if fingerprintOf(chain[i]) == f {
			return true
		}
	}
	return false
}

// Credentials are the public part of an identity. The master sends them to the node.
type Credentials struct {
	Chain [][]byte `json:"chain"` // in DER: the node's certificate, then Authority.Chain
	Trust Trust    `json:"trust"`
}
