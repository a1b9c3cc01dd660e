package replica

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/faultnet"
	"testudo/internal/testkit/memnet"
)

// cluster runs nodes in virtual time. A node's address is its name.
type cluster struct {
	t     *testing.T
	dir   string
	net   *memnet.Network
	seeds []string
	nodes map[string]*node

	mu    sync.Mutex
	links map[[2]string]*faultnet.Control // by the names of the dialling and the listening node

	stale sync.Map // the host to which an address wrongly leads, by address
	names sync.Map // the name of the node that was last started on a host, by host
}

// node simulates one process. Like a real node, it calls Ready on each lease.
type node struct {
	*Replica
	c      *cluster
	name   string
	health *status.Board
	fault  atomic.Pointer[func(op string) error]
	log    check.Log
	stop   func()
}

// simulate runs test in a synctest bubble, on a cluster with the given seed nodes. It
// doesn't start any node.
func simulate(t *testing.T, seeds []string, test func(*testing.T, *cluster)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{t: t, dir: t.TempDir(), net: memnet.New(), seeds: seeds, nodes: map[string]*node{}, links: map[[2]string]*faultnet.Control{}}
		defer func() {
			for _, n := range c.nodes {
				if t.Failed() {
					t.Logf("%s: %+v\n%s", n.name, n.Status(), &n.log)
				}
			}
			for _, n := range c.nodes {
				n.stop()
			}
			for _, link := range c.links {
				link.Close()
			}
		}()
		test(t, c)
	})
}

// formed runs a test with a cluster that the first node has founded and all have joined.
// The node named "w" is a witness.
func formed(t *testing.T, names []string, test func(*testing.T, *cluster)) {
	t.Helper()
	simulate(t, names, func(t *testing.T, c *cluster) {
		for _, name := range names {
			c.start(name)
		}
		for _, name := range names {
			check.Must(c.t, c.nodes[names[0]].WaitMember(c.within(10*time.Second), name))
		}
		time.Sleep(time.Second)
		test(t, c)
	})
}

var (
	one   = []string{"a"}
	two   = []string{"a", "b"}
	three = []string{"a", "b", "c"}
)

func (c *cluster) within(d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(c.t.Context(), d)
	c.t.Cleanup(cancel)
	return ctx
}

// eventually polls until condition is true. It fails the test if that takes longer than
// limit.
func (c *cluster) eventually(what string, limit time.Duration, condition func() bool) {
	c.t.Helper()
	if !check.Poll(limit, 10*time.Millisecond, condition) {
		c.t.Fatalf("not within %v: %s", limit, what)
	}
}

func (c *cluster) link(from, to string) *faultnet.Control {
	c.mu.Lock()
	defer c.mu.Unlock()
	key := [2]string{from, to}
	if c.links[key] == nil {
		c.links[key] = faultnet.New()
	}
	return c.links[key]
}

// isolate drops all packets to and from a node, or ends that isolation for new connections.
func (c *cluster) isolate(name string, on bool) {
	for other := range c.nodes {
		if other != name {
			c.link(name, other).Partition(on)
			c.link(other, name).Partition(on)
		}
	}
}

var ports = map[string]string{ProtocolRaft: ":1", ProtocolControl: ":2", ProtocolContents: ":3"}

func (n *node) Listen(protocol string) net.Listener {
	l, err := n.c.net.Host(n.name).Listen("tcp", ports[protocol])
	if err != nil {
		panic(err)
	}
	return l
}

func (n *node) Dial(ctx context.Context, address, protocol string) (net.Conn, error) {
	if host, ok := n.c.stale.Load(address); ok {
		address = host.(string)
	}
	conn, err := n.c.link(n.name, address).Dialer(n.c.net.Host(n.name).DialContext)(ctx, "tcp", address+ports[protocol])
	return hostConn{conn, address}, err
}

type hostConn struct {
	net.Conn
	host string
}

func (n *node) PeerName(conn net.Conn) string {
	name, _ := n.c.names.LoadOrStore(conn.(hostConn).host, "")
	return name.(string)
}

func (c *cluster) open(name string, adjust ...func(*Config)) (*node, error) {
	n := &node{c: c, name: name, health: status.NewBoard()}
	cfg := Config{
		Dir: filepath.Join(c.dir, name), Cluster: "test", Name: name, Address: name, Witness: name == "w",
		Seeds: c.seeds, MayFound: name == "a", Net: n, NoSync: true, Health: n.health,
		Log: slog.New(slog.NewTextHandler(&n.log, nil)),
		Disk: func(op string) error {
			if fault := n.fault.Load(); fault != nil {
				return (*fault)(op)
			}
			return nil
		},
	}
	for _, f := range adjust {
		f(&cfg)
	}
	c.names.Store(name, cfg.Name)
	var err error
	n.Replica, err = Open(cfg)
	return n, err
}

func (c *cluster) start(name string, adjust ...func(*Config)) *node {
	c.t.Helper()
	n, err := c.open(name, adjust...)
	check.Must(c.t, err)
	ctx, cancel := context.WithCancel(context.Background())
	var tasks sync.WaitGroup
	tasks.Go(func() {
		if err := n.Run(ctx); err != nil {
			c.t.Errorf("%s: Run: %v", name, err)
		}
	})
	tasks.Go(func() {
		for {
			lease, err := n.WaitLease(ctx)
			if err != nil {
				return
			}
			lease.Ready()
			<-lease.Done()
		}
	})
	n.stop = func() {
		cancel()
		tasks.Wait()
		if err := n.Close(); err != nil {
			c.t.Errorf("%s: Close: %v", name, err)
		}
	}
	c.nodes[name] = n
	synctest.Wait()
	return n
}

// kill stops a node without notifying the others.
func (c *cluster) kill(name string) {
	if _, in := c.nodes[name].current(); in != nil {
		in.stop(ErrClosed)
	}
	c.nodes[name].markUnfit("killed")
	c.isolate(name, true)
	c.nodes[name].stop()
	c.isolate(name, false)
}

func (c *cluster) wipe(name string) { check.Must(c.t, os.RemoveAll(filepath.Join(c.dir, name))) }

func (n *node) lease() *Lease {
	_, in := n.current()
	return in.leading().currentLease()
}

// master waits until one of the named nodes has a lease. Without names, any node counts.
func (c *cluster) master(among ...string) (n *node, lease *Lease) {
	c.t.Helper()
	if len(among) == 0 {
		among = slices.Collect(maps.Keys(c.nodes))
	}
	c.eventually("a master is elected", 10*time.Second, func() bool {
		return slices.ContainsFunc(among, func(name string) bool {
			n, lease = c.nodes[name], c.nodes[name].lease()
			return lease != nil
		})
	})
	return n, lease
}

func (c *cluster) put(lease *Lease, keys ...string) {
	c.t.Helper()
	for _, key := range keys {
		check.Must(c.t, lease.Commit(c.t.Context(), ledger.Put(ledger.Keys, key, []byte("secret of "+key))))
	}
}

// putFile commits a record whose content is its key, repeated.
func (c *cluster) putFile(lease *Lease, key string) error {
	data := bytes.Repeat([]byte(key), 10000)
	record := ledger.Record{Key: key, Content: manifest.DigestOf(data)}
	check.Must(c.t, lease.Contents().Put(record.Content, bytes.NewReader(data)))
	return lease.Commit(c.t.Context(), ledger.Change{Table: ledger.Files, Record: record})
}

func (c *cluster) checkFile(lease *Lease, key string) {
	c.t.Helper()
	record, _ := lease.Get(ledger.Files, key)
	f, err := lease.Contents().Open(c.t.Context(), record.Content)
	check.Must(c.t, err)
	defer f.Close()
	if data, err := io.ReadAll(f); err != nil || !bytes.Equal(data, bytes.Repeat([]byte(key), 10000)) {
		c.t.Errorf("file %s has %d bytes, error %v", key, len(data), err)
	}
}

func (n *node) keys() []string {
	var keys []string
	for record := range n.All(ledger.Keys) {
		keys = append(keys, record.Key)
	}
	sort.Strings(keys)
	return keys
}

// converge waits until the named nodes have exactly these keys, given in order.
func (c *cluster) converge(names []string, keys ...string) {
	c.t.Helper()
	for _, name := range names {
		c.eventually(name+" has the committed keys", 10*time.Second, func() bool { return slices.Equal(c.nodes[name].keys(), keys) })
	}
}

func (n *node) voters() (names []string) {
	for _, m := range n.Status().Members {
		if m.Voter {
			names = append(names, m.Name)
		}
	}
	return names
}

func (c *cluster) awaitVoters(n *node, names ...string) {
	c.t.Helper()
	c.eventually("the voters are as expected", 15*time.Second, func() bool { return slices.Equal(n.voters(), names) })
}

func (n *node) hasCondition(name string) bool {
	return slices.ContainsFunc(n.health.All(), func(c status.Condition) bool { return c.Name == name })
}
