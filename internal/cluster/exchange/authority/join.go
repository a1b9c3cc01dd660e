package authority

import (
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"time"

	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/config"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/logging"
)

const (
	maxVoters   = 9                // the most members that an election can have
	maxRepeats  = 16               // how often the nodes of one invitation may repeat an unfinished join
	requestTime = 10 * time.Second // how long an unauthenticated peer may take to present its token
)

var errTooManyVoters = fmt.Errorf("the cluster has %d master-eligible nodes and witnesses, which is the limit; remove one with 'testudo ctl forget NODE'", maxVoters)

// ServeJoin answers identity.Join on a connection that has finished its handshake. The caller
// closes the connection.
func (m *Master) ServeJoin(ctx context.Context, conn *tls.Conn) {
	defer context.AfterFunc(ctx, func() { _ = conn.NetConn().Close() })()
	from, _, _ := net.SplitHostPort(conn.RemoteAddr().String())
	_ = conn.SetDeadline(time.Now().Add(requestTime))
	q, err := identity.ReadJoinRequest(conn)
	var (
		n     *record
		reply = identity.JoinReply{Master: m.cfg.Name}
	)
	if err == nil {
		_ = conn.SetDeadline(time.Now().Add(identity.JoinTime))
		key, _ := conn.ConnectionState().PeerCertificates[0].PublicKey.(ed25519.PublicKey)
		n, err = m.join(ctx, q, key, &reply)
	}
	if errors.Is(err, identity.ErrNotNeeded) {
		reply.NotNeeded = true
	} else if err != nil {
		m.refusals.Log(m.cfg.Log, slog.LevelWarn, "Refused a node that wants to join: "+err.Error()+".", slog.String("address", from))
		reply = identity.JoinReply{Refusal: err.Error(), Retry: errors.Is(err, ledger.ErrDeposed)}
	}
	if n != nil && m.cfg.Joined != nil {
		m.cfg.Joined(n.Peer, n.Invitation, from)
	}
	text, _ := json.Marshal(reply) // can't fail for these types
	var saved [1]byte
	if _, err := conn.Write(text); err != nil || n == nil {
		return
	}
	if _, err := io.ReadFull(conn, saved[:]); err != nil || saved[0] != identity.Saved {
		m.cfg.Log.Warn("Node "+n.Name+" didn't finish joining; it can repeat the command with the same token.", slog.String("address", from))
		return
	}
	m.cfg.Log.Info("Node "+n.Name+" has joined.", slog.String("role", string(n.Role)), slog.String("invitation", n.Invitation), slog.String("address", from))
	_ = m.update(ctx, func(r *register) error { // after an error, the node's first session confirms it
		if own := r.nodes[n.Key]; own != nil {
			own.Confirmed = true
		}
		return nil
	})
}

// join registers a node, and fills in the reply.
func (m *Master) join(ctx context.Context, q identity.JoinRequest, key ed25519.PublicKey, reply *identity.JoinReply) (n *record, err error) {
	i, err := m.checkJoin(m.register(), q) // check first without the lock, so that unauthenticated peers can't delay updates
	switch {
	case err != nil:
		return nil, err
	case key == nil:
		return nil, errors.New("the node's key isn't an Ed25519 key")
	case i.Role != identity.Witness && i.For == "":
		if reply.Settings, err = m.cfg.Settings(ctx); err != nil {
			return nil, fmt.Errorf("the master can't provide its settings: %w", err)
		}
	}
	if err := m.vacate(ctx, i, q.Name); err != nil {
		return nil, err
	}
	earlier := m.register().named(q.Name)
	err = m.update(ctx, func(r *register) error {
		if i, err = m.checkJoin(r, q); err != nil {
			return err
		}
		if r.isFull() {
			return fmt.Errorf("the cluster has %d identities; forget the nodes that are gone, and run 'testudo ctl rotate authority'", maxNodes)
		}
		for _, other := range r.nodes {
			if key.Equal(other.PublicKey) && (other.Confirmed || other.Forgotten || other.Name != q.Name) {
				return errors.New("the node's key has been used before")
			}
		}
		i.Tries++
		if !r.isRepeating(q.Name, i) {
			i.use(q.Name)
		}
		n = &record{Name: q.Name, Role: i.Role, PublicKey: key, Invitation: i.ID, Candidate: i.Role.Votes() && i.For == ""}
		n.Via, _ = config.MasterAddress(q.Via, m.cfg.Port) // a bad address only leaves it empty
		return r.issue(n, m.cfg.Lifetime)
	})
	if err != nil {
		return nil, err
	}
	replacesUnfinished := earlier != nil && earlier.Obstacle != "" && !q.Again
	if replacesUnfinished {
		m.cfg.Log.Warn("A new " + q.Name + " replaces an ephemeral worker that couldn't leave, because " +
			logging.Printable(earlier.Obstacle) +
			". The earlier worker's remaining events and alerts are only on its disk.")
	}
	reply.Credentials = m.register().root.credentials(n)
	return n, nil
}

// checkJoin returns the request's invitation, or the reason for a refusal.
func (m *Master) checkJoin(r *register, q identity.JoinRequest) (*invitation, error) {
	const another = "make another with 'testudo ctl invite' on the master"
	if i := m.standingFor(q.Secret); i != nil {
		return i, m.checkStanding(r, q, i.Role)
	}
	now, i, old := time.Now(), r.invitations[hashOf(q.Secret)], r.named(q.Name)
	switch {
	case i == nil, i.For != "" && i.For != q.Name:
		return nil, errors.New("the token is wrong: this cluster has no such invitation; " + another)
	case i.Revoked:
		return nil, errors.New("the token was revoked; " + another)
	case !now.Before(i.Expires):
		return nil, fmt.Errorf("the token expired at %s; if the master's clock is right, %s", formatTime(i.Expires), another)
	case i.isPostdated(now):
		return nil, fmt.Errorf("the token was made at %s, which is in the future; check the master's clock, and %s", formatTime(i.Created), another)
	}
	hasTooManyTries := i.Tries >= i.Uses+maxRepeats
	isUsedUp := i.Left() <= 0 && !r.isRepeating(q.Name, i)
	if hasTooManyTries || isUsedUp {
		return nil, errors.New("the token has already been used as often as it allows; " + another)
	}
	if err := config.CheckWorkerName(q.Name); err != nil {
		return nil, fmt.Errorf("%w; give another --name", err)
	}
	switch {
	case q.Name == m.cfg.Name:
		return nil, fmt.Errorf("the name %s is taken by the master; give another --name", q.Name)
	case m.isNameTaken(r, q, i):
		return nil, fmt.Errorf("the name %s is taken by another node; give another --name, or, if that node is gone, run 'testudo ctl forget %[1]s' on the master", q.Name)
	case i.Role.Votes() && old == nil && len(r.root.Trust.Voters) >= maxVoters:
		return nil, errTooManyVoters
	}
	return i, nil
}

// isNameTaken reports whether another node has the name under which a node wants to join.
func (m *Master) isNameTaken(r *register, q identity.JoinRequest, i *invitation) bool {
	old := r.named(q.Name)
	if old != nil && old.Confirmed && !old.hasExpired(m.expiryTime()) {
		// An ephemeral worker may take the name of an absent one. Package alertcoverage reports any lost alerts.
		isSuccessor := i.Ephemeral && r.isEphemeral(old)
		if !isSuccessor {
			return true
		}
	}
	if i.For != "" { // a migration invites the very node that has the name
		return false
	}

	isConnected := slices.ContainsFunc(m.cfg.Workers(), func(w member.Member) bool { return w.Name == q.Name })
	isAbsent := slices.ContainsFunc(m.cfg.Absent(), func(d member.Departure) bool { return d.Name == q.Name })
	wouldReplaceAbsent := isAbsent && old == nil && !q.Again
	wouldReplaceVoter := !i.Role.Votes() && m.isMember(q.Name)
	return isConnected || wouldReplaceAbsent || wouldReplaceVoter
}

// isRepeating reports whether the named node has used the invitation without finishing.
func (r *register) isRepeating(name string, i *invitation) bool {
	n := r.named(name)
	return n != nil && !n.Confirmed && n.Invitation == i.ID
}
