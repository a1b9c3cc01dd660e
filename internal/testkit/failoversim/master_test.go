package failoversim

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/db/reconcile"
	"testudo/internal/agents/db/storeadapter"
	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/api/access/userdb"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/agentgroups"
	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/cluster/exchange/keysync"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/files/bundle"
	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/wakeup"
)

const databaseFile = "queue/db/global.db"

// local holds the resources that a process keeps open from one role to the next.
type local struct {
	root   confine.Dir
	tree   *lockedTree
	table  *keytable.Table
	agents *agentdb.Store
	// rows runs only on a worker. Virtual time would stop if a takeover waited for its mutex.
	rows         *reconcile.Reconciler
	filesChanged chan struct{}
}

// lockedTree is a Tree whose scans take a mutex. A client holds the mutex to change several
// files without a scan in between.
type lockedTree struct {
	*filetree.Tree
	sync.Mutex
}

func (t *lockedTree) Scan(ctx context.Context) (*filetree.Scan, error) {
	t.Lock()
	defer t.Unlock()
	return t.Tree.Scan(ctx)
}

// playRoles follows the master, and acts as the master each time the process is elected, until
// ctx ends.
func (p *process) playRoles(ctx context.Context) error {
	root, err := confine.Open(p.home)
	if err != nil {
		return err
	}
	defer root.Close()
	tree, err := filetree.Open(p.home, filetree.Options{Items: manifest.DefaultItems(), Workers: 1, Log: p.log})
	if err != nil {
		return err
	}
	defer tree.Close()
	agents, err := agentdb.Open(context.Background(), agentdb.Options{Path: filepath.Join(p.home, databaseFile), Readers: 1, Log: p.log})
	if err != nil {
		return err
	}
	p.sim.tasks.Go(func() { _ = agents.Run(context.Background()) }) // runs until Close
	p.feed.Observe(ledger.Members, agents.MembersObserver())
	l := &local{
		root: root, tree: &lockedTree{Tree: tree}, table: keytable.Open(keytable.File{Home: root, NoSync: true}),
		agents: agents, filesChanged: make(chan struct{}, 1),
	}
	l.table.JournalBytes = small(p.sim, smallJournal)
	table := agentTable{storeadapter.Table{Store: agents}}
	l.rows = reconcile.New(reconcile.Config{
		Home: root, Keys: l.table, NodeName: p.name, Agents: table, Groups: table, Self: table, Watch: l.watch, Log: p.log,
	})
	p.opened.Store(l)
	for ctx.Err() == nil {
		if lease := p.followUntilElected(ctx, l); lease != nil {
			p.lead(ctx, l, lease)
		}
	}
	return agents.Close()
}

// watch implements reconcile.Config.Watch without inotify, which doesn't work in virtual time.
func (l *local) watch(ctx context.Context, changed chan<- struct{}) error {
	for {
		select {
		case <-l.filesChanged:
			wakeup.Notify(changed)
		case <-ctx.Done():
			return nil
		}
	}
}

// followUntilElected returns the process's next lease, or nil if ctx has ended.
func (p *process) followUntilElected(ctx context.Context, l *local) *replica.Lease {
	var following sync.WaitGroup
	defer following.Wait()
	until, stop := context.WithCancel(ctx)
	defer stop()
	following.Go(func() { p.follow(until, l) })
	if p.replica != nil {
		if lease, err := p.replica.WaitLease(ctx); err == nil {
			return lease
		}
	}
	<-ctx.Done()
	return nil
}

// master holds the stores of one term.
type master struct {
	*process
	*local
	lease *watchedLease
	files *filesync.Master
	spool *bundle.Spool
	keys  *keystore.Store
	users *userdb.Store
	fresh bool // the term began after all faults and client requests had ended

	mu     sync.Mutex
	closed bool
	tasks  sync.WaitGroup // the stores' goroutines and the clients' requests
}

// lead acts as the master for one term. To imitate a slow process, the stores keep
// accepting requests for a while after the term has ended.
func (p *process) lead(ctx context.Context, l *local, lease *replica.Lease) {
	ctx, cancel := context.WithCancel(ctx)
	m := &master{process: p, local: l, lease: p.watch(lease), fresh: p.sim.isCalm()}
	defer m.close(cancel)
	m.tasks.Go(func() {
		select {
		case <-lease.Done():
			lifecycle.Sleep(ctx, p.sim.linger)
			cancel()
		case <-ctx.Done():
		}
	})
	if err := m.takeOver(ctx); err != nil {
		if ctx.Err() == nil && lease.Err() == nil && m.fresh {
			p.fail("take over", err)
		}
		lease.Resign(err)
		return
	}
	p.log.Info("Serving.", "term", lease.Term())
	if p.alive.Err() == nil {
		p.sim.served.Store(true)
	}
	lease.Ready()
	p.master.Store(m)
	<-ctx.Done()
}

// takeOver sets up the new master's stores from the ledger, in the same order as package
// node does.
func (m *master) takeOver(ctx context.Context) (err error) {
	if m.spool, err = bundle.OpenSpool(m.root, layout.SpoolDir, 1<<20, 1); err != nil {
		return err
	}
	com, keySync := intervals.Communication, keysync.NewMaster(m.table)
	keySync.ChunkSize = small(m.sim, smallChunk)
	m.files = filesync.NewMaster(filesync.MasterConfig{
		Node: m.name, Items: manifest.DefaultItems(), Recalculate: 8 * time.Second, Keys: keySync,
		MaxLocked: intervals.Master.MaxLockedIntegrityTime, ReceiveTimeout: com.TimeoutReceivingFile, Limits: manifestLimit,
		MaxZip: com.MaxZipSize, MinZip: com.MinZipSize, Tolerance: com.ZipLimitTolerance,
		Ledger: m.lease, KeysChanged: func(ctx context.Context) error { return m.keys.Refresh(ctx) },
		HasKeys: func() bool { return m.keys != nil && m.keys.Len() > 0 && !m.keys.Emptied() },
		Home:    m.root, States: noStates{}, Log: m.log,
	}, m.tree, m.spool)
	if err := m.files.Adopt(ctx); err != nil {
		return err
	}
	o := keystore.Options{Table: m.table, Purge: m.sim.purge, NoSync: true, Ledger: m.lease, Committed: m.committed, Log: m.log}
	if m.sim.wipes {
		o.SmallFile = 1
	}
	if m.keys, err = keystore.Open(m.root, o); err != nil {
		return err
	}
	if _, tookOver := m.keys.TookOver(); tookOver {
		keySync.Release(m.table.Text())
	}
	if err := m.rows.Sync(ctx); err != nil {
		return fmt.Errorf("update the agent database: %w", err)
	}
	if err := m.agents.Lead(ctx, m.lease); err != nil {
		return err
	}
	if err := m.fillEmptyGroups(); err != nil {
		return err
	}
	m.users = userdb.New(userdb.Config{Home: m.home, NewPassword: firstPassword, Ledger: m.lease, Log: m.log})
	if err := m.users.Adopt(ctx); err != nil {
		return err
	}
	groups := agentgroups.NewMaster(agentgroups.MasterConfig{TookOver: true, Log: m.log}, groupSource{m.agents, m.sim})
	workers := member.NewMaster(member.MasterConfig{
		NodeName: m.name, Cluster: "wazuh", Session: m.sessionConfig(m.local), ProbeTimeout: time.Second, Log: m.log,
		Limits:     member.AdmissionLimits{Connections: 100, PerAddress: 100, StrangersPerAddress: 50},
		CheckEvery: intervals.Master.CheckWorkerLastKeepAlive, MaxSilence: intervals.Master.MaxAllowedTimeWithoutKeepAlive,
	}, m.files, keySync, groups)
	listener := m.port.Listen(protocolCluster)
	serve := func(ctx context.Context) error { return workers.Serve(ctx, listener) }
	for _, run := range []func(context.Context) error{m.files.Run, m.keys.Run, groups.Run, serve} {
		m.tasks.Go(func() {
			if err := run(ctx); ctx.Err() == nil && !errors.Is(err, ledger.ErrDeposed) && !errors.Is(err, net.ErrClosed) { // a kill closes the port first
				m.fail("a store ended early", err)
			}
		})
	}
	return nil
}

// fillEmptyGroups puts a file into each group directory that the takeover has created. Workers don't
// get empty directories; on a real node, the group's merged.mg fills it.
func (m *master) fillEmptyGroups() error {
	dirs, _ := filepath.Glob(filepath.Join(m.home, "etc/shared/team*"))
	for _, dir := range dirs {
		if files, err := os.ReadDir(dir); err == nil && len(files) == 0 {
			if err := m.edit(func() error { return writeFile(dir, "agent.conf", "<agent_config/>") }); err != nil {
				return err
			}
		}
	}
	return nil
}

// admit registers a request, unless the stores are closing. The caller must call
// m.tasks.Done.
func (m *master) admit() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.closed {
		m.tasks.Add(1)
	}
	return !m.closed
}

func (m *master) close(cancel context.CancelFunc) {
	m.master.Store(nil)
	m.mu.Lock()
	m.closed = true
	m.mu.Unlock()
	cancel()
	m.tasks.Wait()
	m.agents.Follow()
	if m.spool != nil {
		_ = m.spool.Close()
	}
	if m.users != nil {
		m.users.Close()
	}
	if m.keys != nil {
		m.fail("close the keys", m.keys.Close())
	}
}

func firstPassword(_ context.Context, user string) (password, hash string, err error) {
	return user, "hash of " + user, nil
}

// agentTable adapts the agent database to package reconcile.
type agentTable struct{ storeadapter.Table }

// UpdateSelf does nothing, because the node's own row isn't replicated.
func (agentTable) UpdateSelf(context.Context, map[string]string) error { return nil }

// noStates discards the files' synchronisation states, which aren't replicated.
type noStates struct{}

func (noStates) Set(string, *manifest.Manifest, iter.Seq[filestate.Row]) {}
func (noStates) SetNode(filestate.NodeState)                             {}
func (noStates) Epoch() uint64                                           { return 0 }
