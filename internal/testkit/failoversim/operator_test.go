package failoversim

import (
	"fmt"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
)

// This file has the faults that an operator causes.

// cloneHost is the machine on which a clone runs.
const cloneHost = "x"

// standby returns a random node that is neither the master nor a witness.
func (s *sim) standby() *node {
	m := s.leader()
	return oneOf(s.rand, slices.DeleteFunc(slices.Clone(s.nodes), func(n *node) bool { return n.witness || m != nil && n == m.node })...)
}

// except returns all nodes but the given ones.
func (s *sim) except(nodes ...*node) []*node {
	return slices.DeleteFunc(slices.Clone(s.nodes), func(n *node) bool { return slices.Contains(nodes, n) })
}

// killEach kills the nodes, and returns the function that starts them again.
func killEach(nodes ...*node) (restart func()) {
	ends := make([]func(), len(nodes))
	for i, n := range nodes {
		n.kill()
		ends[i] = n.restart
	}
	return all(ends...)
}

// work lets the clients run for at least a second.
func (s *sim) work() { time.Sleep(between(s.rand, time.Second, 2*time.Second)) }

// image returns a copy of the node's home, like a snapshot of its machine.
func (n *node) image() string {
	synctest.Wait()
	dir := n.sim.newHome(n.name)
	check.Must(n.sim.t, os.CopyFS(dir, os.DirFS(n.home)))
	return dir
}

// runClone starts an image of n on another machine. The operator may forget to change its address.
func (n *node) runClone(image string) (end func()) {
	s := n.sim
	clone := &node{sim: s, name: n.name, host: cloneHost, witness: n.witness, home: image}
	clone.address = oneOf(s.rand, addressOf(cloneHost), addressOf(cloneHost), n.address)
	clone.start()
	s.clone.Store(clone)
	return func() {
		clone.kill()
		s.clone.Store(nil)
	}
}

func (n *node) startClone() func() { return n.runClone(n.image()) }

// outlive lets a bare majority with n and the master acknowledge changes, and kills it. Then
// the other nodes start, and so does a copy of n that lacks these changes.
func (n *node) outlive(startCopy func() (end func())) func() {
	s := n.sim
	m := s.leader()
	if m == nil {
		return all()
	}
	minority := s.except(n, m.node)[:s.size/2]
	restartMinority := killEach(minority...)
	end := startCopy()
	restartMinority()
	time.Sleep(8 * time.Second)
	return all(end, func() {
		for _, o := range s.nodes {
			if o.down {
				o.restart()
			}
		}
	})
}

// killRunning kills all nodes after the clients have worked for a while.
func (n *node) killRunning() {
	n.sim.work()
	n.killAll()
}

func (n *node) outliveAsClone() func() {
	return n.outlive(func() func() {
		n.sim.work()
		image := n.image()
		n.killRunning()
		return n.runClone(image)
	})
}

// outliveRolledBack takes the image while all nodes run. Nobody could know of a later one.
func (n *node) outliveRolledBack() func() {
	image := n.image()
	n.sim.work()
	time.Sleep(2 * time.Second)
	return n.outlive(func() func() {
		n.killRunning()
		n.home = image
		n.start()
		return all()
	})
}

// promote promotes n by force once it has lost its master, and lets the clients use it.
func (n *node) promote() {
	time.Sleep(3 * time.Second)
	p := n.process.Load()
	n.sim.trace.printf(n.name, "promote: %v", p.replica.Promote(p.alive))
	time.Sleep(3 * time.Second)
}

// promotePastFullDisk promotes n, which lags, while only the master answers. The master
// has all changes, but can't write.
func (n *node) promotePastFullDisk() func() {
	s := n.sim
	n.kill()
	s.work()
	m := s.leader()
	if m == nil {
		return n.restart
	}
	restartOthers := killEach(s.except(n, m.node)...)
	m.diskFull.Add(1)
	s.work()
	n.restart()
	n.promote()
	return all(func() { m.diskFull.Add(-1) }, restartOthers)
}

// promoteAndReturn promotes n, which has all changes, while the others are down. They return
// while n answers slowly.
func (n *node) promoteAndReturn() func() {
	s := n.sim
	var resume []func()
	for _, o := range s.nodes {
		resume = append(resume, o.paused.shut())
	}
	s.work()
	restartOthers := killEach(s.except(n)...)
	all(resume...)()
	n.promote()
	latency := between(s.rand, 400*time.Millisecond, time.Second)
	if s.size > 2 {
		// A returning majority waits only 2 s for n, which must cover two round trips. The master
		// of two waits 10 s (docs/reference/failover.md#moves-clones-and-snapshots).
		latency = latency * 2 / 5
	}
	speedUp := n.slowBy(latency)
	restartOthers()
	time.Sleep(8 * time.Second)
	return speedUp
}

// slowBy adds latency to the links between n and the other nodes.
func (n *node) slowBy(extra time.Duration) func() {
	var ends []func()
	for _, peer := range n.sim.except(n) {
		for _, l := range []*link{n.sim.network.link(n.name, peer.name), n.sim.network.link(peer.name, n.name)} {
			l.addLatency(extra)
			ends = append(ends, func() { l.addLatency(-extra) })
		}
	}
	return all(ends...)
}

// Each of the operator's sequences runs once, because few seeds may never choose it.
func TestOperator_LosesNothing(t *testing.T) {
	long.Only(t, "simulates a whole cluster for each of the operator's sequences")
	for _, kind := range failures {
		for _, size := range long.PickCases([]int{3}, []int{2, 3, 5}) {
			if !kind.exclusive || kind.losesState && size == 2 {
				continue
			}
			t.Run(fmt.Sprint(kind.name, " of ", size), func(t *testing.T) {
				simulate(t, 1, settings{size: size, thinkTime: 300 * time.Millisecond}, func(s *sim) {
					s.withClients(2, func() {
						if s.awaitCluster() {
							kind.begin(s.standby())()
						}
					})
					s.finish()
				}).report(t)
			})
		}
	}
}
