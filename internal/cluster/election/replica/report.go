package replica

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// report is what a node tells the others about itself.
type report struct {
	ID       raft.ServerID
	Address  string
	Lineage  lineage
	MayFound bool
	State    State
	Problem  string
	Ailing   bool // see Fitness

	Term                         uint64
	Leader                       string // the leader's address, if known
	LastTerm, LastIndex, Applied uint64
	Missing                      int // number of contents that the node lacks
	LastContact, Now             time.Time
}

func (r *Replica) report() report {
	r.mu.Lock()
	id, in, diskProblem, joinProblem := r.id, r.in, r.diskProblem, r.joinProblem
	r.mu.Unlock()
	self := report{
		ID: id.serverID(), Address: r.cfg.Address, Lineage: id.Lineage, State: stateOf(id, in), Now: time.Now(), Ailing: r.fitness.Load().Ailing,
		MayFound: r.cfg.MayFound && !id.Witness && !id.Removed && len(id.Former) == 0,
	}
	leader, led := in.leader()
	if led {
		joinProblem = ""
	}
	if in != nil {
		self.Term, self.Leader = in.raft.CurrentTerm(), leader.Address
		self.LastTerm, self.LastIndex, self.LastContact = in.lastTerm(), in.raft.LastIndex(), in.raft.LastContact()
		self.Applied, self.Missing = in.machine.progress()
		if leader.ID == self.ID {
			self.LastContact = self.Now
		}
		if in.isStalled() {
			diskProblem = cmp.Or(in.disk.store.Problem(), errStalled).Error()
		}
	}
	self.Problem = cmp.Or(diskProblem, joinProblem)
	if self.Problem == "" && self.State != StateMaster {
		self.Problem = r.unfitReason()
	}
	return self
}

func stateOf(id identity, in *instance) State {
	_, isMember := findServer(membersOf(id, in), withID(id.serverID()))
	switch {
	case id.Removed:
		return StateRemoved
	case !isMember:
		return StateJoining
	case id.Witness:
		return StateWitness
	case in.leading().currentLease() != nil:
		return StateMaster
	case in != nil && in.raft.State() == raft.Candidate:
		return StateCandidate
	}
	return StateStandby
}

// Status returns this node's current view of the election. It never waits for the disk or
// the network.
func (r *Replica) Status() Status {
	r.mu.Lock()
	a := r.answers
	r.mu.Unlock()
	return r.status(a)
}

// Survey is like Status, but also asks all members for their state. It takes up to two
// seconds.
func (r *Replica) Survey(ctx context.Context) Status {
	return r.status(r.gather(ctx, r.contacts(false)))
}

// Changed returns a channel that is closed at the next change of Status: of its state,
// lineage, term, problem, master, majority or members. Call it before Status, so that no
// change is missed.
func (r *Replica) Changed() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.changed.Next()
}

func (r *Replica) status(a answers) Status {
	id, in := r.current()
	self := r.report()
	s := Status{
		Name: id.Name, State: self.State, Lineage: self.Lineage.Number, Term: self.Term,
		Problem: self.Problem, Removed: id.Removed, Members: describeMembers(id, in, self, a),
	}
	leader, led := in.leader()
	s.Majority, s.Timeout = led, r.timeout.get().Seconds()
	if led && !isWitness(leader.ID) && (leader.ID != self.ID || s.State == StateMaster) {
		s.Master, s.MasterAddress = leader.name(), leader.Address
		if member, ok := s.Member(s.Master); ok {
			s.MasterAddress = member.Address
		}
	}
	if in != nil {
		s.Changes = slices.Clone(in.machine.history())
	}
	if n := len(s.Changes); s.Master != "" && n > 0 && s.Changes[n-1].Term == s.Term {
		s.Since, s.Reason = s.Changes[n-1].Time, s.Changes[n-1].Reason
	} else if s.Master == "" && !id.Removed {
		r.mu.Lock()
		s.Since, s.Reason = r.shown.lost, r.shown.lostReason
		r.mu.Unlock()
	}
	return s
}

func describeMembers(id identity, in *instance, self report, a answers) []Member {
	servers := membersOf(id, in)
	members := make([]Member, len(servers))
	l := in.leading()
	var newest uint64
	for i, s := range servers {
		peer, answered := a.reports[s.Address]
		if s.ID == self.ID {
			peer, answered = self, true
		}
		m := Member{Name: s.name(), Address: s.Address, Voter: s.Voter, Witness: isWitness(s.ID)}
		if answered {
			m.Reachable, m.State, m.Problem, m.LastContact = true, peer.State, peer.Problem, peer.LastContact
			m.Lineage, m.Term, m.LastTerm, m.LastIndex = peer.Lineage.Number, peer.Term, peer.LastTerm, peer.LastIndex
			if peer.Lineage.exists() && peer.Lineage.Origin != id.Lineage.Origin {
				m.Problem = "it belongs to a cluster that was founded separately"
			}
		}
		if leader, _ := in.leader(); leader.ID == s.ID {
			m.Reachable = true
		}
		if l != nil && s.ID != self.ID { // the leader has fresher figures from its own requests
			f := in.transport.follower(s.ID, l.term)
			m.Reachable = in.transport.isReachable(s.ID, l.term) || answered && peer.Problem != ""
			if !f.contact.IsZero() {
				m.LastContact, m.LastIndex = f.contact, max(f.match, m.LastIndex)
			}
			if !m.Reachable {
				m.State = ""
			}
		}
		members[i], newest = m, max(newest, m.LastIndex)
	}
	for i, m := range members {
		if m.LastIndex > 0 || m.State != "" {
			members[i].Lag = newest - m.LastIndex
		}
	}
	slices.SortFunc(members, func(a, b Member) int { return cmp.Compare(a.Name, b.Name) })
	return members
}
