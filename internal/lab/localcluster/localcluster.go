// Package localcluster runs a whole cluster on one machine, for the demo and the benchmarks.
// It creates an installation directory (a "home") for each node, configured with free
// loopback ports, and starts each node as a child process of the running executable. It
// can wait for, measure, kill and restart nodes, and it cleans up after itself.
package localcluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/installation/home"
	"testudo/internal/platform/tcpport"
)

// grace is how long a node may take to exit after SIGTERM before it is killed.
const grace = 10 * time.Second

// Options configures New.
type Options struct {
	// Cluster is the name of the cluster; the default is "fleet".
	Cluster string
	// Workers is the number of workers. There is always one master.
	Workers int
	// Masters is the number of nodes that are master-eligible, at most Workers+1. They
	// come first, and all nodes are then named node1, node2 and so on. With 0 there is no
	// election, and the names are master, worker1, worker2 and so on.
	Masters int
	// Witness adds a witness to the master-eligible nodes; see Cluster.Witness.
	Witness bool
	// Join makes all nodes but the first with "testudo join", so that each has its own
	// identity and follows the master's settings. Otherwise they share a key. New then runs
	// the master briefly, before it calls Prepare.
	Join bool
	// BeforeJoin, if not nil, is called before that run, so that the others join with its changes.
	BeforeJoin func(master *Node) error
	// Publish, if not nil, returns the address at which the others reach a node's ElectionPort,
	// as behind NAT. It is called once for each node, and needs Join.
	Publish func(n *Node) string
	// Dir is an existing directory in which the nodes are installed; empty for a new
	// temporary one.
	Dir string
	// Keep prevents Close from deleting the nodes' directories.
	Keep bool
	// ClusterJSON is the content of each node's etc/cluster.json; empty for no such
	// file.
	ClusterJSON string
	// Prepare, if not nil, is called for each node after its directory has been created
	// and before it first starts.
	Prepare func(n *Node) error
	// Ruleset is passed on in each node's home.Spec.
	Ruleset func(path string) bool
	// API makes each node serve the HTTP API; see Node.APIPort.
	API bool
	// Flags are extra flags for each "testudo node" command.
	Flags []string
	// Env holds extra variables for each node's process, as NAME=VALUE.
	Env []string
	// Program is the executable that the nodes run; empty for this program.
	Program string
	// OnCallersThread gives each node the namespaces of the locked thread that starts it. The
	// node stops when that thread ends.
	OnCallersThread bool
}

// Cluster is a set of nodes that run as local processes.
type Cluster struct {
	options   Options
	dir       string
	temporary bool
	program   string
	nodes     []*Node
	witness   *Node // nil without Options.Witness
	master    atomic.Pointer[Node]
	password  string          // the password of APIUser
	life      context.Context // all node processes stop when this context ends
	end       context.CancelFunc
	freePorts func() // ends the reservation of the nodes' ports
}

// New creates the nodes' directories but leaves no node running. Nodes started later stop when
// ctx ends. The caller must call Close.
func New(ctx context.Context, o Options) (c *Cluster, err error) {
	c = &Cluster{options: o, dir: o.Dir, program: o.Program, freePorts: func() {}}
	c.life, c.end = context.WithCancel(ctx)
	defer func() {
		if err != nil {
			err = errors.Join(err, c.Close())
		}
	}()
	if c.program == "" {
		if c.program, err = os.Executable(); err != nil {
			return c, fmt.Errorf("find this program: %w", err)
		}
	}
	if c.dir == "" {
		if c.dir, err = os.MkdirTemp(TempDir(), "testudo-"); err != nil {
			return c, fmt.Errorf("make a directory for the homes: %w", err)
		}
		c.temporary = true
	}
	if err := c.makeHomes(ctx); err != nil {
		return c, err
	}
	for _, n := range c.nodes {
		if err := c.prepare(n); err != nil {
			return c, fmt.Errorf("prepare the home of %s: %w", n.Name, err)
		}
	}
	return c, nil
}

// maxTempDir is the maximum length of the temporary directory's path. With a longer
// one, the paths of the nodes' sockets wouldn't fit in a Unix socket address.
const maxTempDir = 40

// TempDir returns os.TempDir, or /tmp if that path is too long for sockets below it.
func TempDir() string {
	if dir := os.TempDir(); len(dir) <= maxTempDir {
		return dir
	}
	return "/tmp"
}

// portsPerNode is the number of ports that each Node has to itself.
const portsPerNode = 5

// plan returns the nodes of the cluster, followed by the witness if there is one.
func (c *Cluster) plan() ([]*Node, error) {
	o, count := c.options, c.options.Workers+1
	if o.Masters > count || o.Witness && o.Masters == 0 {
		return nil, fmt.Errorf("%d nodes can't have %d master-eligible ones and witness=%t", count, o.Masters, o.Witness)
	}
	if o.Witness {
		count++
	}
	ports, release, err := tcpport.Reserve(portsPerNode * count)
	if err != nil {
		return nil, err
	}
	c.freePorts = release
	nodes := make([]*Node, count)
	for i := range nodes {
		n := c.newWorker(fmt.Sprintf("worker%d", i), ports[0], ports[portsPerNode*i:])
		n.Eligible = i < o.Masters
		if i == 0 {
			n.Name, n.Role = "master", "master"
		}
		if o.Masters > 0 {
			n.Name = fmt.Sprintf("node%d", i+1)
		}
		if i > o.Workers {
			n.Name, n.Role = roleWitness, roleWitness
		}
		if o.Publish != nil {
			n.published = o.Publish(n)
		}
		n.Home = filepath.Join(c.dir, n.Name)
		nodes[i] = n
	}
	return nodes, nil
}

// newWorker returns a worker that listens on the first portsPerNode ports in own.
func (c *Cluster) newWorker(name string, clusterPort int, own []int) *Node {
	n := &Node{
		Name: name, Role: "worker", Port: clusterPort, ElectionPort: own[0],
		Metrics: loopback(own[1]), EnrolPort: own[2], AgentPort: own[3], cluster: c, program: c.program,
	}
	if c.options.API {
		n.APIPort = own[4]
	}
	return n
}

func (c *Cluster) makeHomes(ctx context.Context) error {
	nodes, err := c.plan()
	if err != nil {
		return err
	}
	c.master.Store(nodes[0])
	key, mastersKey := "", newMastersKey()
	for i, n := range nodes {
		if n.Role == roleWitness {
			return c.makeWitness(n, mastersKey)
		}
		spec := home.Spec{
			Role: n.Role, Name: n.Name, Cluster: c.clusterName(), Key: key, Port: n.Port, Bind: "127.0.0.1", Metrics: n.Metrics,
			EnrolPort: n.EnrolPort, EnrolBind: "127.0.0.1", AgentPort: n.AgentPort, AgentBind: "127.0.0.1", APIPort: n.APIPort,
			Ruleset: c.options.Ruleset,
		}
		if i > 0 {
			spec.Master = "127.0.0.1"
		}
		if n.Eligible && !c.options.Join { // other workers get the list of masters from the master
			spec.Masters, spec.MastersKey = masterEntries(nodes), mastersKey
		}
		report, err := home.Init(n.Home, spec, false)
		if len(report.Created) > 0 {
			c.add(n) // even if Init failed, so that Close removes the partial installation
		}
		if err != nil {
			return fmt.Errorf("make the home of %s: %w", n.Name, err)
		}
		if i > 0 {
			continue
		}
		key = report.Key
		if err := c.createUsers(ctx); err != nil {
			return err
		}
		if c.options.Join {
			return c.joinAll(ctx, nodes[1:])
		}
	}
	return nil
}

// add records a node or the witness whose directory exists.
func (c *Cluster) add(n *Node) {
	if n.Role == roleWitness {
		c.witness = n
	} else {
		c.nodes = append(c.nodes, n)
	}
}

func (c *Cluster) prepare(n *Node) error {
	if c.options.ClusterJSON != "" {
		path := filepath.Join(n.Home, "etc", "cluster.json")
		if err := os.WriteFile(path, []byte(c.options.ClusterJSON), 0o640); err != nil {
			return err
		}
	}
	if c.options.Prepare != nil {
		return c.options.Prepare(n)
	}
	return nil
}

func (c *Cluster) clusterName() string { return cmp.Or(c.options.Cluster, "fleet") }

// Dir returns the directory in which the nodes are installed.
func (c *Cluster) Dir() string { return c.dir }

// Nodes returns the initial master followed by the other nodes, in order. A witness isn't
// among them.
func (c *Cluster) Nodes() []*Node { return c.nodes }

// Master returns the master that WaitMaster found last, or else the first node.
func (c *Cluster) Master() *Node { return c.master.Load() }

// Workers returns all nodes except Master.
func (c *Cluster) Workers() []*Node {
	master := c.Master()
	return slices.DeleteFunc(slices.Clone(c.nodes), func(n *Node) bool { return n == master })
}

// processes returns the nodes and the witness.
func (c *Cluster) processes() []*Node {
	if c.witness == nil {
		return c.nodes
	}
	return append(slices.Clone(c.nodes), c.witness)
}

// Homes returns the home directories of nodes.
func Homes(nodes []*Node) []string {
	homes := make([]string, len(nodes))
	for i, n := range nodes {
		homes[i] = n.Home
	}
	return homes
}

// Start starts all nodes and waits until they are ready. A worker is ready after its first
// complete sync with the master. ready, if not nil, is called for each node as it becomes
// ready, never concurrently. If Options.Masters > 0, Start also waits until the cluster is
// ready for a failover (see WaitMembers).
func (c *Cluster) Start(ctx context.Context, ready func(n *Node)) error {
	for _, n := range c.processes() {
		if err := n.Start(); err != nil {
			return err
		}
	}
	var mu sync.Mutex
	g, waiting := errgroup.WithContext(ctx)
	for _, n := range c.nodes {
		g.Go(func() error {
			err := n.WaitReady(waiting)
			if err == nil && ready != nil {
				mu.Lock()
				defer mu.Unlock()
				ready(n)
			}
			return err
		})
	}
	if err := g.Wait(); err != nil || c.options.Masters == 0 {
		return err
	}
	return c.WaitMembers(ctx)
}

// Close stops all processes and waits for them. It then removes the nodes' directories,
// unless Options.Keep is set.
func (c *Cluster) Close() error {
	c.end()
	var errs []error
	for _, n := range c.processes() {
		if p := n.current(); p != nil {
			<-p.ended
		}
	}
	c.freePorts()
	if c.options.Keep {
		return nil
	}
	if c.temporary {
		errs = append(errs, os.RemoveAll(c.dir))
	} else {
		for _, n := range c.processes() {
			errs = append(errs, os.RemoveAll(n.Home), removeFile(n.OutputPath()))
		}
	}
	return errors.Join(errs...)
}

func removeFile(path string) error {
	if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}
