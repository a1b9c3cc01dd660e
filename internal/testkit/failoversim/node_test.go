package failoversim

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing/synctest"
	"time"

	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/election/replica/logstore"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/testkit/check"
)

// node is one simulated machine. Only the test's main goroutine starts and stops it.
type node struct {
	sim     *sim
	name    string
	host    string // the machine's name in the network; only a clone's differs from name
	address string // the address that the node announces
	witness bool
	plain   bool // a worker that takes no part in the election
	home    string

	diskHung gate
	diskFull atomic.Int32 // number of active "fill the disk" faults
	paused   gate         // while shut, blocks the stores before and after each commit

	process atomic.Pointer[process] // the most recent process, running or not
	down    bool                    // stopped or killed
}

// process is one run of a node.
type process struct {
	*node
	home      string // this process's home; after a kill, the node continues with a copy
	log       *slog.Logger
	port      *port
	replica   *replica.Replica
	feed      ledger.Feed
	committed *keystore.Committed
	master    atomic.Pointer[master] // nil unless the process accepts requests as a master

	opened    atomic.Pointer[local]
	dialled   atomic.Pointer[master] // the master that the process has last tried to reach
	snapshots atomic.Int32           // how often a master's keys have replaced the process's

	stop   context.CancelFunc
	exited chan struct{}
	// alive is cancelled when the process is killed. Its goroutines then finish, but can no
	// longer affect the rest of the simulation.
	alive context.Context
	die   context.CancelFunc
}

var errKilled = errors.New("the process was killed")

func (n *node) start() {
	s := n.sim
	s.network.occupy(n.host, n.name)
	p := &process{node: n, home: n.home, port: &port{network: s.network, name: n.host}, exited: make(chan struct{})}
	p.alive, p.die = context.WithCancel(context.Background())
	p.log = s.trace.logger(p.alive, n.host, s.stream.noteLog)
	var err error
	p.committed = keystore.Observe(&p.feed)
	p.feed.Observe(ledger.Keys, &s.stream)
	if !n.plain {
		err = p.openReplica()
	}
	if err != nil {
		s.fail("%s doesn't start: %v", n.name, err)
		p.port.close()
		return
	}
	var ctx context.Context
	ctx, p.stop = context.WithCancel(p.alive)
	n.process.Store(p)
	n.down = false
	s.tasks.Go(func() { p.run(ctx) })
}

func (p *process) openReplica() (err error) {
	n, s := p.node, p.sim
	p.replica, err = replica.Open(replica.Config{
		Dir: filepath.Join(n.home, layout.MastersDir), Cluster: "wazuh", Name: n.name, Address: n.address,
		Witness: n.witness, Seeds: s.addresses(), MayFound: n == s.nodes[0],
		Net: p.port, NoSync: true, Disk: p.disk, CompactBytes: s.compactBytes, Log: p.log, Feed: &p.feed,
	})
	return err
}

// run runs the replica and the roles. The replica stops last.
func (p *process) run(ctx context.Context) {
	defer close(p.exited)
	defer p.port.close()
	if p.plain {
		p.fail("open the home", p.playRoles(ctx))
		return
	}
	electing, stopElecting := context.WithCancel(p.alive)
	var election sync.WaitGroup
	election.Go(func() {
		if err := p.replica.Run(electing); err != nil && electing.Err() == nil {
			p.fail("run the replica", err)
		}
	})
	if p.witness {
		if _, err := p.replica.WaitLease(ctx); err == nil {
			p.fail("witness", errors.New("it got a lease"))
		}
	} else {
		p.fail("open the home", p.playRoles(ctx))
	}
	stopElecting()
	election.Wait()
	p.fail("close the replica", p.replica.Close())
}

// fail fails the test if err isn't nil, unless the process was killed.
func (p *process) fail(action string, err error) {
	if err != nil && p.alive.Err() == nil {
		p.sim.fail("%s: %s: %v", p.name, action, err)
	}
}

// disk is called for each operation on the replica's files. It injects latency, hangs and
// errors.
func (p *process) disk(op string) error {
	if p.replica != nil { // never block during Open: it runs on the test's goroutine, which has to end the fault
		time.Sleep(p.sim.diskLatency)
		p.diskHung.pass(p.alive)
	}
	switch {
	case p.alive.Err() != nil:
		return errKilled
	case p.diskFull.Load() > 0 && op != logstore.OpVote:
		return syscall.ENOSPC
	}
	return nil
}

// kill ends the node's process at once, if it is still running. Goroutines can't be killed
// and may still write files, so the node's next process gets a copy of the home made at
// this instant.
func (n *node) kill() {
	n.down = true
	p := n.process.Load()
	synctest.Wait()
	select {
	case <-p.exited:
	default:
		if p.alive.Err() == nil {
			n.home = n.sim.newHome(n.name)
			check.Must(n.sim.t, os.CopyFS(n.home, os.DirFS(p.home)))
		}
	}
	p.port.close()
	p.die()
	p.master.Store(nil)
}

// restart starts the node again. It kills a process that hasn't finished stopping.
func (n *node) restart() {
	n.kill()
	n.start()
}

func (n *node) status() replica.Status { return n.process.Load().replica.Status() }
