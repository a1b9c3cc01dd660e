package authority

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"testudo/internal/installation/identity"
	"testudo/internal/installation/ledger"
	"testudo/internal/installation/trustedtime"
)

// The keys of Table (docs/internals/identities.md#the-register).
const (
	rootKey          = "authority"
	horizonKey       = "horizon"
	nodePrefix       = "node/"       // followed by the fingerprint of the node's key
	invitationPrefix = "invitation/" // followed by the SHA-256 of the secret
)

// register is the decoded table. A published register is never modified.
type register struct {
	root        *root // nil before the first invitation or migration
	nodes       map[identity.Fingerprint]*record
	invitations map[string]*invitation
	// horizon is the latest expiry of the revoked keys that were dropped. An unknown key whose
	// certificate expires by then may have been revoked.
	horizon time.Time

	standingIsEphemeral bool // see MasterConfig.EphemeralWorkers; it isn't stored
}

type root struct {
	identity.Authority
	Trust identity.Trust `json:"trust"`
}

// replaceAuthority makes a new authority, whose certificate previous signs. previous may be nil.
func (r *root) replaceAuthority(previous *identity.Authority) error {
	next, err := identity.NewAuthority(previous)
	if err == nil {
		r.Authority, r.Trust.Authority = *next, next.Fingerprint()
	}
	return err
}

// record is one key of a node. A name has at most one record that isn't forgotten.
type record struct {
	identity.Peer
	PublicKey   ed25519.PublicKey    `json:"public_key"`
	Certificate []byte               `json:"certificate"`
	Issuer      identity.Fingerprint `json:"issuer"`
	Issued      time.Time            `json:"issued"`
	Invitation  string               `json:"invitation,omitempty"` // its ID
	Via         string               `json:"via,omitempty"`        // where the node reached the master when it joined
	Confirmed   bool                 `json:"confirmed,omitempty"`  // the node has stored its identity
	Candidate   bool                 `json:"candidate,omitempty"`  // the node votes, but hasn't become a member yet
	Forgotten   bool                 `json:"forgotten,omitempty"`
	// Obstacle is the latest reason why an ephemeral worker can't leave.
	Obstacle string `json:"obstacle,omitempty"`
}

// hasExpired reports whether the master refuses the node because of its certificate's date.
// That never happens to a voter; see identity.Trust.CheckVoter.
func (n *record) hasExpired(now time.Time) bool { return !n.Role.Votes() && now.After(n.Expires) }

type invitation struct {
	Invitation
	Tries   int    `json:"tries,omitempty"`
	Revoked bool   `json:"revoked,omitempty"`
	For     string `json:"for,omitempty"` // the only name that may use it; set by a migration
	// Token is stored only for the migration of a witness, which reads it from the ledger.
	Token string `json:"token,omitempty"`
}

func (i *invitation) isOpen(now time.Time) bool {
	return !i.Revoked && now.Before(i.Expires) && !i.isPostdated(now) && i.Left() > 0
}

// maxClockLead is how far in the future the creation time of a certificate or an invitation may lie.
const maxClockLead = time.Hour

// isPostdated reports whether the invitation was made while the clock was ahead, and so lasts too long.
func (i *invitation) isPostdated(now time.Time) bool { return i.Created.Sub(now) > maxClockLead }

func hashOf(secret identity.Secret) string {
	sum := sha256.Sum256(secret)
	return hex.EncodeToString(sum[:])
}

func newRegister() *register {
	return &register{nodes: map[identity.Fingerprint]*record{}, invitations: map[string]*invitation{}}
}

// decode returns the register of records that have passed the table's check.
func decode(records ledger.Records) *register {
	r := newRegister()
	for key, value := range records {
		_ = r.add(key, value)
	}
	return r
}

// add decodes one record. It skips keys that it doesn't know.
func (r *register) add(key string, value []byte) error {
	if name, ok := strings.CutPrefix(key, nodePrefix); ok {
		n := new(record)
		r.nodes[identity.Fingerprint(name)] = n
		return json.Unmarshal(value, n)
	}
	if hash, ok := strings.CutPrefix(key, invitationPrefix); ok {
		i := new(invitation)
		r.invitations[hash] = i
		err := json.Unmarshal(value, i)
		i.Ephemeral = isEphemeralID(i.ID)
		return err
	}
	if key == horizonKey {
		return json.Unmarshal(value, &r.horizon)
	}
	if key == rootKey {
		r.root = new(root)
		return json.Unmarshal(value, r.root)
	}
	return nil
}

// changesFrom returns the records in which r differs from stored; nil values delete.
func (r *register) changesFrom(stored map[string][]byte) map[string][]byte {
	changes := map[string][]byte{}
	for key := range stored {
		if strings.HasPrefix(key, nodePrefix) || strings.HasPrefix(key, invitationPrefix) {
			changes[key] = nil
		}
	}
	put := func(key string, value any) {
		text, _ := json.Marshal(value) // can't fail for these types
		changes[key] = text
		if bytes.Equal(text, stored[key]) {
			delete(changes, key)
		}
	}
	if r.root != nil {
		put(rootKey, r.root)
	}
	if !r.horizon.IsZero() {
		put(horizonKey, r.horizon)
	}
	for key, n := range r.nodes {
		put(nodePrefix+string(key), n)
	}
	for hash, i := range r.invitations {
		put(invitationPrefix+hash, i)
	}
	return changes
}

// named returns the record of a node that isn't forgotten, or nil.
func (r *register) named(name string) *record {
	for _, n := range r.nodes {
		if n.Name == name && !n.Forgotten {
			return n
		}
	}
	return nil
}

// hasJoined reports whether the named node has stored an identity that isn't revoked.
func (r *register) hasJoined(name string) bool {
	n := r.named(name)
	return n != nil && n.Confirmed
}

// issue gives n a new certificate, and stores it as its name's only record.
func (r *register) issue(n *record, lifetime time.Duration) (err error) {
	n.Issuer, n.Issued = r.root.Trust.Authority, time.Now().UTC()
	if r.isEphemeral(n) {
		n.Certificate, err = r.root.IssueEphemeral(n.Name, n.PublicKey, n.Issued.Add(lifetime))
	} else {
		n.Certificate, err = r.root.Issue(n.Name, n.Role, n.PublicKey, n.Issued.Add(lifetime))
	}
	if err != nil {
		return fmt.Errorf("issue a certificate for %s: %w", n.Name, err)
	}
	certificate, err := x509.ParseCertificate(n.Certificate)
	if err != nil {
		return err
	}
	if old := r.named(n.Name); old != nil && old != n {
		old.Forgotten = true
	}
	n.Peer = identity.PeerOf(certificate)
	r.nodes[n.Key] = n
	return nil
}

// isDue reports whether n needs a new certificate: after a rotation, once a third of its lifetime is
// over, if it was issued while the clock was ahead, or if n has become or ceased to be ephemeral.
func (r *register) isDue(n *record, lifetime time.Duration, clock *trustedtime.Clock) bool {
	hasOldIssuer := n.Issuer != r.root.Trust.Authority
	isAgeing := time.Until(n.Expires) < lifetime*2/3
	isPostdated := n.Issued.Sub(clock.Latest()) > maxClockLead
	return hasOldIssuer || isAgeing || isPostdated || n.Ephemeral != r.isEphemeral(n)
}

// updateTrust derives the root's lists from the records.
func (r *register) updateTrust() {
	t := &r.root.Trust
	t.Voters, t.Barred = nil, nil
	for _, key := range slices.Sorted(maps.Keys(r.nodes)) {
		switch n := r.nodes[key]; {
		case !n.Role.Votes():
		case !n.Forgotten:
			t.Voters = append(t.Voters, key)
		case n.Issuer == t.Authority:
			t.Barred = append(t.Barred, key)
		}
	}
}

func (r *root) credentials(n *record) identity.Credentials {
	return identity.Credentials{Chain: append([][]byte{n.Certificate}, r.Chain...), Trust: r.Trust}
}
