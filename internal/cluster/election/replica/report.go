package replica

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"testudo/internal/platform/buildinfo"
	"testudo/internal/platform/status"
)

// report is a node's state, as it sends it to the other nodes.
type report struct {
	ID       raft.ServerID
	Address  string
	Lineage  lineage
	MayFound bool
	State    State
	Problem  string

	Release string // the node's Testudo release, from 0.5 on

	Process   string
	Suspended bool   // see standing
	NotReady  string // set only by fullReport
	Marks     marks  // set only by fullReport

	// Seat is the member whose log the node has, if it is suspended only for its new address.
	Seat raft.ServerID
	// Found holds the new addresses at which members have answered the node's last poll.
	Found []string

	Term                         uint64
	Leader                       string // the leader's address, if known
	LastTerm, LastIndex, Applied uint64
	Missing                      int // number of contents that the node lacks
	LastContact, Now             time.Time

	// Only fullReport sets these fields.
	Reach   reach
	Ailment Ailment
}

func (r *Replica) report() report {
	r.mu.Lock()
	id, in, diskProblem, joinProblem := r.id, r.in, r.diskProblem, r.joinProblem
	standing, end, polled := r.standing, r.logEnd, r.answers
	r.mu.Unlock()
	self := report{
		ID:       id.serverID(),
		Address:  r.cfg.Address,
		Lineage:  id.Lineage,
		State:    stateOf(id, in),
		Now:      time.Now(),
		MayFound: r.cfg.MayFound && !id.Witness && !id.Removed && len(id.Former) == 0,
		Release:  buildinfo.Release,
		Process:  r.process,
		Term:     end.term,
		Found:    polled.newAddresses(id),
	}
	if standing.onlyMoved {
		self.Seat = self.ID
	}
	if standing.suspension != "" {
		id.Serial = standing.nextSerial
		self.ID, self.State, self.Suspended = id.serverID(), StateJoining, true
		joinProblem = standing.suspension + "; " + cmp.Or(joinProblem, "it waits for a master or a promotion")
	}
	leader, led := in.leader()
	if led {
		joinProblem = ""
	}
	if in != nil {
		self.Term, self.Leader = in.raft.CurrentTerm(), leader.Address
		end, self.LastContact = in.end(), in.raft.LastContact()
		self.Applied, self.Missing = in.machine.progress()
		if leader.ID == self.ID {
			self.LastContact = self.Now
		}
		if in.isStalled() {
			diskProblem = cmp.Or(in.disk.store.Problem(), errStalled).Error()
		}
	}
	self.LastTerm, self.LastIndex, self.Problem = end.term, end.index, cmp.Or(diskProblem, joinProblem)
	if self.Problem == "" && self.State != StateMaster {
		self.Problem = r.unfitReason()
	}
	return self
}

// fullReport is like report, with the fields that only other nodes and operators need.
// Status must not call it, because Config.Readiness may call Status.
func (r *Replica) fullReport() report {
	self := r.report()
	if _, in := r.current(); in != nil {
		self.Marks = in.marks()
	}
	if r.cfg.Readiness != nil {
		self.NotReady = r.cfg.Readiness()
	}
	self.Reach = *r.reach.Load()
	self.Ailment = r.ailment()
	return self
}

// ailment returns the condition that keeps the node from raising alerts, if there is one.
func (r *Replica) ailment() Ailment {
	for _, c := range r.cfg.Health.All() {
		if c.Severity == status.Critical && c.StopsAlerts {
			return Ailment{Name: c.Name, Title: c.Title, Detail: c.Detail, Remedy: c.Remedy}
		}
	}
	return Ailment{}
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
	_, in := r.current()
	_, led := in.leader()
	a := r.gather(ctx, r.contacts(!led)) // without a leader, ask the nodes that Promote would ask
	a.own = r.fullReport()
	return r.status(a)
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
	self.NotReady = a.own.NotReady
	s := Status{
		Name: id.Name, State: self.State, Lineage: self.Lineage.Number, Term: self.Term,
		Problem: self.Problem, Removed: id.Removed, Suspended: self.Suspended, Members: describeMembers(id, in, self, a),
	}
	leader, led := in.leader()
	s.Majority = led
	s.Timeout = r.timeout.get().Seconds()
	s.OthersLed = !led && leaderAddress(id, a) != ""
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

// whyNotReady returns why the member s, which has answered with peer, can't do its work.
// master is the master's report, if there is one.
func whyNotReady(s server, peer, master report) string {
	switch {
	case peer.NotReady != "":
		return peer.NotReady
	case peer.ID != s.ID || peer.State == StateJoining:
		return "it hasn't copied the replicated state yet"
	case master.State == StateMaster && peer.Leader == "":
		return "it doesn't hear the master"
	}
	return ""
}

func describeMembers(id identity, in *instance, self report, a answers) []Member {
	servers := membersOf(id, in)
	members := make([]Member, len(servers))
	l := in.leading()
	master := self
	leader, led := in.leader()
	if l == nil {
		master = a.reports[leader.Address]
	}
	var newest uint64
	for i, s := range servers {
		peer, answered := a.reports[s.Address]
		answered = answered && nameOf(peer.ID) == s.name() // another member may have its address
		for _, moved := range a.reports {
			if !led && nameOf(peer.ID) != s.name() && nameOf(moved.ID) == s.name() && moved.Lineage == id.Lineage {
				peer, answered = moved, true
			}
		}
		if s.ID == id.serverID() {
			peer, answered = self, true
		}
		m := Member{Name: s.name(), Address: s.Address, Voter: s.Voter, Witness: isWitness(s.ID)}
		if answered {
			m.Reachable = true
			m.State = peer.State
			m.Problem = peer.Problem
			m.LastContact = peer.LastContact
			m.Lineage = peer.Lineage.Number
			m.Term = peer.Term
			m.LastTerm = peer.LastTerm
			m.LastIndex = peer.LastIndex
			m.NotReady = whyNotReady(s, peer, master)
			m.Ailment = peer.Ailment
			if peer.Address != s.Address {
				m.MovedTo = peer.Address
			}
			if peer.Lineage.exists() && peer.Lineage.Origin != id.Lineage.Origin {
				m.Problem = "it belongs to a cluster that was founded separately"
			}
			if peer.isOutdated() {
				m.Problem = "it " + outdatedProblem
			}
		}
		if leader.ID == s.ID {
			m.Reachable = true
		}
		if l != nil && s.ID != self.ID { // the leader has fresher figures from its own requests
			f := in.transport.follower(s.ID, l.term)
			hasOwnFault := answered && (peer.Problem != "" || peer.isOutdated() || peer.Ailment.Name != "")
			m.Reachable = in.transport.isReachable(s.ID, l.term) || hasOwnFault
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
