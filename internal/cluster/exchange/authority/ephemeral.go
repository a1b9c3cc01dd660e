package authority

import (
	"context"
	"fmt"
	"strings"
	"time"

	"testudo/internal/installation/identity"
)

const (
	// ephemeralPrefix begins the id of an invitation for ephemeral workers. The id carries this mark,
	// because a Testudo 0.4 master keeps the id in invitations and nodes, but drops unknown fields.
	ephemeralPrefix = "eph-"
	// maxUsedBy bounds Invitation.UsedBy in an ephemeral invitation.
	maxUsedBy = 3
	// expiryNotice is the earliest that expiryRemark warns before an ephemeral invitation expires.
	expiryNotice = 30 * 24 * time.Hour
)

func isEphemeralID(id string) bool { return strings.HasPrefix(id, ephemeralPrefix) }

// isEphemeral reports whether a node's invitation makes it ephemeral. If the node's certificate
// disagrees, the certificate is due for renewal.
func (r *register) isEphemeral(n *record) bool {
	byStanding := n.Invitation == standingID && r.standingIsEphemeral
	return n.Role == identity.Worker && (isEphemeralID(n.Invitation) || byStanding)
}

// use counts a node that joins with the invitation.
func (i *invitation) use(name string) {
	i.UsedBy = append(i.UsedBy, name)
	surplus := len(i.UsedBy) - maxUsedBy
	if i.Ephemeral && surplus > 0 {
		i.UsedBy = i.UsedBy[surplus:]
		i.Earlier += surplus
	}
}

// Ephemeral is an ephemeral worker that belongs to the cluster.
type Ephemeral struct {
	Name     string
	Key      identity.Fingerprint
	Obstacle string // see Master.SetObstacle
}

// Ephemerals returns the ephemeral workers by name, whether they are connected or not.
func (m *Master) Ephemerals() map[string]Ephemeral {
	r := m.register()
	all := map[string]Ephemeral{}
	for key, n := range r.nodes {
		if n.Confirmed && !n.Forgotten && r.isEphemeral(n) {
			all[n.Name] = Ephemeral{Name: n.Name, Key: key, Obstacle: n.Obstacle}
		}
	}
	return all
}

// SetObstacle stores why an ephemeral worker can't leave, so that later masters can report it too.
func (m *Master) SetObstacle(ctx context.Context, key identity.Fingerprint, obstacle string) error {
	if n := m.register().nodes[key]; n == nil || n.Obstacle == obstacle {
		return nil
	}
	return m.update(ctx, func(r *register) error {
		if n := r.nodes[key]; n != nil && !n.Forgotten {
			n.Obstacle = obstacle
		}
		return nil
	})
}

// RevokeEphemeral revokes the key of an ephemeral worker. It reports false if no ephemeral worker has
// the key any more, for example because a successor has taken the worker's name.
func (m *Master) RevokeEphemeral(ctx context.Context, key identity.Fingerprint) (isRevoked bool, err error) {
	err = m.update(ctx, func(r *register) error {
		n := r.nodes[key]
		isRevoked = n != nil && !n.Forgotten && r.isEphemeral(n)
		if isRevoked {
			n.Forgotten = true
			n.Obstacle = ""
		}
		return nil
	})
	stored := m.register().nodes[key] // update can fail after its commit, so check the stored record
	return isRevoked && (stored == nil || stored.Forgotten), err
}

// Former returns the names whose identities are all revoked.
func (m *Master) Former() map[string]bool {
	former := map[string]bool{}
	r := m.register()
	for _, n := range r.nodes {
		former[n.Name] = true
	}
	for _, n := range r.nodes {
		if !n.Forgotten {
			delete(former, n.Name)
		}
	}
	return former
}

const noBucket = "Ephemeral workers can't leave by themselves, because the cluster has no bucket for their alerts; see docs/bucket.md."

func (m *Master) lacksBucket() bool { return m.cfg.HasBucket != nil && !m.cfg.HasBucket() }

// Remark returns a sentence if ephemeral workers can't leave, and one if they soon can't join.
func (m *Master) Remark() string {
	if m.lacksBucket() && len(m.Ephemerals()) > 0 {
		return strings.TrimSpace(noBucket + " " + m.expiryRemark())
	}
	return m.expiryRemark()
}

// expiryRemark returns a warning if ephemeral workers soon can't join any more, and otherwise "". It
// considers the open ephemeral invitation that expires last, and only if a worker has used it.
func (m *Master) expiryRemark() string {
	now := time.Now()
	var last *invitation
	for _, i := range m.register().invitations {
		if i.Ephemeral && i.isOpen(now) && (last == nil || i.Expires.After(last.Expires)) {
			last = i
		}
	}
	if last == nil || len(last.UsedBy) == 0 {
		return ""
	}
	lifetime := last.Expires.Sub(last.Created)
	if last.Expires.Sub(now) > min(expiryNotice, lifetime/4) {
		return ""
	}
	return fmt.Sprintf("No ephemeral worker can join after %s, when invitation %s expires; "+
		"give them a new token of 'testudo ctl invite --ephemeral'.", formatTime(last.Expires), last.ID)
}
