package replica

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/raft"

	"testudo/internal/platform/wakeup"
)

// This file finds members that have new addresses (docs/internals/masters.md#new-addresses).

// interimMark makes an address unique, as ID~ADDRESS, while raft's configuration may still list
// another member with it. Raft changes one member at a time, and refuses duplicates.
const interimMark = "~"

func plainAddress(address raft.ServerAddress) string {
	start := strings.LastIndex(string(address), interimMark) + 1
	return string(address[start:])
}

// routes holds the members' real addresses.
type routes map[raft.ServerID]string

// route returns the real address of the member that raft's configuration lists at address.
func (r *Replica) route(id raft.ServerID, address string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return cmp.Or(r.swapped[id], address)
}

// Locate makes this node look for members at the given addresses too, in place of those from an
// earlier call. It returns an error unless a node answers at each of them.
func (r *Replica) Locate(ctx context.Context, addresses ...string) error {
	if len(addresses) > maxMembers {
		return fmt.Errorf("a cluster has at most %d members; give one address for each", maxMembers)
	}
	r.mu.Lock()
	r.located = slices.Clone(addresses)
	r.mu.Unlock()
	defer wakeup.Notify(r.pollNow)
	if a := r.gather(ctx, addresses); len(a.errs) > 0 {
		return fmt.Errorf("not all members answer%s; start them, or leave their addresses out", a.describeErrors())
	}
	return nil
}

// newAddresses returns where members have answered, if id lists them elsewhere.
func (a answers) newAddresses(id identity) (addresses []string) {
	for address, peer := range a.reports {
		s, isMember := findServer(id.Members, withName(nameOf(peer.ID)))
		hasMoved := isMember && address == peer.Address && address != s.Address
		if hasMoved && peer.Lineage.Origin == id.Lineage.Origin {
			addresses = append(addresses, address)
		}
	}
	return addresses
}

// findSwap returns the members' routes if some have exchanged addresses: each member answers with
// its log, at one of the members' addresses. Otherwise it returns nil.
func findSwap(members []server, self report, a answers) routes {
	found, listed := routes{}, routes{}
	for _, s := range members {
		peer := a.reports[s.Address]
		if s.Address == self.Address && peer.ID == "" {
			peer = self
		}
		seat := cmp.Or(peer.Seat, peer.ID)
		isMember := peer.Lineage == self.Lineage && slices.ContainsFunc(members, withID(seat))
		if !isMember || peer.Address != s.Address {
			return nil
		}
		found[seat] = s.Address
		listed[s.ID] = s.Address
	}

	isIncluded := found[cmp.Or(self.Seat, self.ID)] == self.Address
	if len(found) < len(members) || !isIncluded || maps.Equal(found, listed) {
		return nil
	}
	return found
}

// resumeAfterSwap lets the election go on if the members have only exchanged addresses. None of
// them can be the clone of a running member then, because no address is left for the original.
func (r *Replica) resumeAfterSwap(ctx context.Context, polled identity, a answers) error {
	found := findSwap(polled.Members, r.report(), a)
	if found == nil {
		return nil
	}
	return r.do(ctx, func(identity) error { // supervise starts raft after each job
		resumed := false
		r.updateStanding(polled, func(s *standing) {
			r.swapped = found
			resumed = s.onlyMoved
			if resumed {
				s.suspension = ""
				s.nextSerial = ""
				s.onlyMoved = false
			}
		})
		if resumed {
			r.cfg.Log.Info("This node votes again: all members answer, and have only exchanged their addresses")
		}
		return nil
	})
}

// forgetSwap drops the routes once the members are listed with them.
func (r *Replica) forgetSwap(members []server) {
	r.mu.Lock()
	defer r.mu.Unlock()
	isOutdated := func(s server) bool { return cmp.Or(r.swapped[s.ID], s.Address) != s.Address }
	if !slices.ContainsFunc(members, isOutdated) {
		r.swapped = nil
	}
}

// recordSwap puts exchanged addresses into raft's configuration, or finishes an earlier leader's
// attempt. The voters stay the same.
func (l *leadership) recordSwap() error {
	if err := l.acquire(l.ctx, l.turn); err != nil {
		return err
	}
	defer l.turn.release()

	for _, s := range l.in.servers() {
		if address := l.in.r.route(s.ID, s.Address); address != s.Address {
			if err := l.setAddress(s.ID, string(s.ID)+interimMark+address); err != nil {
				return err
			}
		}
	}

	listed := l.in.raft.GetConfiguration().Configuration().Servers
	for _, s := range listed {
		address := plainAddress(s.Address)
		if slices.ContainsFunc(listed, func(s raft.Server) bool { return string(s.Address) == address }) {
			continue
		}
		if err := l.setAddress(s.ID, address); err != nil {
			return err
		}
	}
	return nil
}

// setAddress changes a member's address. The caller holds the lock l.turn.
func (l *leadership) setAddress(id raft.ServerID, address string) error {
	return l.changeMembers(func(r *raft.Raft) {
		r.AddNonvoter(id, raft.ServerAddress(address), 0, writeTimeout) // a voter keeps its vote
	})
}

// checkReached describes the problem of a member whose address doesn't lead to it: for several
// rounds it has reached members that poll it in turn, and has had no request. Otherwise it returns "".
func (r *Replica) checkReached(id identity, a answers) string {
	pollsBack := func(peer report) bool {
		return peer.Lineage == id.Lineage && (peer.Leader == "" || peer.Leader == peer.Address)
	}
	peers := slices.Collect(maps.Values(a.reports))
	if len(id.Members) == 0 || !slices.ContainsFunc(peers, pollsBack) {
		r.unaskedRounds.Store(0)
		return ""
	}
	if r.unaskedRounds.Add(1) <= int32(patience/pollInterval) {
		return ""
	}
	return "the other members don't reach it at " + r.cfg.Address +
		"; check DNS and firewalls, or give its new address to 'testudo readdress --address ADDRESS'"
}
