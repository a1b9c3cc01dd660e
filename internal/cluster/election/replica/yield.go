package replica

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"testudo/internal/installation/ledger"
)

// muteTimeouts is how many times the timeout a leader stays silent after it has stepped down.
// That is enough for the others to elect a successor.
const muteTimeouts = 20

// unfitTime is how long a node avoids becoming the master after it has resigned or its disk has
// failed.
const unfitTime = 10 * time.Second

var errMuted = errors.New("this node has stepped down")

// Fitness says how well a node would work as the master. The members exchange it with raft's
// requests.
type Fitness struct {
	Ailing bool   // an ailing master doesn't hand over to this node
	Fault  string // the kind of fault that the node has now; empty for none
	// LossyTerm is a term with whose master the node can't exchange full-sized packets,
	// although it can with another member; 0 for none.
	LossyTerm uint64
}

// SetFitness sets the Fitness that this node reports to the other members.
func (r *Replica) SetFitness(f Fitness) { r.fitness.Store(&f) }

// MasterFault returns the Fitness.Fault of the last leader that this node has followed.
func (r *Replica) MasterFault() string { return r.masterFitness.Load().Fault }

// LossyStandbys returns the names of the voting standbys whose Fitness.LossyTerm is this
// master's term, and whether these are most of the voting standbys.
func (r *Replica) LossyStandbys() (names []string, most bool) {
	_, in := r.current()
	l := in.leading()
	if l == nil {
		return nil, false
	}
	lossy, most := l.lossyStandbys()
	for _, s := range lossy {
		names = append(names, s.name())
	}
	return names, most
}

// standbys returns the other voters that could become the master.
func (l *leadership) standbys() []server {
	return slices.DeleteFunc(votersOf(l.in.servers()), func(s server) bool { return s.ID == l.in.id.serverID() || isWitness(s.ID) })
}

func (l *leadership) lossyStandbys() (lossy []server, most bool) {
	all := l.standbys()
	for _, s := range all {
		if l.in.transport.follower(s.ID, l.term).fitness.LossyTerm == l.term && l.in.transport.isReachable(s.ID, l.term) {
			lossy = append(lossy, s)
		}
	}
	return lossy, len(lossy) > len(all)/2
}

// Yield hands the master's role over to a node that isn't ailing. The text of cause becomes
// the reason for the change. Yield returns an error if this node keeps the role.
func (r *Replica) Yield(ctx context.Context, cause error) error {
	_, in := r.current()
	l := in.leading()
	if l.currentLease() == nil {
		return ledger.ErrDeposed
	}
	ctx, cancel := context.WithTimeout(ctx, 2*handOverTimeout)
	defer cancel()
	if lossy, most := l.lossyStandbys(); most {
		return l.stepDown(ctx, lossy, cause.Error())
	}
	err := l.handOver(ctx, "", cause.Error())
	if err != nil && (errors.Is(cause, syscall.EMFILE) || errors.Is(cause, syscall.ENFILE)) && len(l.standbys()) > 0 {
		// Without free file descriptors this node can't reach a successor. Stop raft
		// instead, which forces an election.
		in.stop(cause)
		return nil
	}
	return err
}

// stepDown gives up the role without bringing a successor up to date, because that needs
// full-sized packets. A new connection needs them too. The node stays silent for a while, because
// it would win the election with its longer log.
func (l *leadership) stepDown(ctx context.Context, successors []server, reason string) error {
	t := l.in.transport
	// Prefer the longest log, because a voter refuses a candidate with a shorter log than its own.
	slices.SortFunc(successors, func(a, b server) int {
		return cmp.Compare(t.follower(b.ID, l.term).match, t.follower(a.ID, l.term).match)
	})
	i := slices.IndexFunc(successors, func(s server) bool { return !t.follower(s.ID, l.term).fitness.Ailing })
	if i < 0 {
		return errNoSuccessor
	}
	t.mutedUntil.Store(new(time.Now().Add(muteTimeouts * l.in.r.timeout.get())))
	l.lease.Load().end(errors.New(reason))
	request := raftRequest{To: successors[i].ID, TakeOver: &takeOver{Term: l.term, Reason: reason}}
	_, _ = t.call(ctx, callTimeout, raft.ServerAddress(successors[i].Address), request, nil) // on failure, the standbys miss the heartbeats
	return nil
}

// SetUnfit keeps the node from becoming the master, unless no other node can. reason is a clause such
// as "its disk hangs"; "" withdraws it.
func (r *Replica) SetUnfit(reason string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lastingUnfit = reason
}

// IsOnlyVoter reports whether this node is the only voter. The only voter must write its log to hand over.
func (r *Replica) IsOnlyVoter() bool {
	id, in := r.current()
	return isOnlyVoter(membersOf(id, in), id.serverID())
}

// markUnfit records why the node is unfit to hold the lease. The mark expires after
// unfitTime.
func (r *Replica) markUnfit(reason string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.unfit, r.unfitUntil = reason, time.Now().Add(unfitTime)
}

func (r *Replica) unfitReason() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Now().Before(r.unfitUntil) {
		return r.unfit
	}
	return r.lastingUnfit
}
