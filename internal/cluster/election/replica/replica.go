package replica

import (
	"context"
	"errors"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/cluster/election/replica/content"
	"testudo/internal/cluster/election/replica/logstore"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/wakeup"
)

// Replica is one node's copy of the ledger and its part in the election. It is safe for
// concurrent use.
type Replica struct {
	cfg      Config
	contents *content.Store
	control  *client
	timeout  adaptiveTimeout
	process  string // random; distinguishes this process from a clone

	jobs       chan func()   // run by Run's goroutine, the only one that changes the identity
	saveNow    chan struct{} // signalled when the identity is out of date; see updateIdentity
	pollNow    chan struct{}
	stopped    chan struct{} // closed when Run returns
	hasRun     atomic.Bool
	disbanded  atomic.Bool
	reached    atomic.Bool // another node's request has arrived, so the node's address leads to this process
	refreshing sync.Mutex  // serialises calls of refresh

	unaskedRounds atomic.Int32 // see checkReached

	fitness, masterFitness atomic.Pointer[Fitness] // never nil
	reach                  atomic.Pointer[reach]   // never nil

	reason string // why the next instance calls an election; used only by the goroutine of Run

	failures logging.Recurring

	mu           sync.Mutex
	opened       *disk // the files that Open has verified, until an instance takes them
	id           identity
	in           *instance // nil while raft isn't running
	logEnd       position  // the end of the log while raft isn't running; zero if unknown
	standing     standing
	seeds        []string
	located      []string             // the addresses given to Locate
	moved        map[string]string    // the addresses of suspended and moved members and of a twin, by name
	outdated     map[string]bool      // the members of an outdated release, by name
	peerProbes   map[string]peerProbe // by the member's name; see Isolation
	swapped      routes               // set from a swap of addresses until raft's configuration has them
	answers      answers              // results of the last polling round
	joinProblem  string
	diskProblem  string
	unfit        string
	unfitUntil   time.Time
	lastingUnfit string // see SetUnfit
	shown        shown
	changed      wakeup.Broadcast
}

// Open reads and verifies the node's state. It sets a damaged log aside, so that the node
// copies the ledger again. If the log is damaged and the node is the only member, Open
// instead returns an error with recovery instructions.
func Open(cfg Config) (*Replica, error) {
	if cfg.Dir == "" || cfg.Name == "" || cfg.Address == "" || cfg.Net == nil {
		return nil, errors.New("a master-eligible node needs a directory, a name, an address and a network")
	}
	cfg.Log = logging.OrDiscard(cfg.Log)
	if cfg.Feed == nil {
		cfg.Feed = new(ledger.Feed)
	}
	if cfg.Timeout == 0 {
		cfg.Timeout = defaultTimeout
	}
	if cfg.CompactBytes == 0 {
		cfg.CompactBytes = compactBytes
	}
	if err := fileowner.MkdirAll(cfg.Dir, dirMode); err != nil {
		return nil, err
	}
	id, err := readIdentity(cfg)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(sweep(cfg, id), cfg.syncDir(filepath.Dir(cfg.Dir))); err != nil {
		return nil, err
	}
	r := &Replica{
		cfg: cfg, id: id, seeds: cfg.Seeds, control: newClient(cfg.Net, ProtocolControl), process: randomText(), moved: map[string]string{},
		jobs: make(chan func()), saveNow: make(chan struct{}, 1), pollNow: make(chan struct{}, 1), stopped: make(chan struct{}),
		outdated: map[string]bool{}, peerProbes: map[string]peerProbe{},
	}
	r.shown.lost, r.timeout.base = time.Now(), cfg.Timeout
	r.SetFitness(Fitness{})
	r.masterFitness.Store(new(Fitness))
	r.reach.Store(new(reach))
	r.contents, err = content.Open(filepath.Join(cfg.Dir, contentsDir), content.Options{NoSync: cfg.NoSync, Fault: cfg.Disk})
	if err != nil {
		return nil, err
	}
	if id.Lineage.exists() {
		if r.opened, err = openDisk(cfg, id); errors.Is(err, logstore.ErrDamaged) {
			err = r.setAside(err)
		} else if err == nil {
			r.logEnd = r.opened.end()
		}
		if r.id.Behind != "" {
			r.suspendAsBehind(r.id, r.id.Behind)
		}
		r.checkAddress(r.id)
	}
	// Fail only for errors that need an operator. Run retries after the others, such as a
	// full disk.
	if errors.Is(err, errNoCopy) || errors.Is(err, os.ErrPermission) {
		return nil, err
	}
	return r, nil
}

// Run takes part in the election until ctx ends. If this node is the master, it hands over
// leadership before Run returns, which takes at most two seconds. Run fails if this node is
// the only member and its log is damaged.
func (r *Replica) Run(ctx context.Context) error {
	if r.hasRun.Swap(true) {
		return ErrClosed
	}
	life, end := context.WithCancel(context.WithoutCancel(ctx))
	var tasks sync.WaitGroup
	raftListener, controlListener := r.cfg.Net.Listen(ProtocolRaft), r.cfg.Net.Listen(ProtocolControl)
	contentsListener := r.cfg.Net.Listen(ProtocolContents)
	tasks.Go(func() { serve(life, raftListener, r.answerRaft) })
	tasks.Go(func() { serve(life, controlListener, r.answerControl) })
	tasks.Go(func() {
		if err := r.contents.Serve(life, contentsListener); err != nil && ctx.Err() == nil {
			r.cfg.Log.Error("This node no longer serves replicated files to the other masters; restart it", "error", err)
		}
	})
	tasks.Go(func() { r.poll(life) })
	tasks.Go(func() { r.keepProbing(life) })
	tasks.Go(func() { r.adaptTimeout(life) })
	tasks.Go(func() {
		defer end()
		select {
		case <-ctx.Done():
			r.leave(life)
		case <-life.Done():
		}
	})
	err := r.supervise(life)
	end()
	_ = r.stopInstance() // a failure is logged already
	close(r.stopped)
	tasks.Wait()
	r.control.close()
	r.refresh()
	return err
}

// Close releases the files. Call it after Run has returned, or in place of Run.
func (r *Replica) Close() error {
	if !r.hasRun.Swap(true) {
		close(r.stopped)
	}
	<-r.stopped
	return r.closeOpened()
}

// membersOf returns raft's configuration, or its saved copy if in is nil.
func membersOf(id identity, in *instance) []server {
	if in == nil {
		return id.Members
	}
	return in.servers()
}

func (r *Replica) current() (identity, *instance) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.id, r.in
}

// Bootstrap founds a cluster with this node as its only member, without asking the seeds. It
// does nothing if the node is a member already. Run must be running.
func (r *Replica) Bootstrap(ctx context.Context) error {
	return r.do(ctx, func(id identity) error {
		switch {
		case id.Lineage.exists():
			return nil
		case id.Witness:
			return errors.New("a witness can't found a cluster")
		}
		return r.replace(id.successor(lineage{}.next()), newTables(), 1)
	})
}

// WaitLease waits until this node is the master and has applied all committed entries. It
// returns the same lease until the term ends.
func (r *Replica) WaitLease(ctx context.Context) (*Lease, error) {
	for {
		changed := r.Changed()
		_, in := r.current()
		if lease := in.leading().currentLease(); lease != nil {
			return lease, nil
		}
		select {
		case <-changed:
		case <-r.stopped:
			return nil, ErrClosed
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// Get returns a record from this node's applied state. A standby may lag by half a second,
// or by more after a restart.
func (r *Replica) Get(table ledger.Table, key string) (ledger.Record, bool) {
	if _, in := r.current(); in != nil {
		return in.machine.get(table, key)
	}
	return ledger.Record{}, false
}

// All returns a snapshot of the records that Get would return, in no particular order.
func (r *Replica) All(table ledger.Table) iter.Seq[ledger.Record] {
	if _, in := r.current(); in != nil {
		return in.machine.all(table)
	}
	return slices.Values([]ledger.Record(nil))
}

func (r *Replica) closeOpened() error {
	r.mu.Lock()
	d := r.opened
	r.opened = nil
	r.mu.Unlock()
	if d == nil {
		return nil
	}
	return d.store.Close()
}
