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

// This file finds members to which no new connection can be opened. Raft doesn't notice that of a
// leader, which opens its connections itself (docs/internals/masters.md#members-that-nobody-reaches).

const (
	// reachInterval is the time between two rounds of probes.
	reachInterval = 2 * time.Second
	// hearsayTime is how long a peer's report counts. It outlasts a poll that waits for a dead member.
	hearsayTime = 2*pollInterval + callTimeout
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

// hearsay is what a member has last reported about its probes of this node.
type hearsay struct {
	at          time.Time
	since       time.Time // when failure began
	failure     string    // empty if it has reached this node
	hasMajority bool
}

// Isolation says which members can't open a connection to this node. The zero value means none,
// or only members that have a fault of their own.
type Isolation struct {
	Address string   // this node's
	From    []string // the members' names, sorted
	Cause   string   // the error of the first of them
	// CanElect is set if these members could elect a master without this node.
	CanElect bool

	since time.Time // from when the first of them has said so
}

// Isolation returns what the other members have just reported about their probes of this node.
func (r *Replica) Isolation() Isolation {
	id, in := r.current()
	members := membersOf(id, in)
	r.mu.Lock()
	defer r.mu.Unlock()
	found := Isolation{Address: r.cfg.Address}
	heard, electors := 0, 0
	for _, name := range sorted.Keys(r.hearsay) {
		said := r.hearsay[name]
		member, isMember := findServer(members, withName(name))
		if !isMember || time.Since(said.at) > hearsayTime {
			delete(r.hearsay, name)
			continue
		}
		heard++
		if said.failure == "" {
			continue
		}
		if found.From == nil {
			found.Cause, found.since = said.failure, said.since
		}
		found.From = append(found.From, name)
		if member.Voter && said.hasMajority {
			electors++
		}
	}

	found.CanElect = electors > len(votersOf(members))/2
	// A follower hears only from the leader, whose probes all fail if the fault is its own.
	isUnanimous := len(found.From) == heard && (electors > 0 || in.leading() != nil)
	if found.From == nil || !found.CanElect && !isUnanimous {
		return Isolation{}
	}
	return found
}

// problem returns why an isolated node hears no leader, or "" unless the isolation has lasted. For a
// moment after a restart, the others still report their last probes.
func (i Isolation) problem() string {
	if i.From == nil || time.Since(i.since) < patience {
		return ""
	}
	return "the other members don't reach it at " + i.Address
}

// noteReach records what a member's report says about this node.
func (r *Replica) noteReach(peer report) {
	r.mu.Lock()
	defer r.mu.Unlock()
	said := hearsay{
		at:          time.Now(),
		since:       time.Now(),
		failure:     logging.Printable(logging.Shorten(peer.Reach.Failures[r.cfg.Name], maxCause)),
		hasMajority: peer.Reach.HasMajority,
	}
	if before := r.hearsay[nameOf(peer.ID)]; before.failure != "" {
		said.since = before.since
	}
	r.hearsay[nameOf(peer.ID)] = said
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
		if len(found.Failures) > 0 { // so that the failure ends soon after a member's restart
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

// checkReachable returns an error if this node can't open a new connection to a member, whatever its
// old connections do.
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
