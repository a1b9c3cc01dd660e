package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sort"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"testudo/internal/platform/wakeup"
)

const (
	// pollInterval is how often a leader, or a node without a leader, asks the other nodes
	// for their state.
	pollInterval = time.Second
	// strangersEvery is the number of polling rounds after which a leader also polls the
	// seeds and former members.
	strangersEvery = 3
)

// contacts returns the addresses of the other members. If all is true, it adds the seeds, the
// former and moved members, and this member's own address, where a clone's original may answer.
func (r *Replica) contacts(all bool) []string {
	id, in := r.current()
	members := membersOf(id, in)
	var addresses []string
	if all {
		r.mu.Lock()
		addresses = slices.Concat(r.seeds, r.located, id.Former)
		addresses = slices.AppendSeq(addresses, maps.Values(r.moved))
		for _, peer := range r.answers.reports {
			addresses = append(addresses, peer.Found[:min(len(peer.Found), maxMembers)]...)
		}
		r.mu.Unlock()
	}
	for _, s := range members {
		addresses = append(addresses, s.Address)
	}
	sort.Strings(addresses)
	return slices.DeleteFunc(slices.Compact(addresses), func(a string) bool { return a == r.cfg.Address && (!all || len(members) == 0) })
}

// answers holds each polled node's report, or the error that prevented it.
type answers struct {
	reports map[string]report
	errs    map[string]error
	own     report // this node's full report
}

// gather asks the nodes at the given addresses for their state, in parallel.
func (r *Replica) gather(ctx context.Context, addresses []string) answers {
	a := answers{reports: map[string]report{}, errs: map[string]error{}}
	var mu sync.Mutex
	var tasks sync.WaitGroup
	for _, address := range addresses {
		tasks.Go(func() {
			peer, err := r.askReport(ctx, address)
			mu.Lock()
			defer mu.Unlock()
			switch {
			case address == r.cfg.Address && err != nil:
			case err != nil:
				a.errs[address] = err
			default:
				a.reports[address] = peer
			}
		})
	}
	tasks.Wait()
	// Count each other node once. A seed may be a second name of a node, or a load balancer.
	maps.DeleteFunc(a.reports, func(address string, peer report) bool {
		isRepeated := address != peer.Address && address != r.cfg.Address && a.reports[peer.Address].ID == peer.ID
		return isRepeated || peer.Process == r.process
	})
	return a
}

// leaderAddress returns the address of the newest leader named in the answers, among those
// that the node id may follow.
func leaderAddress(id identity, a answers) string {
	var best report
	for _, peer := range a.reports {
		if peer.Leader == "" || id.Lineage.exists() && peer.Lineage != id.Lineage {
			continue
		}
		if best.Leader == "" || peer.Lineage.supersedes(best.Lineage) || peer.Lineage == best.Lineage && peer.Term > best.Term {
			best = peer
		}
	}
	return best.Leader
}

// poll queries the other nodes periodically until ctx ends. A leader polls to monitor the
// members, and a node without a leader polls to find one. Polling also tells a node that it
// has been removed, or that a higher lineage exists.
func (r *Replica) poll(ctx context.Context) {
	joining := retryDelay
	for round := 0; ctx.Err() == nil; round++ {
		id, in := r.current()
		_, following := in.leader()
		leads, delay := in.leading() != nil, pollInterval
		var a answers
		problem := ""
		// A removed node stops polling until a master invites it again. A witness can't be
		// invited, so it keeps polling.
		retired := id.Removed && !id.Witness
		if !retired && (leads || !following) && !r.disbanded.Load() {
			a = r.gather(ctx, r.contacts(!leads || round%strangersEvery == 0))
			problem = r.react(ctx, id, leads, a)
		}
		problem = cmp.Or(problem, r.checkReached(id, a), r.Isolation().problem())
		r.forgetSwap(membersOf(id, in))
		if id.Removed {
			_ = r.contents.Collect(func(digest) bool { return false }) // on error, the next round tries again
		}
		if retired {
			delay = collectInterval
		} else if len(id.Members) == 0 {
			delay, joining = joining, min(joining+retryDelay/4, pollInterval)
		}
		if now, _ := r.current(); ctx.Err() == nil && now.Serial == id.Serial {
			a.own = r.fullReport()
			r.mu.Lock()
			r.answers, r.joinProblem = a, problem
			r.mu.Unlock()
			r.refresh()
		}
		select {
		case <-r.pollNow:
			joining = retryDelay
		case <-time.After(delay):
		case <-ctx.Done():
		}
	}
}

// react acts on the answers of a poll. If a problem keeps this node from following a leader
// and an operator can fix it, react returns a description of it.
func (r *Replica) react(ctx context.Context, id identity, leads bool, a answers) string {
	switch s := r.currentStanding(); {
	case s.original != "":
		return fmt.Sprintf("two nodes have the name %s, and the original ran at %s after this copy had started; "+
			"stop this one, or restart it if the original is gone for good", id.Name, s.original)
	case s.rival.Lineage.supersedes(id.Lineage):
		return textOf(r.giveWay(ctx, id, s.rival))
	case leads:
		return ""
	}
	leader := leaderAddress(id, a)
	if leader == r.cfg.Address {
		return "" // the other nodes haven't noticed yet that this node has restarted
	}
	master, hasAnswered := a.reports[leader]
	if err := a.checkReleases(); err != nil && (master.isOutdated() || !hasAnswered) {
		return err.Error()
	}
	if leader != "" {
		return textOf(r.join(ctx, id, leader))
	}
	for address, peer := range a.reports {
		if id.Lineage.exists() && peer.Leader != "" && peer.Lineage.Origin != id.Lineage.Origin {
			return fmt.Sprintf("node %s at %s belongs to a cluster that was founded separately; to join it, stop this node and delete %s",
				nameOf(peer.ID), address, r.cfg.Dir)
		}
	}
	switch {
	case len(id.Members) > 0:
		return textOf(r.resumeAfterSwap(ctx, id, a))
	case r.cfg.MayFound && !id.Witness && !HasState(r.cfg.Dir):
		return textOf(r.foundIfFirst(ctx, a))
	}
	return "it finds no master" + a.describeErrors()
}

func textOf(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// describeErrors lists the distinct errors in parentheses, each with the addresses that
// failed with it.
func (a answers) describeErrors() string {
	addresses := map[string][]string{}
	for address, err := range a.errs {
		for errors.Unwrap(err) != nil { // strip the port numbers, which differ each time
			err = errors.Unwrap(err)
		}
		addresses[err.Error()] = append(addresses[err.Error()], address)
	}
	if len(addresses) == 0 {
		return ""
	}
	texts := make([]string, 0, len(addresses))
	for text, list := range addresses {
		sort.Strings(list)
		texts = append(texts, strings.Join(list, ", ")+": "+text)
	}
	sort.Strings(texts)
	return " (" + strings.Join(texts, "; ") + ")"
}

// foundIfFirst founds the cluster if a majority of the seeds has answered and none of them
// has any state.
func (r *Replica) foundIfFirst(ctx context.Context, a answers) error {
	stateless, listed := map[string]bool{r.cfg.Name: true}, 1+len(a.errs)
	for _, peer := range a.reports {
		name := nameOf(peer.ID)
		if peer.Lineage.exists() {
			return fmt.Errorf("node %s is a member of an existing cluster, which has no master at present", name)
		}
		if peer.MayFound && name < r.cfg.Name {
			return fmt.Errorf("node %s is also configured as the master, and founds the cluster", name)
		}
		if !stateless[name] {
			stateless[name] = true
			listed++
		}
	}
	if len(stateless) <= listed/2 {
		return fmt.Errorf("the cluster is founded when %d of the %d listed nodes are running%s", listed/2+1, listed, a.describeErrors())
	}
	return r.Bootstrap(ctx)
}

// join asks the leader to admit this node.
func (r *Replica) join(ctx context.Context, id identity, address string) error {
	ctx, cancel := context.WithTimeout(ctx, masterTimeout)
	defer cancel()
	nextSerial, self := r.currentStanding().nextSerial, r.report()
	if now, _ := r.current(); now.Serial != id.Serial {
		return nil
	}
	response, err := r.ask(ctx, address, controlRequest{Op: opJoin, Node: self})
	switch {
	case err != nil:
		return errors.New("the master doesn't answer" + answers{errs: map[string]error{address: err}}.describeErrors())
	case response.Removed:
		return r.becomeRemoved(ctx, id.serverID())
	case response.NotLeader:
		return nil
	case response.Error != "":
		return errors.New(response.Error)
	case id.Lineage.exists() && nextSerial == "":
		return nil
	}
	return r.do(ctx, func(now identity) error {
		if now.Serial != id.Serial || now.Lineage != id.Lineage || !response.Node.Lineage.exists() {
			return nil
		}
		if nextSerial != "" { // the old ID is no member any more, so no majority needs its log
			now = now.successor(now.Lineage)
			now.Serial = nextSerial
		}
		now.Lineage, now.Removed = response.Node.Lineage, false
		now.Former = append(slices.Clone(now.Former), address)
		return r.replace(now, nil, 0)
	})
}

// becomeRemoved marks this node as removed and deletes its copy of the ledger. It does
// nothing if the node's ID is no longer target.
func (r *Replica) becomeRemoved(ctx context.Context, target raft.ServerID) error {
	return r.do(ctx, func(id identity) error {
		if id.serverID() != target || id.Removed {
			return nil
		}
		next := id.successor(lineage{})
		next.Removed = true
		if err := r.replace(next, nil, 0); err != nil {
			return err
		}
		r.cfg.Log.Warn("An operator has removed this node from the masters; 'testudo ctl masters add " + id.Name + "' on the master adds it again. A node that was also forgotten needs a new token instead.")
		return nil
	})
}

// Rejoin makes a removed node ask to join again. It tries seeds as well as the addresses
// that the node already knows. Call Allow first. If the node wasn't removed, Rejoin only
// adds the addresses.
func (r *Replica) Rejoin(ctx context.Context, seeds ...string) error {
	r.mu.Lock()
	r.seeds = slices.Concat(seeds, r.cfg.Seeds)
	r.mu.Unlock()
	defer wakeup.Notify(r.pollNow)
	return r.do(ctx, func(id identity) error {
		if !id.Removed {
			return nil
		}
		return r.replace(id.successor(lineage{}), nil, 0)
	})
}
