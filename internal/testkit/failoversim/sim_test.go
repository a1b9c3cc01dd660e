package failoversim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/anishathalye/porcupine"

	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/testkit/check"
)

// settings describes a cluster and its load.
type settings struct {
	size           int
	witness        bool  // the last node is a witness
	purge          bool  // removed agents leave no line in client.keys
	wipes          bool  // client.keys is compacted only when a quarter is dead, like a large one
	smallLimits    bool  // the journals hold only a few changes, and a repair takes many pieces
	compactBytes   int64 // see replica.Config
	networkLatency time.Duration
	diskLatency    time.Duration
	linger         time.Duration // how long a deposed master goes on taking requests
	thinkTime      time.Duration // a client's mean pause between requests
	faultInterval  time.Duration // the mean time between the starts of two faults

	// needsNoMajority injects a bug: the lease acknowledges changes that it couldn't
	// commit.
	needsNoMajority bool
}

// sim is one run of a cluster.
type sim struct {
	settings
	t       *testing.T
	seed    uint64
	rand    *rand.Rand // used only by the test's main goroutine
	dir     string
	nodes   []*node              // the first node founds the cluster
	worker  *node                // a plain worker
	clone   atomic.Pointer[node] // nil unless a clone is running
	network *network
	tasks   sync.WaitGroup

	served atomic.Bool // some master has accepted requests, so the initial import into the ledger is complete
	calm   atomic.Bool // the faults and the load are over

	trace    trace
	history  history
	terms    terms
	register register
	stream   stream
	faults   map[string]int // counts by kind
	recovery time.Duration  // time that the cluster took to recover fully after the last fault

	mu       sync.Mutex
	problems []string
}

// hangLimit is the real time after which a run counts as hung if its virtual time stands still,
// as it does while a goroutine waits for a mutex.
const hangLimit = 2 * time.Minute

// watchdog panics if the run hangs before ctx ends. It must run outside the bubble.
func (s *sim) watchdog(ctx context.Context) {
	for last := time.Duration(-1); lifecycle.Sleep(ctx, hangLimit); {
		now := time.Duration(s.trace.latest.Load())
		if now == last {
			debug.SetTraceback("all")
			dir, err := s.saveTrace()
			panic(fmt.Sprintf("seed %d hangs; its history is in %s (%v)", s.seed, dir, err))
		}
		last = now
	}
}

// simulate starts a cluster in a bubble, calls script, and stops the cluster.
func simulate(t *testing.T, seed uint64, set settings, script func(*sim)) *sim {
	t.Helper()
	s := &sim{
		settings: set, seed: seed, rand: rand.New(rand.NewPCG(seed, 1<<32)), dir: fastDir(t), faults: map[string]int{},
		history:  history{operations: map[key][]porcupine.Operation{}, unknown: map[key]int{}, answers: map[string]int{}},
		terms:    terms{masters: map[uint64]string{}},
		stream:   stream{situations: map[string]int{}, committed: map[string]bool{}, versions: map[version]bool{}},
		register: register{byID: map[string]keystore.Entry{}, byName: map[string]keystore.Entry{}},
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go s.watchdog(ctx)
	synctest.Test(t, func(t *testing.T) {
		s.t, s.trace.start = t, time.Now()
		s.trace.printf("sim", "seed %d: %+v", seed, set)
		names := []string{"a", "b", "c", "d", "e"}[:set.size]
		s.network = newNetwork(append(slices.Clone(names), cloneHost, "w"), set.networkLatency)
		for i, name := range names {
			n := &node{sim: s, name: name, host: name, address: addressOf(name), witness: set.witness && i == set.size-1, home: s.newHome(name)}
			s.nodes = append(s.nodes, n)
			s.fillHome(n.home, i == 0)
		}
		s.worker = &node{sim: s, name: "w", host: "w", plain: true, home: s.newHome("w")}
		s.fillHome(s.worker.home, false)
		defer s.stop()
		for _, n := range s.machines() {
			n.start()
		}
		script(s)
	})
	return s
}

// fastDir returns a temporary directory, in memory if possible, so that SQLite's fsync
// calls are fast.
func fastDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("/dev/shm", "failoversim-")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

func (s *sim) newHome(name string) string {
	dir, err := os.MkdirTemp(s.dir, name+"-")
	check.Must(s.t, err)
	return dir
}

// fillHome creates the files of a node. The founding node gets agents and groups. The other
// nodes get stale files, which must never reach the ledger.
func (s *sim) fillHome(dir string, founder bool) {
	for _, name := range []string{layout.RunDir, layout.ClusterDir, "queue/db", "etc/rules", "etc/decoders", "var/multigroups"} {
		check.Must(s.t, os.MkdirAll(filepath.Join(dir, name), 0o750))
	}
	if !founder {
		check.Must(s.t, writeFile(dir, layout.Keys, "900 agent-1 any leftover\n"))
		check.Must(s.t, writeFile(dir, pairOf(key{files, 1})[0], "leftover"))
		check.Must(s.t, writeFile(dir, "etc/shared/leftover/agent.conf", "<agent_config/>"))
		return
	}
	var keys strings.Builder
	for id := 1; id <= fixedAgents; id++ {
		fmt.Fprintf(&keys, "%03d %v any secret%d\n", id, key{members, id}, id)
	}
	check.Must(s.t, writeFile(dir, layout.Keys, keys.String()))
	check.Must(s.t, writeFile(dir, "etc/lists/imported", strings.Repeat("#", largeFile)))
	for _, group := range fixedGroups {
		check.Must(s.t, writeFile(dir, "etc/shared/"+group+"/agent.conf", "<agent_config/>"))
	}
}

// stop ends all processes, and waits for their goroutines.
func (s *sim) stop() {
	for _, n := range s.machines() {
		if p := n.process.Load(); p != nil {
			p.die()
			p.port.close()
		}
	}
	s.tasks.Wait()
	s.network.reset()
	s.network.pumps.Wait()
	time.Sleep(time.Minute) // let raft's remaining goroutines exit; its shutdown doesn't wait for them
}

// fail records that the cluster has misbehaved.
func (s *sim) fail(format string, args ...any) {
	s.trace.printf("FAIL", format, args...)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.problems = append(s.problems, fmt.Sprintf(format, args...))
}

func (s *sim) isCalm() bool { return s.calm.Load() }

func (s *sim) addresses() []string {
	list := make([]string, len(s.nodes))
	for i, n := range s.nodes {
		list[i] = addressOf(n.name)
	}
	return list
}

// machines returns the nodes, the plain worker, and the clone if there is one.
func (s *sim) machines() []*node {
	list := append(slices.Clone(s.nodes), s.worker)
	if clone := s.clone.Load(); clone != nil {
		return append(list, clone)
	}
	return list
}

// masters returns all masters that still accept requests, including deposed ones.
func (s *sim) masters() (list []*master) {
	for _, n := range s.machines() {
		if p := n.process.Load(); p != nil && p.alive.Err() == nil {
			if m := p.master.Load(); m != nil {
				list = append(list, m)
			}
		}
	}
	return list
}

// leader returns the master of the newest term that hasn't ended, or nil.
func (s *sim) leader() (newest *master) {
	for _, m := range s.masters() {
		if m.lease.Err() == nil && (newest == nil || m.lease.Term() > newest.lease.Term()) {
			newest = m
		}
	}
	return newest
}

// patience is the timeout for a fault-free cluster to reach an expected state.
const patience = 2 * time.Minute

// await waits until done returns true. It records a problem if that takes too long.
func (s *sim) await(what string, done func() bool) bool {
	for deadline := time.Now().Add(patience); !done(); time.Sleep(50 * time.Millisecond) {
		s.addRemoved()
		if time.Now().After(deadline) {
			s.fail("waited %v in vain until %s", patience, what)
			for _, n := range s.nodes {
				s.trace.printf(n.name, "%+v", n.status())
			}
			return false
		}
	}
	return true
}

func (s *sim) awaitCluster() bool {
	return s.await("all nodes are members and one is the master", func() bool { return s.isComplete() && s.leader() != nil })
}

// withClients runs f while clients send requests.
func (s *sim) withClients(count int, f func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer cancel()
	for i := range count {
		clients.Go(func() { s.newClient(1 + i).run(ctx) })
	}
	f()
}
