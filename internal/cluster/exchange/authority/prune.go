package authority

import (
	"maps"
	"slices"
	"time"

	"testudo/internal/installation/identity"
)

// maxRevoked bounds the revoked keys that the register keeps, so that it can explain a refusal.
const maxRevoked = 1024

func (r *register) isFull() bool { return len(r.nodes) >= maxNodes }

// pruneRevoked keeps the maxRevoked revoked keys that expire last, and drops the others. It reads no
// clock. Admit still refuses a dropped key, through the horizon. A former voter stays while
// Trust.Barred needs it.
func (r *register) pruneRevoked() {
	var revoked []identity.Fingerprint
	for key, n := range r.nodes {
		isBarred := n.Role.Votes() && n.Issuer == r.root.Trust.Authority
		if n.Forgotten && !isBarred {
			revoked = append(revoked, key)
		}
	}
	if len(revoked) <= maxRevoked {
		return
	}
	slices.SortFunc(revoked, func(a, b identity.Fingerprint) int { return r.nodes[a].Expires.Compare(r.nodes[b].Expires) })
	for _, key := range revoked[:len(revoked)-maxRevoked] {
		if expires := r.nodes[key].Expires; expires.After(r.horizon) {
			r.horizon = expires
		}
		delete(r.nodes, key)
	}
}

// pruneInvitations deletes the invitations that have ended, once the table is half full. Until then
// they let the master explain a refusal.
func (r *register) pruneInvitations(now time.Time) {
	if len(r.invitations) < maxInvitations/2 {
		return
	}
	isJoining := map[string]bool{}
	for _, n := range r.nodes {
		if !n.Confirmed && !n.Forgotten {
			isJoining[n.Invitation] = true
		}
	}
	maps.DeleteFunc(r.invitations, func(_ string, i *invitation) bool {
		isUsedUp := i.Left() <= 0 && !isJoining[i.ID]
		return i.Revoked || now.After(i.Expires) || isUsedUp
	})
}
