package failoversim

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

// failure is a kind of fault.
type failure struct {
	name string
	// begin starts the fault at a running node, and returns the function that ends it.
	begin func(*node) (end func())
	// losesState is true if the node loses its persistent raft state.
	losesState bool
	// exclusive is true for a sequence of steps that begins in a healthy cluster, and loses
	// nothing unless other faults interfere.
	exclusive bool
}

// removal is the name of the failure in which an operator removes a member and later adds
// it again.
const removal = "remove and add"

var failures = []failure{
	{name: "isolate", begin: func(n *node) func() { return n.cut(n.sim.nodes, true, true) }},
	{name: "mute", begin: func(n *node) func() { return n.cut(n.sim.nodes, true, false) }},
	{name: "deafen", begin: func(n *node) func() { return n.cut(n.sim.nodes, false, true) }},
	{name: "cut one link", begin: func(n *node) func() { return n.cut([]*node{n.other()}, true, n.sim.rand.IntN(2) == 0) }},
	{name: "split", begin: (*node).split},
	{name: "slow links", begin: (*node).slowLinks},
	{name: "reset connections", begin: func(n *node) func() { n.sim.network.reset(); return n.sim.network.reset }},
	{name: "pause the stores", begin: func(n *node) func() { return n.paused.shut() }},
	{name: "freeze", begin: func(n *node) func() {
		// Approximate a frozen process by blocking its network, disk and stores. Its timers
		// keep running, because a synctest bubble can't pause them.
		return all(n.cut(n.sim.nodes, true, true), n.diskHung.shut(), n.paused.shut())
	}},
	{name: "hang the disk", begin: func(n *node) func() { return n.diskHung.shut() }},
	{name: "fill the disk", begin: func(n *node) func() { n.diskFull.Add(1); return func() { n.diskFull.Add(-1) } }},
	{name: "stop", begin: func(n *node) func() { n.down = true; n.process.Load().stop(); return n.restart }},
	{name: "kill", begin: func(n *node) func() { n.kill(); return n.restart }},
	{name: "kill all", begin: (*node).killAll},
	{name: "cut the power", begin: (*node).cutPower},
	{name: "transfer", begin: (*node).transfer},
	{name: removal, begin: (*node).remove},
	{name: "wipe the state", begin: (*node).wipe, losesState: true},
	{name: "damage the log", begin: (*node).damage, losesState: true},
	{name: "start a clone", begin: (*node).startClone, losesState: true},
	{name: "clone a voter, lose the majority", begin: (*node).outliveAsClone, losesState: true, exclusive: true},
	{name: "roll a voter back, lose the majority", begin: (*node).outliveRolledBack, losesState: true, exclusive: true},
	{name: "promote past a full disk", begin: (*node).promotePastFullDisk, exclusive: true},
	{name: "promote, and let the old master return", begin: (*node).promoteAndReturn, exclusive: true},
	{name: "stale names", begin: (*node).staleNames},
	{name: "move one", begin: (*node).moveOne, losesState: true, exclusive: true},
	{name: "swap addresses", begin: (*node).swapAddresses, exclusive: true},
	{name: "move most, and promote", begin: (*node).moveMost, exclusive: true},
}

// all returns a function that calls all of ends.
func all(ends ...func()) func() {
	return func() {
		for _, end := range ends {
			end()
		}
	}
}

func (n *node) other() *node {
	return oneOf(n.sim.rand, slices.DeleteFunc(slices.Clone(n.sim.nodes), func(o *node) bool { return o == n })...)
}

// cut cuts the node's links to the given peers, its links from them, or both.
func (n *node) cut(peers []*node, outgoing, incoming bool) func() {
	var ends []func()
	for _, peer := range peers {
		if outgoing && peer != n {
			ends = append(ends, n.sim.network.link(n.name, peer.name).cut.shut())
		}
		if incoming && peer != n {
			ends = append(ends, n.sim.network.link(peer.name, n.name).cut.shut())
		}
	}
	return all(ends...)
}

// split partitions this node and one other from the rest of the cluster.
func (n *node) split() func() {
	partner := n.other()
	rest := slices.DeleteFunc(slices.Clone(n.sim.nodes), func(o *node) bool { return o == n || o == partner })
	return all(n.cut(rest, true, true), partner.cut(rest, true, true))
}

func (n *node) slowLinks() func() {
	ends := make([]func(), 0, 2*len(n.sim.nodes))
	for _, peer := range n.sim.nodes {
		for _, l := range []*link{n.sim.network.link(n.name, peer.name), n.sim.network.link(peer.name, n.name)} {
			extra := between(n.sim.rand, 10*time.Millisecond, 300*time.Millisecond)
			l.addLatency(extra)
			ends = append(ends, func() { l.addLatency(-extra) })
		}
	}
	return all(ends...)
}

func (n *node) killAll() func() {
	var ends []func()
	for _, o := range n.sim.nodes {
		if !o.down {
			o.kill()
			ends = append(ends, o.restart)
		}
	}
	return all(ends...)
}

// cutPower simulates a power cut: it kills the node without closing its connections. It
// also truncates client.keys, because an elected master doesn't fsync that file.
func (n *node) cutPower() func() {
	reconnect := n.cut(n.sim.nodes, true, true)
	n.kill()
	path := filepath.Join(n.home, layout.Keys)
	if info, err := os.Stat(path); err == nil && info.Size() > 0 && n.sim.served.Load() {
		check.Must(n.sim.t, os.Truncate(path, n.sim.rand.Int64N(info.Size())))
	}
	return all(reconnect, n.restart)
}

// transfer asks the node to transfer the master role to another node. A failure is only
// recorded in the trace.
func (n *node) transfer() func() {
	p, to := n.process.Load(), oneOf(n.sim.rand, n.other().name, n.other().name, "")
	ctx, cancel := context.WithCancel(p.alive)
	n.sim.tasks.Go(func() { n.sim.trace.printf(n.name, "transfer to %q: %v", to, p.replica.Transfer(ctx, to)) })
	return cancel
}

// remove asks another node to remove this one from the cluster. The request may fail, or
// take effect late.
func (n *node) remove() func() {
	s, p := n.sim, n.other().process.Load()
	ctx, cancel := context.WithCancel(p.alive)
	s.tasks.Go(func() { s.trace.printf(p.name, "remove %s: %v", n.name, p.replica.Remove(ctx, n.name)) })
	return all(cancel, func() { s.tasks.Go(s.addRemoved) })
}

// addRemoved tries once to add back each node that has learnt of its removal.
func (s *sim) addRemoved() {
	for _, n := range s.nodes {
		if p, m := n.process.Load(), s.leader(); m != nil && p.replica.Status().Removed {
			ctx, cancel := context.WithTimeout(p.alive, time.Second)
			err := m.replica.Allow(ctx, n.name)
			if err == nil {
				err = p.replica.Rejoin(ctx)
			}
			cancel()
			s.trace.printf(n.name, "add: %v", err)
		}
	}
}

func (n *node) wipe() func() {
	n.kill()
	check.Must(n.sim.t, os.RemoveAll(filepath.Join(n.home, layout.MastersDir)))
	return n.restart
}

// damage inverts a byte in each page of the log, the vote or the snapshot.
func (n *node) damage() func() {
	n.kill()
	paths, err := filepath.Glob(filepath.Join(n.home, layout.MastersDir, "raft-*", "*"))
	check.Must(n.sim.t, err)
	path := oneOf(n.sim.rand, paths...)
	data, err := os.ReadFile(path)
	check.Must(n.sim.t, err)
	for page := range slices.Chunk(data, 4096) {
		page[n.sim.rand.IntN(min(40, len(page)))] ^= 0xff
	}
	check.Must(n.sim.t, os.WriteFile(path, data, 0o600))
	return n.restart
}

// injectFaults starts and ends overlapping faults of the given kinds for a while. Half of
// the faults target the master, and some the plain worker. All faults have ended when it returns.
func (s *sim) injectFaults(kinds []failure, duration time.Duration) {
	type ending struct {
		at   time.Time
		what string
		end  func()
	}
	var active []ending
	endUntil := func(limit time.Time) {
		slices.SortFunc(active, func(a, b ending) int { return a.at.Compare(b.at) })
		for ; len(active) > 0 && !active[0].at.After(limit); active = active[1:] {
			time.Sleep(time.Until(active[0].at))
			s.trace.printf("fault", "end: %s", active[0].what)
			active[0].end()
		}
	}
	deadline := time.Now().Add(duration)
	for time.Now().Before(deadline) {
		next := time.Now().Add(between(s.rand, 0, 2*s.faultInterval))
		endUntil(next)
		time.Sleep(time.Until(next))
		kind, n := oneOf(s.rand, kinds...), oneOf(s.rand, s.nodes...)
		if m := s.leader(); s.rand.IntN(2) == 0 && m != nil {
			n = m.node
		}
		if s.rand.IntN(4) == 0 && !s.worker.down {
			kind, n = oneOf(s.rand, workerFailures...), s.worker
		}
		length := between(s.rand, 0, oneOf[time.Duration](s.rand, 1, 2, 4)*s.faultInterval)
		if kind.exclusive {
			endUntil(time.Now().Add(time.Hour))
			if !s.awaitCluster() {
				return
			}
			n = s.standby()
		}
		if n.down || kind.losesState && !s.isComplete() {
			continue
		}
		what := fmt.Sprintf("%s at %s", kind.name, n.name)
		s.trace.printf("fault", "begin: %s", what)
		s.faults[kind.name]++
		active = append(active, ending{time.Now().Add(length), what, kind.begin(n)})
		if kind.exclusive {
			endUntil(time.Now().Add(time.Hour))
			s.awaitCluster()
		}
	}
	endUntil(time.Now().Add(time.Hour))
}

// isComplete reports whether all nodes are running, have raft state, and agree that all of
// them are voters, or one of two. Only then can the cluster safely lose one node's state.
func (s *sim) isComplete() bool {
	for _, n := range s.nodes {
		status := n.status()
		if n.down || s.clone.Load() != nil || status.State == replica.StateJoining || status.Master == "" || len(status.Members) != len(s.nodes) ||
			s.size > 2 && slices.ContainsFunc(status.Members, func(m replica.Member) bool { return !m.Voter }) {
			return false
		}
	}
	return true
}
