package failoversim

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"path/filepath"
	"sync"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/db/reconcile"
	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/api/access/userdb"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/cluster/exchange/integrity"
	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lifecycle"
)

const databaseFile = "queue/db/global.db"

// local holds the resources that a process keeps open from one term as master to the next.
type local struct {
	root   confine.Dir
	tree   *lockedTree
	agents *agentdb.Store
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

// leadWhenElected acts as the master each time the process is elected, until ctx ends.
func (p *process) leadWhenElected(ctx context.Context) error {
	lease, err := p.replica.WaitLease(ctx)
	if err != nil {
		return nil // never elected, so the databases below needn't be opened
	}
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
	defer p.feed.Observe(ledger.Members, agents.MembersObserver())()
	for err == nil && ctx.Err() == nil {
		p.lead(ctx, local{root, &lockedTree{Tree: tree}, agents}, lease)
		lease, err = p.replica.WaitLease(ctx)
	}
	return agents.Close()
}

// master holds the stores of one term.
type master struct {
	*process
	local
	lease *watchedLease
	files *integrity.Master
	keys  *keystore.Store
	users *userdb.Store
	fresh bool // the term began after all faults and client requests had ended

	mu     sync.Mutex
	closed bool
	tasks  sync.WaitGroup // the stores' goroutines and the clients' requests
}

// lead acts as the master for one term. To imitate a slow process, the stores keep
// accepting requests for a while after the term has ended.
func (p *process) lead(ctx context.Context, l local, lease *replica.Lease) {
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
	m.files = integrity.NewMaster(integrity.MasterConfig{
		Node: m.name, Items: manifest.DefaultItems(), Recalculate: 8 * time.Second,
		Ledger: m.lease, KeysChanged: func(ctx context.Context) error { return m.keys.Refresh(ctx) },
		Home: m.root, States: noStates{}, Log: m.log,
	}, m.tree, nil)
	if err := m.files.Adopt(ctx); err != nil {
		return err
	}
	m.keys, err = keystore.Open(m.root, keystore.Options{Purge: m.sim.purge, NoSync: true, Ledger: m.lease, Committed: m.committed, Log: m.log})
	if err != nil {
		return err
	}
	table := agentTable{m.agents}
	rows := reconcile.New(reconcile.Config{Home: m.root, NodeName: m.name, Agents: table, Groups: table, Self: table, Log: m.log})
	if err := rows.Sync(ctx); err != nil {
		return fmt.Errorf("update the agent database: %w", err)
	}
	if err := m.agents.Lead(ctx, m.lease); err != nil {
		return err
	}
	m.users = userdb.New(userdb.Config{Home: m.home, UID: -1, GID: -1, NewPassword: firstPassword, Ledger: m.lease, Log: m.log})
	if err := m.users.Adopt(ctx); err != nil {
		return err
	}
	for _, run := range []func(context.Context) error{m.files.Run, m.keys.Run} {
		m.tasks.Go(func() {
			if err := run(ctx); ctx.Err() == nil && !errors.Is(err, ledger.ErrDeposed) {
				m.fail("a store ended early", err)
			}
		})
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
type agentTable struct{ *agentdb.Store }

func (t agentTable) AddAgent(ctx context.Context, key agent.Key, added int64) error {
	secret := key.Secret.Reveal()
	return t.FollowAgent(ctx, agentdb.NewAgent{ID: key.ID, Name: key.Name, DateAdd: added, RegisterIP: &key.Address, InternalKey: &secret})
}

// UpdateSelf does nothing, because the node's own row isn't replicated.
func (agentTable) UpdateSelf(context.Context, map[string]string) error { return nil }

// noStates discards the files' synchronisation states, which aren't replicated.
type noStates struct{}

func (noStates) Set(string, *manifest.Manifest, iter.Seq[filestate.Row]) {}
func (noStates) SetNode(filestate.NodeState)                             {}
func (noStates) Epoch() uint64                                           { return 0 }
