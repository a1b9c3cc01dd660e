package localcluster

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/poll"
	"testudo/internal/node/failover"
)

const roleWitness = "witness"

// ElectionAddress returns the host:port at which the other masters reach the node.
func (n *Node) ElectionAddress() string { return loopback(n.ElectionPort) }

// Witness returns the witness node, or nil if Options.Witness isn't set. The witness serves
// no agents, and its Home holds only its own state.
func (c *Cluster) Witness() *Node { return c.witness }

func newMastersKey() config.Secret {
	var key [32]byte
	rand.Read(key[:])
	return config.Secret(hex.EncodeToString(key[:]))
}

// masterEntries returns the list "masters" for testudo.yaml.
func masterEntries(nodes []*Node) (list []config.MasterEntry) {
	for _, n := range nodes {
		if n.Eligible || n.Role == roleWitness {
			list = append(list, config.MasterEntry{Name: n.Name, Address: n.ElectionAddress(), Witness: !n.Eligible})
		}
	}
	return list
}

func (c *Cluster) makeWitness(n *Node, key config.Secret) error {
	if err := os.Mkdir(n.Home, 0o750); err != nil {
		return fmt.Errorf("make the directory of the witness: %w", err)
	}
	c.add(n)
	return os.WriteFile(filepath.Join(n.Home, filepath.Base(layout.MastersKey)), []byte(key.Reveal()+"\n"), 0o600)
}

func (n *Node) witnessArguments() []string {
	join := make([]string, n.cluster.options.Masters)
	for i := range join {
		join[i] = n.cluster.nodes[i].ElectionAddress()
	}
	return []string{
		"witness", "--dir", n.Home, "--name", n.Name, "--cluster", n.cluster.clusterName(), "--metrics", n.Metrics,
		"--address", n.ElectionAddress(), "--listen", n.ElectionAddress(), "--join", strings.Join(join, ","),
	}
}

// Election returns what the node knows about the masters, from its /status.
func (n *Node) Election(ctx context.Context) (failover.Report, error) {
	var page struct {
		Masters failover.Report `json:"masters"`
	}
	body, err := n.Get(ctx, "/status")
	if err != nil {
		return page.Masters, err
	}
	if err := json.Unmarshal(body, &page); err != nil {
		return page.Masters, fmt.Errorf("read the status of %s: %w", n.Name, err)
	}
	return page.Masters, nil
}

// WaitMaster waits until a node is the elected master and ready, and returns it. From then
// on Master returns it too. It doesn't ask the nodes in except; use that to skip a frozen
// node.
func (c *Cluster) WaitMaster(ctx context.Context, except ...*Node) (master *Node, err error) {
	err = waitFor(ctx, "the election of a master", func() (err error) {
		master, _, err = c.findMaster(ctx, except)
		return err
	})
	return master, err
}

// waitFor repeats check until it succeeds. If ctx ends first, the error includes the last
// failure that the end of ctx didn't cause.
func waitFor(ctx context.Context, subject string, check func() error) error {
	var last error
	err := poll.UntilTrue(ctx, readyInterval, func() bool {
		err := check()
		if last == nil || ctx.Err() == nil {
			last = err
		}
		return err == nil
	})
	if err != nil {
		return fmt.Errorf("wait for %s: %w; %w", subject, err, last)
	}
	return nil
}

// findMaster returns the ready master of the highest term and its status. If it finds none,
// the error names the nodes that didn't answer, because one of them may be the master.
func (c *Cluster) findMaster(ctx context.Context, except []*Node) (master *Node, status replica.Status, err error) {
	notFound := errors.New("no node says that it is the master")
	for _, n := range c.nodes {
		if n.PID() == 0 || slices.Contains(except, n) {
			continue
		}
		r, err := n.Election(ctx)
		if err != nil {
			notFound = fmt.Errorf("%w; %w", notFound, err)
			continue
		}
		isMaster := r.Role == string(config.Master) && r.Replica != nil && r.Replica.State == replica.StateMaster
		if isMaster && r.Replica.Term >= status.Term {
			master, status = n, *r.Replica
		}
	}
	if master == nil {
		return nil, status, notFound
	}
	if _, err := master.Get(ctx, "/readyz"); err != nil {
		return nil, status, err
	}
	c.master.Store(master)
	return master, status, nil
}

// WaitMembers is like WaitMaster, but also waits until the cluster is ready for a failover:
// all master-eligible nodes and the witness are in contact with the master and are voters.
// If there are only two members, they needn't both vote.
func (c *Cluster) WaitMembers(ctx context.Context) error {
	members := slices.DeleteFunc(slices.Clone(c.processes()), func(n *Node) bool { return !n.Eligible && n != c.witness })
	return waitFor(ctx, "the master-eligible nodes", func() error {
		master, status, err := c.findMaster(ctx, nil)
		if err != nil {
			return err
		}
		for _, n := range members {
			m, _ := status.Member(n.Name)
			lacksVote := !m.Voter && len(members) > 2
			if n != master && (!m.Reachable || lacksVote || !n.follows(ctx, master)) {
				return fmt.Errorf("%s doesn't follow %s: %+v%s", n.Name, master.Name, m, n.tail())
			}
		}
		return nil
	})
}

// follows reports whether the node itself says that it is a standby of master. The master's
// view isn't enough, because it may still describe the node's previous process.
func (n *Node) follows(ctx context.Context, master *Node) bool {
	if n.Role == roleWitness {
		return n.PID() != 0 // a witness reports no election state, so only check that it runs
	}
	r, err := n.Election(ctx)
	return err == nil && r.Replica != nil && r.Replica.State == replica.StateStandby && r.Replica.Master == master.Name
}
