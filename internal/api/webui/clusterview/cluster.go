package clusterview

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/cluster/exchange/health"
	"testudo/internal/cluster/exchange/nodeinfo"
)

const (
	// reuseFor is how long the master caches a snapshot for all nodes that ask.
	reuseFor = time.Second
	// snapshotTimeout bounds a snapshot on the master, whose database may be stuck.
	snapshotTimeout = 10 * time.Second
	// maxAsked is the maximum number of workers that the master queries concurrently.
	maxAsked = 32
)

// Cluster is the state of all nodes.
type Cluster struct {
	At    time.Time `json:"at"`
	Nodes []Node    `json:"nodes"` // the master first, then by name

	// Reports are the same that "testudo status" gets on this node, for health.Assess.
	Reports []health.Report `json:"-"`
	// Basic means that the master doesn't support these functions, as with Wazuh 4.7.5. The Nodes
	// field then omits disconnected workers, the state of files, and the vitals of other
	// nodes.
	Basic bool `json:"-"`
	// NoMaster is set if this worker can't reach its master. The other nodes then come from
	// the last snapshot, if there was one, and have the state health.Unknown.
	NoMaster *Outage `json:"-"`
}

// Outage describes why a worker can't reach its master.
type Outage struct {
	Address        string // the master's address, as HOST:PORT
	Since          time.Time
	Reason, Remedy string // may be empty
}

// Node is the state of one node.
type Node struct {
	Name    string `json:"name"`
	Address string `json:"address"`
	Version string `json:"version"` // cluster protocol version, such as "4.7.5"
	Master  bool   `json:"master"`
	Testudo bool   `json:"testudo"` // false if it runs Wazuh, or if that isn't known

	// State is health.Well for every connected node, even one with problems. The other fields
	// report those problems.
	State health.State `json:"state"`
	// Since is when the node connected, left or was first refused; zero if unknown.
	Since  time.Time `json:"since,omitzero"`
	Agents int       `json:"agents"` // connected agents

	InStep      bool      `json:"in_step"` // the node's files matched the master's at the last check
	LastCheck   time.Time `json:"last_check,omitzero"`
	BehindSince time.Time `json:"behind_since,omitzero"`
	FilesBehind int       `json:"files_behind"` // 0 if the number isn't known
	Syncs       []Sync    `json:"syncs,omitempty"`

	Vitals *Vitals `json:"vitals,omitempty"` // nil if the node doesn't report them
}

// Sync is the latest run of one exchange between the master and a worker.
type Sync struct {
	What    string    `json:"what"`
	Started time.Time `json:"started,omitzero"` // zero if it hasn't run
	Ended   time.Time `json:"ended,omitzero"`
	Failing bool      `json:"failing"`
}

// Find returns the node with the name, or nil.
func (c *Cluster) Find(name string) *Node {
	if i := slices.IndexFunc(c.Nodes, func(n Node) bool { return n.Name == name }); i >= 0 {
		return &c.Nodes[i]
	}
	return nil
}

func (c *Cluster) sort() {
	slices.SortFunc(c.Nodes, func(a, b Node) int {
		switch {
		case a.Master && !b.Master:
			return -1
		case b.Master && !a.Master:
			return 1
		}
		return cmp.Compare(a.Name, b.Name)
	})
}

// Cluster returns the state of all nodes. The caller must not change it. An unreachable
// master isn't an error; see Cluster.NoMaster.
func (s *Service) Cluster(ctx context.Context) (*Cluster, error) {
	var reports []health.Report
	var asking sync.WaitGroup
	asking.Go(func() { reports = s.cfg.Reports(context.WithoutCancel(ctx)) }) // a cancelled request would call all workers silent
	shared, err := s.snapshot(ctx)
	asking.Wait()
	if err != nil {
		return nil, err
	}
	c := *shared
	c.Reports = reports
	return &c, nil
}

// snapshot is like Cluster, but leaves out the reports.
func (s *Service) snapshot(ctx context.Context) (*Cluster, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.cfg.Master == nil {
		return s.fromMaster(ctx), nil
	}
	if s.last == nil || time.Since(s.last.At) > reuseFor {
		// Don't cancel the snapshot when the caller's request ends, because other callers
		// wait for the result.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), snapshotTimeout)
		defer cancel()
		c, err := s.takeSnapshot(ctx)
		if err != nil {
			return nil, err
		}
		s.last = c
	}
	return s.last, nil
}

// takeSnapshot gathers the state of the cluster's nodes. It runs on the master.
func (s *Service) takeSnapshot(ctx context.Context) (*Cluster, error) {
	nodes, err := s.cfg.Health(ctx)
	if err != nil {
		return nil, err
	}
	c := fromHealth(nodes)
	for _, w := range s.cfg.Master.Workers() {
		if n := c.Find(w.Name); n != nil {
			n.addSnapshot(&w)
		}
	}
	for _, d := range s.cfg.Master.Absent() {
		if c.Find(d.Name) == nil {
			c.Nodes = append(c.Nodes, Node{Name: d.Name, Address: d.Address, Version: d.Version, State: health.Gone, Since: d.Ended})
		}
	}
	for _, r := range s.cfg.Master.Reports() {
		if r.State == health.Refused && c.Find(r.Node) == nil && r.Since != nil {
			c.Nodes = append(c.Nodes, Node{Name: r.Node, State: health.Refused, Since: *r.Since})
		}
	}
	c.sort()
	s.addOwnVitals(c)
	s.askWorkers(ctx, c)
	c.At = time.Now()
	return c, nil
}

// fromHealth returns the connected nodes, with the facts that every master reports.
func fromHealth(nodes nodeinfo.Health) *Cluster {
	c := &Cluster{At: time.Now(), Nodes: make([]Node, len(nodes.Nodes))}
	for i, h := range nodes.Nodes {
		n := &c.Nodes[i]
		*n = Node{Name: h.Name, Address: h.Address, Version: h.Version, Master: h.Status == nil, State: health.Well, Agents: h.ActiveAgents}
		if t := h.Status; t != nil {
			n.LastCheck = t.Check.Ended
			n.Syncs = []Sync{
				syncCheck:  {What: "Check of files", Started: t.Check.Started, Ended: t.Check.Ended},
				syncFiles:  {What: "Transfer of files", Started: t.Sync.Started, Ended: t.Sync.Ended},
				syncStates: {What: "Agents’ states", Started: t.AgentInfo.Started, Ended: t.AgentInfo.Ended},
				syncGroups: {What: "Agents’ groups", Started: t.Groups.Started, Ended: t.Groups.Ended},
			}
		}
	}
	c.sort()
	return c
}

// Indexes of Node.Syncs.
const (
	syncCheck = iota
	syncFiles
	syncStates
	syncGroups
)

func (n *Node) addSnapshot(w *nodeinfo.Snapshot) {
	files := &w.Files
	n.Testudo, n.Since = w.Testudo, w.Connected
	n.InStep, n.BehindSince = !files.InStepSince.IsZero(), files.BehindSince
	if !n.BehindSince.IsZero() && files.Compared {
		n.FilesBehind = files.Missing + files.Shared + files.Extra
	}
	n.Syncs[syncFiles].Failing = files.Problem.Exists()
	n.Syncs[syncStates].Failing = w.Info.Problem.Exists()
	n.Syncs[syncGroups].Failing = w.Groups.Problem.Exists()
}

func (s *Service) addOwnVitals(c *Cluster) {
	if n := c.Find(s.cfg.Node); n != nil {
		n.Testudo, n.Vitals = true, s.vitals()
	}
}

// askWorkers adds the vitals of the connected Testudo workers.
func (s *Service) askWorkers(ctx context.Context, c *Cluster) {
	ctx, cancel := context.WithTimeout(ctx, workerTimeout)
	defer cancel()
	var group errgroup.Group
	group.SetLimit(maxAsked)
	for i := range c.Nodes {
		n := &c.Nodes[i]
		if !n.Testudo || n.Master {
			continue
		}
		group.Go(func() error {
			if ctx.Err() == nil { // after the timeout, skip the remaining workers
				n.Vitals, _ = ask[*Vitals](ctx, s, n.Name, "vitals", struct{}{}) // the reports say why a worker doesn't answer
			}
			return nil
		})
	}
	_ = group.Wait() // no task fails
}

// fromMaster asks the master for the state of the cluster. It runs on a worker.
func (s *Service) fromMaster(ctx context.Context) *Cluster {
	link := s.cfg.Worker.Link()
	if link.Connected().IsZero() {
		p := link.Problem()
		return s.withoutMaster(Outage{Address: link.MasterAddress(), Since: cmp.Or(p.Since, s.started), Reason: p.Text, Remedy: p.Remedy})
	}
	ctx, cancel := context.WithTimeout(ctx, masterTimeout)
	defer cancel()
	if s.cfg.Worker.MasterIsTestudo() {
		if c, err := ask[Cluster](ctx, s, "", "cluster", struct{}{}); err == nil {
			s.last = &c
			return s.last
		}
	}
	health, err := s.cfg.Health(ctx)
	if err != nil {
		return s.withoutMaster(Outage{Address: link.MasterAddress(), Reason: "the master is connected, but doesn't answer"})
	}
	c := fromHealth(health)
	c.Basic = true
	s.addOwnVitals(c)
	s.last = c
	return c
}

// withoutMaster builds the state of the cluster on a worker that can't reach its master,
// from its own vitals and the last snapshot.
func (s *Service) withoutMaster(outage Outage) *Cluster {
	c := &Cluster{At: time.Now(), NoMaster: &outage}
	if s.last != nil {
		for _, n := range s.last.Nodes {
			c.Nodes = append(c.Nodes, Node{Name: n.Name, Address: n.Address, Version: n.Version, Master: n.Master, State: health.Unknown})
		}
	}
	if c.Find(s.cfg.Node) == nil {
		c.Nodes = append(c.Nodes, Node{Name: s.cfg.Node})
	}
	c.sort()
	s.addOwnVitals(c)
	own := c.Find(s.cfg.Node)
	if e := own.Vitals.Election; e != nil { // take the master from the election: it may have changed since the last snapshot
		for i := range c.Nodes {
			c.Nodes[i].Master = c.Nodes[i].Name == e.Master
		}
		c.sort()
		own = c.Find(s.cfg.Node)
	}
	own.State, own.Agents = health.Well, own.Vitals.Agents
	return c
}
