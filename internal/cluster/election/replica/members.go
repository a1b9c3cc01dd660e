package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"testudo/internal/installation/ledger"
	"testudo/internal/platform/wakeup"
)

const (
	maxMembers = 9
	// fewestVoters is the smallest number of voters that survives the failure of one.
	// Smaller clusters have a single voter, because with two the failure of either would
	// stop the cluster.
	fewestVoters = 3
	// spreadTimeout limits how long a change of voters may spend copying contents to other
	// members. Commits that have contents wait meanwhile. Normally the members already have
	// all contents.
	spreadTimeout = 5 * time.Second
)

var (
	errRemoved  = errors.New("an operator has removed this node")
	errNotReady = errors.New("the first master is still importing its files")
)

// changeMembers makes one change of raft's configuration, and waits until it is applied.
// The caller holds the lock l.turn.
func (l *leadership) changeMembers(submit func(*raft.Raft)) error {
	if l.ctx.Err() != nil {
		return ledger.ErrDeposed
	}
	before := l.in.machine.lastConfigured()
	submit(l.in.raft)
	ctx, cancel := context.WithTimeout(l.ctx, writeTimeout)
	defer cancel()
	if l.waitFor(ctx, checkInterval, func() bool { return l.in.machine.lastConfigured() > before }) != nil {
		l.callElection("a change of the members timed out") // the next leader commits or discards the change
		return ledger.ErrDeposed
	}
	return nil
}

// changeVoters is like changeMembers, but keeps the contents on a majority of the voters:
// it first copies them to a majority of holders, which must include this node.
func (l *leadership) changeVoters(ctx context.Context, holders []server, submit func(*raft.Raft)) error {
	if err := l.acquire(ctx, l.voters); err != nil {
		return err
	}
	defer l.voters.release()
	ctx, cancel := context.WithTimeout(ctx, spreadTimeout)
	defer cancel()
	named := slices.Collect(maps.Keys(l.in.machine.named()))
	if held := slices.DeleteFunc(named, func(d digest) bool { return !l.in.r.contents.Has(d) }); len(held) > 0 {
		if err := l.in.spread(ctx, held, holders); err != nil {
			return fmt.Errorf("%w: %w", ledger.ErrContents, err)
		}
	}
	return l.changeMembers(submit)
}

// makeVoter copies all contents to a member, and then makes it a voter.
func (l *leadership) makeVoter(ctx context.Context, s server) error {
	err := l.changeVoters(ctx, []server{{ID: l.in.id.serverID()}, s}, func(r *raft.Raft) {
		r.AddVoter(s.ID, raft.ServerAddress(s.Address), 0, writeTimeout)
	})
	if err == nil {
		l.in.cfg.Log.Info(fmt.Sprintf("Node %s has caught up and votes from now on", s.name()))
	}
	return err
}

func (l *leadership) drop(ctx context.Context, s server) error {
	holders := slices.DeleteFunc(votersOf(l.in.servers()), withID(s.ID))
	// This node's own copy suffices if the voters don't change, or if at most two remain,
	// because every majority then includes this node.
	if !s.Voter || len(holders) < fewestVoters {
		holders = []server{{ID: l.in.id.serverID()}}
	}
	return l.changeVoters(ctx, holders, func(r *raft.Raft) { r.RemoveServer(s.ID, 0, writeTimeout) })
}

// admit adds a node as a non-voter, replacing any earlier member with the same name. That
// includes the member with the same ID at another address, because a clone may lack entries
// that its original has acknowledged. A member that has moved to another member's address
// replaces that member too, which joins again from wherever it is now.
func (l *leadership) admit(ctx context.Context, node report) (err error) {
	name := nameOf(node.ID)
	defer func() {
		if err != nil {
			l.mu.Lock()
			defer l.mu.Unlock()
			l.refusal.name, l.refusal.text = name, err.Error()
		}
	}()
	if err := l.acquire(ctx, l.turn); err != nil {
		return err
	}
	defer l.turn.release()
	servers := l.in.servers()
	old, known := findServer(servers, withName(name))
	other, taken := findServer(servers, func(s server) bool { return s.Address == node.Address && s.name() != name })
	switch {
	case node.Lineage.exists() && node.Lineage != l.in.id.Lineage:
		return errors.New("the node belongs to another lineage")
	case old.ID == node.ID && old.Address == node.Address:
		return nil
	case old.ID != node.ID && l.in.machine.has(tableRemoved, name):
		// A removed node deletes its log when it gets errRemoved. First commit an empty
		// entry, to be sure that the configuration without that node is committed.
		return cmp.Or(l.commit(kindChange), errRemoved)
	case !l.in.machine.has(tableCluster, keyReady):
		return errNotReady
	case taken && (!known && !node.Lineage.exists() || other.ID == l.in.id.serverID()):
		return fmt.Errorf("the address %s belongs to member %s; remove that member first", node.Address, other.name())
	case !known && len(servers) >= maxMembers:
		return fmt.Errorf("the cluster has %d members already, which is the limit", maxMembers)
	}
	if err := l.checkAddresses(ctx, node, old); err != nil {
		return err
	}
	if taken {
		if err := l.drop(ctx, other); err != nil {
			return err
		}
		message := fmt.Sprintf("Node %s now has the address of %s, which is no member until it returns at another", name, other.name())
		l.in.cfg.Log.Warn(message, "address", node.Address)
	}
	if known {
		if err := l.drop(ctx, old); err != nil {
			return err
		}
	}
	if err := l.changeMembers(func(r *raft.Raft) { r.AddNonvoter(node.ID, raft.ServerAddress(node.Address), 0, writeTimeout) }); err != nil {
		return err
	}
	l.in.cfg.Log.Info(fmt.Sprintf("Node %s has joined the masters", name), "address", node.Address)
	wakeup.Notify(l.wake)
	return nil
}

// checkAddresses verifies that a joining node can be reached, and that the member with the
// same name, if there is one, is gone.
func (l *leadership) checkAddresses(ctx context.Context, node report, old server) error {
	peer, err := l.in.r.askReport(ctx, node.Address)
	if err != nil {
		return fmt.Errorf("the master can't reach %s at %s: %w", nameOf(node.ID), node.Address, err)
	}
	if peer.ID != node.ID {
		return fmt.Errorf("the address %s leads to node %s; give each node its own address", node.Address, nameOf(peer.ID))
	}
	if old.ID == "" {
		return nil
	}
	if peer, _ := l.in.r.askReport(ctx, old.Address); peer.ID == old.ID || old.ID == l.in.id.serverID() {
		return fmt.Errorf("two nodes have the name %s, at %s and at %s; rename the second", old.name(), old.Address, node.Address)
	}
	return nil
}

// adjustMembers completes interrupted removals, and promotes or demotes voters.
func (l *leadership) adjustMembers(ctx context.Context) {
	servers := l.in.servers()
	var caughtUp []server
	for _, s := range servers {
		if s.Voter || len(servers) < fewestVoters {
			continue
		}
		waiting, cancel := context.WithTimeout(ctx, time.Second)
		if l.awaitCaughtUp(waiting, s, false) == nil {
			caughtUp = append(caughtUp, s)
		}
		cancel()
	}
	if l.acquire(ctx, l.turn) != nil {
		return
	}
	defer l.turn.release()
	if !slices.Equal(servers, l.in.servers()) {
		wakeup.Notify(l.wake)
		return
	}
	// After a failure below, the next call or the next leader tries again.
	for _, s := range servers {
		other := s.ID != l.in.id.serverID()
		switch {
		case other && l.in.machine.has(tableRemoved, s.name()) && l.checkMajorityWithout(s) == nil:
			_ = l.drop(ctx, s)
			return
		case !other && s.Address != l.in.cfg.Address: // the only member has moved
			_ = l.setAddress(s.ID, l.in.cfg.Address)
		case other && s.Voter && len(servers) < fewestVoters && !l.in.id.Witness:
			_ = l.changeMembers(func(r *raft.Raft) { r.DemoteVoter(s.ID, 0, writeTimeout) })
		case slices.Contains(caughtUp, s) && len(votersOf(servers))+len(caughtUp) >= fewestVoters:
			_ = l.makeVoter(ctx, s)
		}
	}
}

// checkMajorityWithout returns an error if removing the given member would leave the
// cluster without a reachable majority of voters.
func (l *leadership) checkMajorityWithout(leaving server) error {
	voters, reachable := 0, 0
	for _, s := range l.in.servers() {
		if !s.Voter || s.ID == leaving.ID {
			continue
		}
		voters++
		if s.ID == l.in.id.serverID() || l.in.transport.isReachable(s.ID, l.term) {
			reachable++
		}
	}
	if leaving.Voter && reachable <= voters/2 {
		return fmt.Errorf("without %s only %d of %d voters would be reachable, which is no majority; remove the unreachable members first",
			leaving.name(), reachable, voters)
	}
	return nil
}

// remove removes a member, and keeps it from joining again.
func (l *leadership) remove(ctx context.Context, name string) error {
	s, known := findServer(l.in.servers(), withName(name))
	switch {
	case !known && l.in.machine.has(tableRemoved, name):
		return nil
	case !known:
		return fmt.Errorf("%q isn't a member", name)
	case name == l.in.id.Name:
		if err := l.handOver(ctx, "", name+wasRemoved); err != nil {
			return fmt.Errorf("%s is the master and can't hand over: %w", name, err)
		}
		return ledger.ErrDeposed // the next master removes this node
	}
	if err := l.expel(ctx, s); err != nil {
		return err
	}
	l.in.cfg.Log.Info(fmt.Sprintf("Node %s was removed from the masters", name))
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	// Ignore a failure: the node then learns of its removal when it next asks to join.
	_, _ = l.in.r.ask(ctx, s.Address, controlRequest{Op: opRemoved, Node: report{ID: s.ID}})
	l.adjustMembers(ctx)
	return nil
}

func (l *leadership) expel(ctx context.Context, s server) error {
	if err := l.acquire(ctx, l.turn); err != nil {
		return err
	}
	defer l.turn.release()
	s, known := findServer(l.in.servers(), withID(s.ID))
	if !known {
		return ledger.ErrDeposed // the members have changed meanwhile, so the caller retries
	}
	// Wait briefly before refusing: a new leader may not have heard from the other members
	// yet.
	waiting, cancel := context.WithTimeout(ctx, l.in.r.timeout.get())
	defer cancel()
	if l.waitFor(waiting, 10*checkInterval, func() bool { return l.checkMajorityWithout(s) == nil }) != nil {
		if err := l.checkMajorityWithout(s); err != nil {
			return err
		}
	}
	if err := l.commit(kindChange, ledger.Put(tableRemoved, s.name(), nil)); err != nil {
		return err
	}
	return l.drop(ctx, s)
}

// checkMember succeeds once a node has caught up, and, if it should vote, has become a
// voter.
func (l *leadership) checkMember(ctx context.Context, name string) error {
	if name == l.in.id.Name {
		return nil
	}
	s, known := findServer(l.in.servers(), withName(name))
	if !known {
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.refusal.name == name {
			return fmt.Errorf("%s can't join: %s", name, l.refusal.text)
		}
		return fmt.Errorf("%s hasn't asked to join", name)
	}
	waiting, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if err := l.awaitCaughtUp(waiting, s, false); err != nil {
		return err
	}
	l.adjustMembers(ctx)
	return nil
}
