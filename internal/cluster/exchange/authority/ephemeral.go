package authority

import (
	"context"
	"fmt"
	"strings"
	"time"

	"testudo/internal/installation/identity"
)

const (
	// ephemeralPrefix begins the id of an invitation for ephemeral workers. The id decides, because a
	// master of 0.4 keeps it in invitations and nodes, but drops the fields that it doesn't know.
	ephemeralPrefix = "eph-"
	// maxUsedBy bounds the names that such an invitation keeps.
	maxUsedBy = 3
	// expiryNotice is how long before its end such an invitation is mentioned.
	expiryNotice = 30 * 24 * time.Hour
)

func isEphemeralID(id string) bool { return strings.HasPrefix(id, ephemeralPrefix) }

// isEphemeral reports whether a node's invitation makes it ephemeral. Its certificate follows.
func (r *register) isEphemeral(n *record) bool {
	return n.Role == identity.Worker && (isEphemeralID(n.Invitation) || n.Invitation == standingID && r.standingIsEphemeral)
}

// use counts a node that joins with the invitation.
func (i *invitation) use(name string) {
	i.UsedBy = append(i.UsedBy, name)
	if surplus := len(i.UsedBy) - maxUsedBy; i.Ephemeral && surplus > 0 {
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
	r, all := m.register(), map[string]Ephemeral{}
	for key, n := range r.nodes {
		if n.Confirmed && !n.Forgotten && r.isEphemeral(n) {
			all[n.Name] = Ephemeral{Name: n.Name, Key: key, Obstacle: n.Obstacle}
		}
	}
	return all
}

// SetObstacle stores what keeps an ephemeral worker from leaving, so that every later master can say so.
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

// RevokeEphemeral revokes the key of an ephemeral worker. It reports false if the key is no longer that
// of one, such as after a successor has taken its name.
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
	return isRevoked && err == nil, err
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

// ExpiryNotice returns a sentence if the last open invitation that ephemeral workers use ends soon,
// and otherwise "".
func (m *Master) ExpiryNotice() string {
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
	if last.Expires.Sub(now) > min(expiryNotice, last.Expires.Sub(last.Created)/4) {
		return ""
	}
	return fmt.Sprintf("No ephemeral worker can join after %s, when invitation %s expires; "+
		"give them a new token of 'testudo ctl invite --ephemeral'.", formatTime(last.Expires), last.ID)
}
