package authority

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/ledger"
	"testudo/internal/installation/trustedtime"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

const (
	maxNodes       = 4096 // records of nodes, forgotten ones included
	maxInvitations = 1024
)

// MasterConfig configures a Master.
type MasterConfig struct {
	Name     string // this node's name
	Cluster  string
	Port     int // the cluster's port on this node
	Own      *identity.Holder
	Tables   *ledger.Tables
	Lifetime time.Duration      // of a certificate
	Clock    *trustedtime.Clock // may be nil

	Addresses func() []string           // HOST:PORT of this node and the other voters, the best first
	Workers   func() []member.Member    // the connected workers
	Absent    func() []member.Departure // the workers that should be connected but aren't
	Members   func() []replica.Member   // the members of the election; none on a fixed master
	// CanInvite returns an error if the cluster can't take nodes in this role.
	CanInvite func(identity.Role) error
	// Settings returns the cluster's settings for a node that joins.
	Settings func(context.Context) ([]byte, error)
	// Standing lists the standing invitations. Only they need RemoveMember, which removes a member
	// of the election.
	Standing     []*identity.Standing
	RemoveMember func(ctx context.Context, name string) error
	// EphemeralWorkers makes the plain workers of a standing invitation ephemeral.
	EphemeralWorkers bool
	// HasBucket reports whether the cluster has a bucket. It may be nil.
	HasBucket func() bool
	// Joined is called before a node gets its certificate, since it needn't confirm that. It may be nil.
	Joined func(node identity.Peer, invitation, address string)

	Log    *slog.Logger
	Health *status.Board
}

// Master is the master's end of the exchange, and the owner of the register. It is safe for
// concurrent use.
type Master struct {
	cfg      MasterConfig
	store    *ledger.Store
	refusals logging.Refusals
	updating sync.Mutex

	mu      sync.Mutex
	current *register
	links   map[string]*link // by the worker's name
	changed wakeup.Broadcast // current or a link has changed
}

// OpenMaster reads the register. If the cluster has an authority, it also renews this node's own
// certificate.
func OpenMaster(ctx context.Context, cfg MasterConfig) (*Master, error) {
	m := &Master{cfg: cfg, store: cfg.Tables.Store(Table), links: map[string]*link{}}
	stored, err := m.store.Load(ctx)
	if err != nil {
		return nil, err
	}
	m.current = m.decode(stored)
	if m.current.root == nil {
		if cfg.Own.Has() {
			cfg.Log.Warn("This master has an identity, but not the cluster's certificate authority, so it refuses joined nodes. Restore " +
				Table.Path() + " from the previous master, or invite each node and run 'testudo join --again' there.")
		} else if len(cfg.Standing) > 0 {
			return m, m.update(ctx, m.ensureAuthority)
		}
		return m, nil
	}
	err = m.update(ctx, func(*register) error { return nil })
	if self, _ := cfg.Own.Self(); err != nil && !slices.Contains(m.current.root.Trust.Voters, self.Key) {
		return nil, err
	}
	return m, nil // Run retries a failed renewal
}

func (m *Master) decode(stored ledger.Records) *register {
	r := decode(stored)
	r.standingIsEphemeral = m.cfg.EphemeralWorkers
	return r
}

func (m *Master) register() *register {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.current
}

// HasAuthority reports whether the cluster has identities.
func (m *Master) HasAuthority() bool { return m.register().root != nil }

// update lets change modify a copy of the register, and commits the result. It also renews
// this node's own certificate.
func (m *Master) update(ctx context.Context, change func(*register) error) error {
	m.updating.Lock()
	defer m.updating.Unlock()
	stored := m.store.All()
	r := m.decode(stored)
	if err := change(r); err != nil || r.root == nil {
		return err
	}
	own, err := m.renewOwn(r)
	if err != nil {
		return err
	}
	r.pruneRevoked()
	r.updateTrust()
	if changes := r.changesFrom(stored); len(changes) > 0 {
		if err := m.store.Commit(ctx, changes); err != nil {
			return fmt.Errorf("store the identities: %w", err)
		}
	}
	own.Credentials = r.root.credentials(r.named(m.cfg.Name))
	err = m.cfg.Own.Save(own) // before anyone sees r, so that TLS is ready for the nodes in it
	m.change(func() { m.current = r })
	if err != nil {
		return fmt.Errorf("store the master's own identity: %w", err)
	}
	return nil
}

// renewOwn makes sure that r has a current certificate for this node.
func (m *Master) renewOwn(r *register) (identity.Identity, error) {
	own, ok := m.cfg.Own.Identity()
	self, _ := m.cfg.Own.Self()
	n := r.nodes[self.Key]
	if !ok || n != nil && (n.Forgotten || n.Name != m.cfg.Name) {
		if n != nil {
			n.Forgotten = true // this node was renamed
		}
		own, n = identity.New(), nil
	}
	if n != nil && n.Role == identity.Eligible && !r.isDue(n, m.cfg.Lifetime, m.cfg.Clock) {
		n.Confirmed, n.Candidate = true, false
		return own, nil
	}
	n = &record{Name: m.cfg.Name, Role: identity.Eligible, PublicKey: own.PublicKey(), Confirmed: true}
	return own, r.issue(n, m.cfg.Lifetime)
}

// ensureAuthority creates the cluster's certificate authority if there is none.
func (m *Master) ensureAuthority(r *register) error {
	if r.root != nil {
		return nil
	}
	r.root = &root{Trust: identity.Trust{MastersKey: len(m.membersWithoutIdentity(r)) > 0}}
	return r.root.replaceAuthority(nil)
}

// membersWithoutIdentity returns the other members of the election that still need the masters' key.
func (m *Master) membersWithoutIdentity(r *register) []replica.Member {
	return slices.DeleteFunc(slices.Clone(m.cfg.Members()), func(v replica.Member) bool { return v.Name == m.cfg.Name || r.hasJoined(v.Name) })
}

func (m *Master) isMember(name string) bool {
	return slices.ContainsFunc(m.cfg.Members(), func(v replica.Member) bool { return v.Name == name })
}

// ServerTLS returns the settings for one connection of a worker or of a node that joins, or
// nil if the cluster has no authority. The handshake also succeeds for a node that was
// forgotten or has expired, so that Admit can tell it why it is refused.
func (m *Master) ServerTLS() *tls.Config {
	r, settings := m.register(), m.cfg.Own.TLS(identity.WorkerProtocol, identity.JoinProtocol)
	if r.root == nil || settings == nil {
		return nil
	}
	settings.GetCertificate = m.standingCertificate
	settings.VerifyConnection = func(s tls.ConnectionState) error {
		chain := s.PeerCertificates
		switch {
		case len(chain) == 0:
		case s.NegotiatedProtocol == identity.JoinProtocol: // the token decides
			return nil
		case m.register().nodes[identity.PeerOf(chain[0]).Key] != nil, m.register().root.Trust.Authority.HasSigned(chain):
			return nil
		}
		return identity.ErrForeign
	}
	return settings
}

// Admit decides whether a worker may have a session under this name. peer is nil if the worker
// uses the shared key. Otherwise Admit sets its role from the register. The error is sent to
// the worker, and includes a remedy.
func (m *Master) Admit(name string, peer *identity.Peer) error {
	r := m.register()
	if peer == nil {
		if r.hasJoined(name) {
			return fmt.Errorf("the name %s belongs to a node with an identity; give this node another <node_name>, or run 'testudo ctl forget %[1]s' on the master", name)
		}
		return nil
	}
	n := r.nodes[peer.Key]
	if n == nil { // the register is from a backup that is older than the node, or a former voter has signed the certificate
		mayBeRevoked := !r.horizon.IsZero() && !peer.Expires.After(r.horizon)
		isNameTaken := r.hasJoined(peer.Name)
		lacksKey := peer.Public == identity.Peer{}.Public // it isn't an Ed25519 key
		n = &record{Peer: *peer, Forgotten: mayBeRevoked || isNameTaken || lacksKey}
		if n.Role == identity.Eligible {
			n.Role = identity.Worker
		}
	}
	switch {
	case n.Forgotten:
		return fmt.Errorf("%s; to bring the node back, %s", revokedCause(n.Name), identity.ComeBack)
	case n.Name != name:
		return fmt.Errorf("this node has joined as %s; set its <node_name> to that, or %s", n.Name, identity.ComeBack)
	case n.Role == identity.Witness:
		return fmt.Errorf("%s has joined as a witness, which can't be a worker", n.Name)
	case n.hasExpired(m.expiryTime()):
		return fmt.Errorf("the certificate of %s expired at %s, while the node was away; if the master's clock is right, bring the node back: %s",
			n.Name, formatTime(n.Expires), identity.ComeBack)
	}
	peer.Role = n.Role
	return nil
}

// expiryTime returns the time with which to compare a certificate's expiry. It replaces time.Now, so that
// a wrong clock locks no worker out.
func (m *Master) expiryTime() time.Time {
	return m.cfg.Clock.Cutoff(m.cfg.Lifetime).Add(m.cfg.Lifetime)
}

func formatTime(t time.Time) string { return t.UTC().Format(time.DateTime + " MST") }

// HasJoined reports whether the named node has an identity.
func (m *Master) HasJoined(name string) bool { return m.register().hasJoined(name) }

// Joined returns the nodes for which HasJoined is true, except for the witnesses.
func (m *Master) Joined() (names []string) {
	for _, n := range m.register().nodes {
		if n.Confirmed && !n.Forgotten && n.Role != identity.Witness {
			names = append(names, n.Name)
		}
	}
	return names
}

// HasIssued is like HasJoined, but also counts a join that wasn't finished.
func (m *Master) HasIssued(name string) bool { return m.register().named(name) != nil }

// Revoke revokes the named node's identity. It returns the role that the node had, or "" if
// it had no identity. The caller must first remove a voter from the election, and end the
// node's session afterwards.
func (m *Master) Revoke(ctx context.Context, name string) (role identity.Role, err error) {
	err = m.update(ctx, func(r *register) error {
		if n := r.named(name); n != nil {
			role, n.Forgotten = n.Role, true
		}
		return nil
	})
	if err != nil || role == "" {
		return "", err
	}
	m.cfg.Log.Info("Revoked the identity of " + name + ".")
	if role.Votes() {
		m.cfg.Log.Warn(name + " had the key of the certificate authority. Unless its disk is wiped, run 'testudo ctl rotate authority'.")
	}
	return role, nil
}

// await waits until done returns true, and calls it with m.mu locked. It returns false if ctx
// ends first.
func (m *Master) await(ctx context.Context, done func() bool) bool {
	for {
		m.mu.Lock()
		isDone, changed := done(), m.changed.Next()
		m.mu.Unlock()
		if isDone {
			return true
		}
		if !wakeup.Wait(ctx, changed) {
			return false
		}
	}
}

// change runs f with m.mu locked, and wakes the callers of await.
func (m *Master) change(f func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f()
	m.changed.Notify()
}
