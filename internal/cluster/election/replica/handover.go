package replica

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// handOverTimeout limits a hand-over, so that it can't hold up the node.
	handOverTimeout = 2 * time.Second
	// checkInterval is how often a local condition is polled during a hand-over.
	checkInterval = 2 * time.Millisecond
)

var errNoSuccessor = errors.New("no other master-eligible node is reachable and healthy")

// handOver makes another node the leader: the node with the given name, or else the most
// suitable one. This node stays the master while the successor catches up. If the hand-over
// fails after that, this node calls an election, so that the next lease has a new term.
func (l *leadership) handOver(ctx context.Context, name, reason string) error {
	if err := l.acquire(ctx, l.turn); err != nil {
		return err
	}
	defer l.turn.release()
	target, err := l.chooseSuccessor(ctx, name)
	if err != nil {
		return err
	}
	if !target.Voter { // in a cluster of two, the standby isn't a voter yet
		if err := l.makeVoter(ctx, target); err != nil {
			return err
		}
	}
	lease := l.lease.Load()
	if lease != nil {
		lease.end(errors.New("this node has handed over to " + target.name()))
	}
	if err := l.invite(target, reason); err != nil && l.ctx.Err() == nil {
		if lease != nil {
			l.callElection("a hand-over to " + target.name() + " failed")
		}
		return fmt.Errorf("%s didn't take over: %w", target.name(), err)
	}
	return nil
}

func (l *leadership) handOverSoon(reason string) error {
	ctx, cancel := context.WithTimeout(l.ctx, handOverTimeout)
	defer cancel()
	return l.handOver(ctx, "", reason)
}

// chooseSuccessor returns the first healthy node that catches up with the leader. It
// considers non-voters only if no other voter could become the master.
func (l *leadership) chooseSuccessor(ctx context.Context, name string) (server, error) {
	var voters, others []server
	for _, s := range l.in.servers() {
		switch {
		case s.ID == l.in.id.serverID() || isWitness(s.ID) || name != "" && s.name() != name:
		case s.Voter:
			voters = append(voters, s)
		default:
			others = append(others, s)
		}
	}
	if len(voters) == 0 {
		voters = others
	}
	type result struct {
		server server
		err    error
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan result, len(voters))
	for _, s := range voters {
		go func() { results <- result{s, l.awaitCaughtUp(ctx, s, name == "" && l.in.r.fitness.Load().Ailing)} }()
	}
	best := result{err: errNoSuccessor}
	for range voters {
		if r := <-results; best.err != nil && (r.err == nil || name != "") {
			best = r
		}
		if best.err == nil {
			cancel()
		}
	}
	return best.server, best.err
}

// awaitCaughtUp waits until a member has all entries and contents committed so far. It
// fails as soon as the member is unreachable or reports a problem. If needsFit is set,
// Fitness.Ailing also counts as a problem.
func (l *leadership) awaitCaughtUp(ctx context.Context, s server, needsFit bool) error {
	goal, _ := l.in.machine.progress()
	if f := l.in.transport.follower(s.ID, l.term); !f.contact.IsZero() && !l.in.transport.isReachable(s.ID, l.term) {
		return fmt.Errorf("%s doesn't answer", s.name())
	}
	if err := l.in.r.checkReachable(ctx, s); err != nil {
		return fmt.Errorf("%s takes no new connections: %w", s.name(), err)
	}
	var failure error
	announced := false
	err := l.waitFor(ctx, 10*checkInterval, func() bool {
		peer, err := l.in.r.askReport(ctx, s.Address)
		_, missingHere := l.in.machine.progress()
		switch {
		case err != nil:
			failure = fmt.Errorf("%s doesn't answer: %w", s.name(), err)
		case peer.ID != s.ID || peer.Lineage != l.in.id.Lineage:
			failure = fmt.Errorf("%s hasn't joined yet", s.name())
		case peer.Problem != "":
			failure = fmt.Errorf("%s isn't healthy: %s", s.name(), peer.Problem)
		case needsFit && l.in.transport.follower(s.ID, l.term).fitness.Ailing:
			failure = fmt.Errorf("%s can't work as the master either", s.name())
		case peer.Applied < goal && peer.LastIndex >= goal && !announced:
			l.announce()
			announced = true
		}
		return failure != nil || peer.Applied >= goal && peer.Missing <= missingHere
	})
	if err != nil {
		return fmt.Errorf("%s hasn't caught up: %w", s.name(), err)
	}
	return failure
}

// invite lets the commits under way finish, and then asks the target to call an election.
func (l *leadership) invite(target server, reason string) error {
	ctx, cancel := context.WithTimeout(l.ctx, handOverTimeout)
	defer cancel()
	err := l.waitFor(ctx, checkInterval, func() bool {
		return l.isIdle() && l.in.transport.follower(target.ID, l.term).match >= l.in.raft.LastIndex()
	})
	if err != nil {
		return err
	}
	request := raftRequest{To: target.ID, TakeOver: &takeOver{Term: l.term, Reason: reason}}
	if _, err := l.in.transport.call(ctx, callTimeout, raft.ServerAddress(target.Address), request, nil); err != nil {
		return err
	}
	<-ctx.Done()
	return ctx.Err()
}

// callElection ends the leadership by making this node a candidate for the next term.
func (l *leadership) callElection(reason string) {
	if l.ctx.Err() != nil {
		return
	}
	if response := l.in.callElection(takeOver{Term: l.term, Reason: reason}); response.Error != "" && l.in.leadingTerm() == l.term {
		l.in.stop(errStalled)
	}
	<-l.ctx.Done()
}

func (l *leadership) resign(reason string) {
	if l.handOverSoon(reason) != nil {
		l.callElection(reason)
	}
}

// leave transfers leadership to another node before this node stops, if this node is the
// master. It waits until the successor no longer needs this node's vote.
func (r *Replica) leave(ctx context.Context) {
	r.markUnfit("it is stopping")
	_, in := r.current()
	l := in.leading()
	if l == nil || len(in.servers()) == 1 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, handOverTimeout)
	defer cancel()
	// Stop raft at the timeout, in case the hand-over hangs on this node's disk.
	defer context.AfterFunc(ctx, func() { in.stop(ErrClosed) })()
	if err := l.handOver(ctx, "", in.id.Name+wasStopped); err != nil {
		r.cfg.Log.Info("Stopping without a hand-over", "reason", err)
		return
	}
	ticker := time.NewTicker(checkInterval)
	defer ticker.Stop()
	for ctx.Err() == nil {
		servers := in.servers()
		self, _ := findServer(servers, withID(in.id.serverID()))
		isNeeded := self.Voter && len(votersOf(servers)) < fewestVoters
		if leader, ok := in.leader(); ok && leader.ID != self.ID && !isNeeded {
			return
		}
		<-ticker.C
	}
}
