package failoversim

import (
	"fmt"
	"testing"
	"time"
)

// This file has the faults that change where an address leads.

// some returns a random choice of at least fewest nodes, in a random order.
func (s *sim) some(fewest int) []*node {
	nodes := s.except()
	s.rand.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	return nodes[:fewest+s.rand.IntN(len(nodes)-fewest+1)]
}

// refreshNames makes each node's address lead to that node. Open connections stay as they are.
func (s *sim) refreshNames() {
	for _, n := range s.nodes {
		s.network.point(n.address, n.host)
	}
}

// staleNames makes the addresses of some nodes lead to other nodes, and lets all connect anew.
func (n *node) staleNames() func() {
	s := n.sim
	for _, o := range s.some(1) {
		s.network.point(o.address, o.other().host)
	}
	s.network.reset()
	return s.refreshNames
}

// move kills the nodes, and starts them at addresses that no node has had.
func (s *sim) move(nodes ...*node) {
	restart := killEach(nodes...)
	for _, n := range nodes {
		s.network.point(n.address, "")
		n.address = addressOf(fmt.Sprint(n.name, s.rand.Uint32()))
	}
	s.refreshNames()
	restart()
}

func (n *node) moveOne() func() {
	n.sim.move(oneOf(n.sim.rand, n.sim.nodes...))
	return all()
}

// swapAddresses restarts some nodes with each other's addresses. The names are stale at first.
func (n *node) swapAddresses() func() {
	if testing.Short() { // the race run; raft has a harmless race in a swap (docs/internals/masters.md#new-addresses)
		return n.staleNames()
	}
	s := n.sim
	nodes := s.some(2)
	restart := killEach(nodes...)
	for _, o := range nodes[1:] {
		nodes[0].address, o.address = o.address, nodes[0].address
	}
	restart()
	time.Sleep(between(s.rand, 0, 3*time.Second))
	return s.refreshNames
}

// moveMost moves a majority, and runs the operator's one command on n.
func (n *node) moveMost() func() {
	s := n.sim
	s.move(s.some(s.size/2 + 1)...)
	addresses := make([]string, len(s.nodes))
	for i, o := range s.nodes {
		addresses[i] = o.address
	}
	s.work()
	p := n.process.Load()
	p.fail("locate the members", p.replica.Locate(p.alive, addresses...))
	n.promote()
	return all()
}
