package masterport

import (
	"crypto/tls"
	"errors"
	"testing"
	"time"

	"testudo/internal/installation/identity"
	"testudo/internal/testkit/check"
)

func (w world) authority() *identity.Authority {
	a, err := identity.NewAuthority(nil)
	check.Must(w, err)
	return a
}

// joined gives a node an identity. It keeps the masters' key only while migrating.
func (w world) joined(a *identity.Authority, role identity.Role, migrating bool) func(*Config) {
	return func(c *Config) {
		i := identity.New()
		der, err := a.Issue(c.Name, role, i.PublicKey(), time.Now().Add(time.Hour))
		check.Must(w, err)
		i.Chain, i.Trust = append([][]byte{der}, a.Chain...), identity.Trust{Authority: a.Fingerprint(), MastersKey: migrating}
		c.Identity, err = identity.Open(w.TempDir())
		check.Must(w, err, c.Identity.Save(i))
		if !migrating {
			c.Key = Key{}
		}
	}
}

func (w world) changeTrust(n node, change func(*identity.Trust)) {
	i, _ := n.cfg.Identity.Identity()
	change(&i.Trust)
	check.Must(w, n.cfg.Identity.Save(i))
}

// wantRefused checks that a connection from one node to another fails at one end or the other.
func (w world) wantRefused(from, to node) {
	w.Helper()
	to.Listen("raft")
	conn, err := from.Dial(w.Context(), to.cfg.Name+":1516", "raft")
	if err == nil {
		defer func() { _ = conn.Close() }()
		if isOpen(conn) {
			w.Errorf("%s has accepted %s", to.cfg.Name, from.cfg.Name)
		}
	}
}

func TestOnlyVotersOfTheAuthorityConnect(t *testing.T) {
	inWorld(t, func(w world) {
		ours := w.authority()
		a, witness := w.start("a", w.joined(ours, identity.Eligible, false)), w.start("w", w.joined(ours, identity.Witness, false))
		w.pair(witness, a.Listen("raft"), "raft")
		for _, other := range []node{w.start("key"), w.start("worker", w.joined(ours, identity.Worker, false)), w.start("foreign", w.joined(w.authority(), identity.Eligible, false))} {
			w.wantRefused(other, a)
			w.wantRefused(a, other)
		}
	})
}

func TestTheMastersKeyCountsUntilAllHaveIdentities(t *testing.T) {
	inWorld(t, func(w world) {
		ours := w.authority()
		a, b, c := w.start("a", w.joined(ours, identity.Eligible, true)), w.start("b", w.joined(ours, identity.Eligible, true)), w.start("c")
		l := c.Listen("raft")
		toKey, err := a.Dial(w.Context(), "c:1516", "raft")
		check.Must(w, err)
		fromIdentity, err := l.Accept()
		check.Must(w, err, toKey.Close(), fromIdentity.Close())
		withKey, keyServer := w.pair(c, a.Listen("raft"), "raft")
		withIdentity, identityServer := w.pair(b, a.Listen("raft"), "raft")
		w.changeTrust(a, func(t *identity.Trust) { t.MastersKey = false })
		one := make([]byte, 1)
		_, _ = withKey.Write(one)
		_, _ = withIdentity.Write(one)
		if _, err := keyServer.Read(one); !errors.Is(err, identity.ErrForeign) {
			w.Errorf("the open connection with the key: %v", err)
		}
		_, err = identityServer.Read(one)
		check.Must(w, err)
		w.wantRefused(c, a)
	})
}

func TestARevokedVoterLosesItsOpenConnections(t *testing.T) {
	inWorld(t, func(w world) {
		ours := w.authority()
		a, b := w.start("a", w.joined(ours, identity.Eligible, false)), w.start("b", w.joined(ours, identity.Eligible, false))
		client, server := w.pair(b, a.Listen("raft"), "raft")
		self, _ := b.cfg.Identity.Self()
		w.changeTrust(a, func(t *identity.Trust) { t.Barred = []identity.Fingerprint{self.Key} })
		_, _ = client.Write([]byte{1})
		if n, err := server.Read(make([]byte, 1)); n != 0 || !errors.Is(err, identity.ErrNotVoter) {
			w.Errorf("Read: %d, %v", n, err)
		}
		w.wantRefused(b, a)
	})
}

func TestAStandbyRelaysTLSForTheMasterUnread(t *testing.T) {
	inWorld(t, func(w world) {
		ours := w.authority()
		a, b := w.start("a", w.joined(ours, identity.Eligible, false)), w.start("b", w.joined(ours, identity.Eligible, false))
		workers, worker := a.Lead(1), Config{Name: "worker"}
		w.joined(ours, identity.Worker, false)(&worker)
		b.Follow(1, "a:1516")
		for _, protocol := range []string{identity.WorkerProtocol, identity.JoinProtocol} {
			client, done := tls.Client(w.dial("worker", "b"), worker.Identity.TLS(protocol)), make(chan error)
			go func() { done <- client.HandshakeContext(w.Context()) }()
			conn, err := workers.Accept()
			check.Must(w, err)
			settings := a.cfg.Identity.TLS(protocol)
			settings.VerifyConnection = nil
			check.Must(w, tls.Server(conn, settings).HandshakeContext(w.Context()), <-done, conn.Close())
			if peer := identity.PeerOf(client.ConnectionState().PeerCertificates[0]); peer.Name != "a" {
				w.Errorf("%s ends at %s", protocol, peer.Name)
			}
		}
	})
}
