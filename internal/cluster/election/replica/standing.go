package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"testudo/internal/installation/ledger"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/wakeup"
)

// Raft assumes that each ID has one process, whose log never goes back, and it knows nothing
// of lineages. This file checks these assumptions (docs/internals/masters.md#copies-and-returns).

const (
	// absentTimeouts is how many times the election timeout a node may be without a leader before
	// it must ask the others for their state.
	absentTimeouts = 8
	// frozenTime is the gap in a leader's activity that counts as a freeze. A promotion
	// waits longer than that for the leader's answer.
	frozenTime = 3 * callTimeout / 4
	// slowAnswerTime limits how long the only voter waits for a member's answer.
	slowAnswerTime = 10 * time.Second
)

// standing holds the reasons why an identity must not run raft. It lasts until the identity
// is replaced or the process ends.
type standing struct {
	rival report // the node with the highest lineage that this node has met
	// suspension, if set, says why the node's log may be a copy. The node is then suspended: it
	// keeps the log for a promotion, and asks to join as a new member with nextSerial.
	suspension, nextSerial string
	// behind, if set, says how the node knows that its log lacks entries. It is saved with the
	// identity, because the peer that revealed it may be off at the next start.
	behind string
	// onlyMoved is set while a new address is the only reason for the suspension.
	onlyMoved bool
	// original, if set, is where this node has met the running member that it was copied from. It
	// then doesn't ask to join, or it would take the seat at that member's next restart.
	original string
}

func (s standing) bars(id identity) bool {
	return s.suspension != "" || s.rival.Lineage.supersedes(id.Lineage)
}

// updateStanding calls change, unless id has been replaced. It stops raft if the result bars id.
func (r *Replica) updateStanding(id identity, change func(*standing)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.id.Serial != id.Serial {
		return
	}
	before := r.standing
	change(&r.standing)
	if r.standing.bars(id) && !before.bars(id) {
		wakeup.Notify(r.pollNow)
		if r.in != nil {
			r.in.stop(errBarred)
		}
	}
}

var errBarred = errors.New("another node was promoted, or this node's log may be a copy")

func (r *Replica) currentStanding() standing {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.standing
}

func (r *Replica) suspend(id identity, suspension string) {
	first := false
	r.updateStanding(id, func(s *standing) {
		s.onlyMoved = false
		if first = s.suspension == ""; first {
			s.suspension, s.nextSerial = suspension, randomText()
		}
	})
	if first {
		r.cfg.Log.Warn("This node doesn't vote until a master has admitted it again: " + suspension +
			". If it is a clone, give it an empty home and join under another name. " +
			"If a clone and its original share a DNS name, stop the clone, correct the name's addresses and restart the original. " +
			"If no master can be elected without it, see 'testudo ctl masters promote --help'")
	}
}

// suspendAsBehind is like suspend, but outlasts a restart.
func (r *Replica) suspendAsBehind(id identity, suspension string) {
	r.suspend(id, suspension)
	r.updateStanding(id, func(s *standing) { s.behind = cmp.Or(s.behind, suspension) })
	wakeup.Notify(r.saveNow)
}

// checkAddress suspends a member that starts at another address. It may have moved, but it
// may also be a clone, whose original has acknowledged later changes.
// Once a master has admitted a clone, it refuses the original for as long as the clone answers.
func (r *Replica) checkAddress(id identity) {
	if self, ok := findServer(id.Members, withID(id.serverID())); ok && self.Address != r.cfg.Address && len(id.Members) > 1 {
		r.suspend(id, "its state was made at "+self.Address+", so it has moved or is a clone")
		r.updateStanding(id, func(s *standing) { s.onlyMoved = s.behind == "" })
	}
}

// checkReport acts at once on a peer's report. asked is the address that has answered with it,
// or empty if it came with a request.
func (r *Replica) checkReport(peer report, asked string) {
	id, in := r.current()
	if !id.Lineage.exists() || peer.Process == r.process {
		return
	}
	r.noteRelease(peer)
	members, self := membersOf(id, in), r.report()
	own, _ := findServer(members, withID(id.serverID()))
	// Both twins may be masters, because the only member of a cluster goes on after a move.
	isTwin := peer.ID == id.serverID() && peer.Address != r.cfg.Address
	member, known := findServer(members, withName(nameOf(peer.ID)))
	isOtherMember := known && peer.Lineage == id.Lineage && nameOf(peer.ID) != id.Name
	if isOtherMember {
		r.noteReach(peer)
	}
	isElsewhere := known && (peer.Suspended || peer.Address != member.Address)
	if isElsewhere || isTwin {
		r.mu.Lock()
		r.moved[nameOf(peer.ID)] = peer.Address // so that a promotion asks for its log
		r.mu.Unlock()
	}
	switch {
	case asked != "" && asked == own.Address && nameOf(peer.ID) == id.Name:
		r.suspend(id, "two nodes have the name "+id.Name+", and the other one answers at "+asked)
		if isTwin && asked != r.cfg.Address {
			r.updateStanding(id, func(s *standing) { s.original = asked })
		}
	case isTwin && (peer.LastIndex > self.LastIndex || peer.LastIndex == self.LastIndex && slices.Contains(id.Former, asked)):
		// Terms say nothing here: each twin counts its own restarts.
		r.suspendAsBehind(id, "two nodes have the name "+id.Name+", and the one at "+peer.Address+" has at least as many changes")
	case peer.Lineage.supersedes(id.Lineage):
		r.updateStanding(id, func(s *standing) {
			if !s.rival.Lineage.supersedes(peer.Lineage) {
				s.rival = peer
			}
		})
	case peer.Lineage != id.Lineage || self.LastIndex == 0 || nameOf(peer.ID) == id.Name:
	case peer.Marks[id.serverID()] > self.LastIndex, in != nil && isOnlyVoter(members, id.serverID()) && peer.hasNewerLog(self):
		r.suspendAsBehind(id, "its log lacks entries that "+nameOf(peer.ID)+" knows it had, so its disk has gone back to an earlier state")
	}
}

// askPeers asks all known nodes for their state, after this node was absent for the given
// time. The only voter gives a slow member much longer than a poll does, because that member
// may have been promoted meanwhile. Other voters don't, or one dead machine would stall the
// majority.
func (in *instance) askPeers(absent time.Duration) {
	r, members := in.r, in.servers()
	alone := isOnlyVoter(members, in.id.serverID())
	slowClient := newClient(in.cfg.Net, ProtocolControl)
	slowClient.dialTimeout = slowAnswerTime
	defer slowClient.close()
	var tasks sync.WaitGroup
	for _, address := range r.contacts(true) {
		s, isMember := findServer(members, func(s server) bool { return s.Address == address && s.ID != in.id.serverID() })
		wait := callTimeout
		if isMember && alone {
			wait = 2 * min(absent, slowAnswerTime/2)
		}
		tasks.Go(func() {
			ctx, cancel := context.WithTimeout(in.ctx, wait)
			defer cancel()
			err := context.DeadlineExceeded
			for errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil { // the Network may have a shorter timeout
				_, err = r.exchangeReports(ctx, slowClient, address)
			}
			if err != nil && isMember && alone && in.ctx.Err() == nil {
				in.cfg.Log.Warn(fmt.Sprintf("This node acts as the master although %s doesn't answer. If %[1]s was promoted meanwhile, "+
					"stop this node until %[1]s answers: its changes would be undone", s.name()), "error", err)
			}
		})
	}
	tasks.Wait()
}

// beforeCandidacy runs in raft's main goroutine, before raft votes for this node. It returns
// when the node may stand for election, or the instance has stopped.
func (in *instance) beforeCandidacy() {
	<-in.started
	if in.raft.State() != raft.Candidate {
		return
	}
	if absent := min(time.Since(in.raft.LastContact()), time.Since(in.peersAsked)); absent > absentTimeouts*in.r.timeout.get() {
		in.askPeers(absent)
		in.peersAsked = time.Now()
	}
	// A clone that still has its original's address gets no requests.
	for !in.r.reached.Load() && !isOnlyVoter(in.servers(), in.id.serverID()) && lifecycle.Sleep(in.ctx, retryDelay) {
		continue
	}
	if in.ctx.Err() != nil {
		in.disk.store.StopWrites() // at once, so that raft can't save the vote
	}
}

// checkAwake returns ledger.ErrDeposed if this node was frozen, and another was promoted
// meanwhile. The leader calls it at short intervals, and before it acknowledges a commit.
func (l *leadership) checkAwake() error {
	gap := func() time.Duration {
		last := *l.awake.Load()
		return max(time.Since(last), time.Since(last.Round(0))) // only the wall clock counts a suspended machine's time
	}
	// Other voters go on following this node for the timeout in force, and refuse a promotion.
	if absent := gap(); absent > frozenTime && (absent > l.in.r.timeout.get() || isOnlyVoter(l.in.servers(), l.in.id.serverID())) {
		if err := l.acquire(l.ctx, l.waking); err != nil {
			return ledger.ErrDeposed
		}
		defer l.waking.release()
		if absent := gap(); absent > frozenTime {
			l.in.askPeers(absent)
			if l.ctx.Err() != nil {
				return ledger.ErrDeposed
			}
			l.awake.Store(new(time.Now()))
		}
	}
	return nil
}

// stayAwake records the leader's activity for checkAwake.
func (l *leadership) stayAwake() {
	for lifecycle.Sleep(l.ctx, frozenTime/3) {
		if now := time.Now(); l.checkAwake() == nil && now.After(*l.awake.Load()) {
			l.awake.Store(&now)
		}
	}
}
