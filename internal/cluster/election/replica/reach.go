package replica

import (
	"context"
	"errors"
	"os"
	"sync"
	"time"

	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sorted"
)

// This file finds members to which no new connection can be opened. Raft doesn't notice such a
// leader, because a leader opens its connections itself
// (docs/internals/masters.md#members-that-nobody-reaches).

const (
	// reachInterval is the time between two rounds of probes.
	reachInterval = 2 * time.Second
	// peerProbeTime is how long a peer's report counts. It outlasts a poll that waits for a dead member.
	peerProbeTime = 2*pollInterval + callTimeout
	// maxCause limits the bytes of a reason in reach.Failures.
	maxCause = 100
)

var errOtherNode = errors.New("another node answers there")

// reach is the result of a node's last probes of the other members.
type reach struct {
	Failures map[string]string // why a probe failed, by the member's name
	// HasMajority is set if the node and the voters that it has reached could elect a master.
	HasMajority bool
}

// peerProbe is another member's latest report on its probes of this node.
type peerProbe struct {
	at          time.Time
	since       time.Time // when the probes began to fail
	failure     string    // empty if the member has reached this node
	hasMajority bool      // see reach.HasMajority
}

// Isolation says which members can't open a connection to this node. The zero value means none,
// or only members that have a fault of their own.
type Isolation struct {
	Address string   // this node's
	From    []string // the members' names, sorted
	Cause   string   // the error that From[0] has reported
	// CanElect is set if these members could elect a master without this node.
	CanElect bool

	since time.Time // when From[0] first reported a failure
}

// Isolation sums up the other members' recent reports on their probes of this node.
func (r *Replica) Isolation() Isolation {
	id, in := r.current()
	members := membersOf(id, in)
	r.mu.Lock()
	defer r.mu.Unlock()
	found := Isolation{Address: r.cfg.Address}
	heard, electors := 0, 0
	for _, name := range sorted.Keys(r.peerProbes) {
		reported := r.peerProbes[name]
		member, isMember := findServer(members, withName(name))
		if !isMember || time.Since(reported.at) > peerProbeTime {
			delete(r.peerProbes, name)
			continue
		}
		heard++
		if reported.failure == "" {
			continue
		}
		if found.From == nil {
			found.Cause = reported.failure
			found.since = reported.since
		}
		found.From = append(found.From, name)
		if member.Voter && reported.hasMajority {
			electors++
		}
	}

	found.CanElect = electors > len(votersOf(members))/2
	// A follower hears only from the leader, whose probes all fail if the fault is its own.
	isCredible := electors > 0 || in.leading() != nil
	isUnanimous := len(found.From) == heard && isCredible
	isIsolated := found.From != nil && (found.CanElect || isUnanimous)
	if !isIsolated {
		return Isolation{}
	}
	return found
}

// problem returns why an isolated node hears no leader, or "" while the isolation is new. For a
// moment after a restart, the other members still report their earlier failed probes.
func (i Isolation) problem() string {
	if i.From == nil || time.Since(i.since) < patience {
		return ""
	}
	return "the other members don't reach it at " + i.Address
}

// noteReach records the result of a member's probes of this node.
func (r *Replica) noteReach(peer report) {
	r.mu.Lock()
	defer r.mu.Unlock()
	reported := peerProbe{
		at:          time.Now(),
		since:       time.Now(),
		failure:     logging.Printable(logging.Shorten(peer.Reach.Failures[r.cfg.Name], maxCause)),
		hasMajority: peer.Reach.HasMajority,
	}
	if before := r.peerProbes[nameOf(peer.ID)]; before.failure != "" {
		reported.since = before.since
	}
	r.peerProbes[nameOf(peer.ID)] = reported
}

// keepProbing probes the other members until ctx ends.
func (r *Replica) keepProbing(ctx context.Context) {
	if r.cfg.Probe == nil {
		return
	}
	for interval := reachInterval; lifecycle.WaitTick(ctx, interval); {
		found := r.probeMembers(ctx)
		r.reach.Store(&found)
		interval = reachInterval
		if len(found.Failures) > 0 { // notice soon that a member has restarted
			interval = pollInterval
		}
	}
}

func (r *Replica) probeMembers(ctx context.Context) reach {
	id, in := r.current()
	members := membersOf(id, in)
	errs := make([]error, len(members))
	var probes sync.WaitGroup
	for i, s := range members {
		if s.name() != id.Name {
			probes.Go(func() { errs[i] = r.probe(ctx, s) })
		}
	}
	probes.Wait()

	found := reach{Failures: map[string]string{}}
	reached := 0
	for i, s := range members {
		if errs[i] != nil {
			found.Failures[s.name()] = CauseOf(errs[i])
		} else if s.Voter {
			reached++
		}
	}
	found.HasMajority = reached > len(votersOf(members))/2
	return found
}

// probe opens a new connection to a member.
func (r *Replica) probe(ctx context.Context, s server) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	isFollower, err := r.cfg.Probe(ctx, s.Address)
	_, in := r.current()
	if leader, _ := in.leader(); isFollower && leader.ID == s.ID {
		return errOtherNode
	}
	return err
}

// checkReachable returns an error if this node can't open a new connection to a member, even if the
// existing connections work.
func (r *Replica) checkReachable(ctx context.Context, s server) error {
	if r.reach.Load().Failures[s.name()] == "" {
		return nil
	}
	return r.probe(ctx, s) // again, because the member may have just restarted
}

// CauseOf returns the text of a network error without its addresses and ports.
func CauseOf(err error) string {
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded) {
		return "no answer"
	}
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	return err.Error()
}
