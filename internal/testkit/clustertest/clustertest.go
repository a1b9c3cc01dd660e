// Package clustertest runs a master and its workers in one process, to test file
// synchronisation. It uses an in-memory network and real files, usually inside a
// testing/synctest bubble. Each test ends with Verify.
package clustertest

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/cluster/exchange/keysync"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/cluster/transport/wire"
	"testudo/internal/files/bundle"
	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/config"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/faultnet"
	"testudo/internal/testkit/memnet"
)

// Key is the cluster key of all nodes.
const Key = "0123456789abcdef0123456789ABCDEF"

// MasterName is the master's node name.
const MasterName = "boss"

// Cluster is one master and its workers.
type Cluster struct {
	T       *testing.T
	Dir     string
	Network *memnet.Network
	Faults  *faultnet.Control // injects faults into the workers' connections
	Config  *config.Config    // shared by all nodes; change it before starting them
	Plain   bool              // workers use only Wazuh 4.7.5's protocol, without extensions
	Package bundle.Limits     // limits on the file archives that workers accept; set before StartWorker
	Checker filesync.Checker  // validates synchronised files on all nodes; nil disables validation
	Rescue  bool              // workers keep a backup of files before deleting them
	KeySync bool              // nodes that start from now on have package keysync
	// ChangeMaster, unless it is nil, modifies the configuration of each master.
	ChangeMaster func(*filesync.MasterConfig)
	BackupAgents func(context.Context) (string, error) // see filesync.WorkerConfig

	key    *wire.Key
	master atomic.Pointer[string] // the name of the node that was last started as the master
	nodes  map[string]*Node
}

// New returns a cluster with the default configuration and no nodes.
func New(t *testing.T) *Cluster {
	t.Helper()
	key, err := wire.NewKey(Key)
	if err != nil {
		t.Fatal(err)
	}
	return &Cluster{
		T: t, Dir: t.TempDir(), Network: memnet.New(), Faults: faultnet.New(),
		Config: config.Default(""), key: key, nodes: make(map[string]*Node),
		Package: bundle.Limits{Members: 100_000, MemberBytes: 1 << 30, TotalBytes: 1 << 30},
	}
}

// Node is a master or worker. Its directory is kept when it stops, so it can be
// restarted.
type Node struct {
	Name    string
	Alias   string         // node name to announce instead of Name, if not empty
	Standby atomic.Bool    // as a worker, the node is master-eligible; needs Cluster.Rescue
	Ahead   filesync.Ahead // the file to which a worker may append, such as client.keys; set before StartWorker
	Home    string
	Master  *filesync.Master // set on the master
	Worker  *filesync.Worker // set on a worker
	Keys    *keytable.Table  // set with Cluster.KeySync
	Tree    *filetree.Tree
	Store   *States
	Health  *status.Board
	Log     *Lines

	cluster *Cluster
	cancel  context.CancelFunc
	done    sync.WaitGroup
	close   []func()
}

// Node returns the named node, creating it with no files if it doesn't exist.
func (c *Cluster) Node(name string) *Node {
	c.T.Helper()
	if n := c.nodes[name]; n != nil {
		return n
	}
	n := &Node{Name: name, Home: filepath.Join(c.Dir, name), cluster: c, Log: &Lines{}, Store: &States{}}
	for _, dir := range []string{"etc/shared/default", "etc/rules", "etc/decoders", "etc/lists", "var/multigroups", "queue/cluster", "queue/db"} {
		if err := os.MkdirAll(filepath.Join(n.Home, dir), 0o770); err != nil {
			c.T.Fatal(err)
		}
	}
	c.nodes[name] = n
	return n
}

// StartMaster starts the master.
func (c *Cluster) StartMaster() *Node {
	c.T.Helper()
	return c.Elect(MasterName, nil)
}

// Elect stops the master, and starts or restarts the named node in its place. lease may
// be nil; otherwise Elect must run in a synctest bubble.
func (c *Cluster) Elect(name string, lease ledger.Lease) *Node {
	c.T.Helper()
	if old := c.nodes[c.masterName()]; old != nil {
		old.Stop()
	}
	n := c.Node(name)
	n.Stop()
	c.master.Store(&name)
	root, tree, ctx := n.begin()
	com, own := c.Config.Intervals.Communication, c.Config.Intervals.Master
	spool, err := bundle.OpenSpool(root, "queue/cluster/.spool", 1<<30, com.CompressLevel)
	if err != nil {
		c.T.Fatal(err)
	}
	n.close = append(n.close, func() { _ = spool.Close() })
	cfg := filesync.MasterConfig{
		Node: n.Name, Items: c.Config.Items, Recalculate: own.RecalculateIntegrity, MaxLocked: own.MaxLockedIntegrityTime,
		ReceiveTimeout: com.TimeoutReceivingFile, MaxZip: com.MaxZipSize, MinZip: com.MinZipSize,
		Tolerance: com.ZipLimitTolerance,
		Limits:    manifest.Limits{Entries: 100_000, Bytes: 16 << 20},
		Checker:   c.Checker, HoldShrink: true, ShrinkRatio: 0.5, Decision: n.Store.takeDecision, Held: n.Store.SetHeld,
		Ledger: lease, Home: root, States: n.Store, Health: n.Health, Log: n.logger(),
	}
	var exchanges []member.Exchange
	if c.KeySync {
		cfg.Keys = keysync.NewMaster(n.openKeys(ctx, root))
		exchanges = append(exchanges, cfg.Keys)
	}
	if c.ChangeMaster != nil {
		c.ChangeMaster(&cfg)
	}
	n.Master = filesync.NewMaster(cfg, tree, spool)
	if err := n.Master.Adopt(ctx); err != nil {
		c.T.Fatal(err)
	}
	master := member.NewMaster(member.MasterConfig{
		NodeName: n.Name, Cluster: "wazuh", Session: c.session(root, n),
		Limits:     member.AdmissionLimits{Connections: 100, PerAddress: 100, StrangersPerAddress: 50},
		CheckEvery: own.CheckWorkerLastKeepAlive, MaxSilence: own.MaxAllowedTimeWithoutKeepAlive,
		ProbeTimeout: 5 * time.Second, Log: n.logger(),
	}, append(exchanges, n.Master)...)
	listener, err := c.Network.Listen("10.0.0.1:1516")
	if err != nil {
		c.T.Fatal(err)
	}
	n.run(ctx, n.Master.Run)
	n.run(ctx, func(ctx context.Context) error { return master.Serve(ctx, listener) })
	if lease != nil {
		synctest.Wait() // let the first scan finish, or it could commit a file that the test is still writing
	}
	return n
}

func (c *Cluster) masterName() string {
	if name := c.master.Load(); name != nil {
		return *name
	}
	return MasterName
}

// StartWorker starts a worker.
func (c *Cluster) StartWorker(name string) *Node {
	c.T.Helper()
	n := c.Node(name)
	root, tree, ctx := n.begin()
	com, own := c.Config.Intervals.Communication, c.Config.Intervals.Worker
	var archives confine.Dir
	if c.Rescue {
		archives = root
	}
	var keys *keysync.Worker
	var exchanges []member.Exchange
	if c.KeySync {
		keys = keysync.NewWorker(keysync.WorkerConfig{
			Table: n.openKeys(ctx, root), Wait: com.TimeoutRequest / 2, Health: n.Health,
			Rescue: func(ctx context.Context, s *session.Session, r keysync.Repair) error {
				return n.Worker.RescueKeys(ctx, s, r)
			},
		})
		exchanges = append(exchanges, keys)
	}
	n.Worker = filesync.NewWorker(filesync.WorkerConfig{
		Node: name, Interval: own.SyncIntegrity, ReceiveTimeout: com.TimeoutReceivingFile, Level: com.CompressLevel,
		Package: c.Package, Checker: c.Checker, Home: archives, Keys: keys, BackupAgents: c.BackupAgents,
		Standby: func() (string, bool) { return c.masterName(), n.Standby.Load() },
		Ahead:   n.Ahead,
		Limits:  manifest.Limits{Entries: 100_000, Bytes: 16 << 20},
		States:  n.Store, Health: n.Health, Log: n.logger(),
	}, tree)
	host := c.Network.Host("10.0.1." + name)
	dial := c.Faults.Dialer(host.DialContext)
	worker := member.NewWorker(member.WorkerConfig{
		Hello:  session.Hello{Name: cmp.Or(n.Alias, name), Cluster: "wazuh", Type: "worker", Version: "4.7.5"},
		Master: "10.0.0.1", Port: 1516, Session: c.session(root, n),
		KeepAlive: own.KeepAlive, MaxFailed: own.MaxFailedKeepAlives, Retry: own.ConnectionRetry,
		Plain: c.Plain,
		Dial:  func(ctx context.Context, address string) (net.Conn, error) { return dial(ctx, "tcp", address) },
		Log:   n.logger(),
	}, append(exchanges, n.Worker)...)
	n.run(ctx, n.Worker.Run)
	n.run(ctx, worker.Run)
	return n
}

func (c *Cluster) session(root confine.Dir, n *Node) session.Config {
	return session.Config{Key: c.key, Home: root, RequestTimeout: c.Config.Intervals.Communication.TimeoutRequest, Log: n.logger()}
}

func (n *Node) begin() (confine.Dir, *filetree.Tree, context.Context) {
	t := n.cluster.T
	t.Helper()
	n.Health = status.NewBoard()
	root, err := confine.Open(n.Home)
	if err != nil {
		t.Fatal(err)
	}
	tree, err := filetree.Open(n.Home, filetree.Options{
		Items:     n.cluster.Config.Items,
		CacheFile: "queue/db/testudo-digests",
		Workers:   1,
		Log:       n.logger(),
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	n.cancel, n.Tree = cancel, tree
	n.close = []func(){func() { _ = root.Close() }, func() { _ = tree.Close() }}
	return root, tree, ctx
}

func (n *Node) openKeys(ctx context.Context, root confine.Dir) *keytable.Table {
	n.Keys = keytable.Open(keytable.File{Home: root, NoSync: true})
	n.run(ctx, n.Keys.Run)
	return n.Keys
}

func (n *Node) run(ctx context.Context, task func(context.Context) error) {
	n.done.Go(func() {
		if err := task(ctx); err != nil && ctx.Err() == nil {
			n.cluster.T.Errorf("%s ended: %v", n.Name, err)
		}
	})
}

// Stop stops a node and waits for its goroutines to finish.
func (n *Node) Stop() {
	if n.cancel == nil {
		return
	}
	n.cancel()
	n.done.Wait()
	for _, f := range slices.Backward(n.close) {
		f()
	}
	n.cancel = nil
}

// Stop stops all nodes.
func (c *Cluster) Stop() {
	for _, n := range c.nodes {
		n.Stop()
	}
}

// Write saves a file at a path relative to the node's directory.
func (n *Node) Write(path, content string) {
	n.cluster.T.Helper()
	full := filepath.Join(n.Home, path)
	if err := os.MkdirAll(filepath.Dir(full), 0o770); err != nil {
		n.cluster.T.Fatal(err)
	}
	if err := os.WriteFile(full, []byte(content), 0o660); err != nil {
		n.cluster.T.Fatal(err)
	}
}

// Remove deletes a file or directory at a path relative to the node's directory.
func (n *Node) Remove(path string) {
	n.cluster.T.Helper()
	if err := os.RemoveAll(filepath.Join(n.Home, path)); err != nil {
		n.cluster.T.Fatal(err)
	}
}

// Read returns a file's content, or the error text in angle brackets.
func (n *Node) Read(path string) string {
	content, err := os.ReadFile(filepath.Join(n.Home, path))
	if err != nil {
		return fmt.Sprintf("<%v>", err)
	}
	return string(content)
}

func (n *Node) logger() *slog.Logger { return slog.New(n.Log) }
