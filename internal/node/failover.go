package node

import (
	"context"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/config"
	"testudo/internal/node/failover"
)

// addFailover builds the controller that chooses the node's roles, and returns the first
// role. A master-eligible node takes part in the election from here on.
func (n *Node) addFailover(ctx context.Context) (first roleSpec, err error) {
	n.failover, err = failover.New(ctx, failover.Config{
		Node: n.cfg, Home: n.home, Reload: n.reloadConfig, Workers: n.connectedWorkers,
		Log: n.log, Metrics: n.metrics, Health: n.board, Descriptors: n.budget,
	})
	if err != nil {
		return first, err
	}
	first = specOf(n.failover.FirstRole())
	n.setMaster(first.master)
	return first, nil
}

// runChosenRoles runs first, and then each role that the controller chooses.
func (n *Node) runChosenRoles(ctx context.Context, first *role) error {
	return n.failover.Run(ctx, func(ctx context.Context, chosen failover.Role) (err error) {
		r := first
		first = nil
		if r == nil {
			if r, err = n.buildRole(ctx, specOf(chosen)); err != nil {
				return err
			}
		}
		if chosen.Adopted != nil {
			chosen.Adopted()
		}
		return n.runRole(ctx, r)
	})
}

func specOf(r failover.Role) roleSpec {
	return roleSpec{master: r.Master, lease: r.Lease, epoch: r.Epoch, workers: r.Workers}
}

func (n *Node) reloadConfig() (*config.Config, error) {
	cfg, problems := config.Load(loadOptions(n.cfg))
	return cfg, config.Error(problems)
}

// connectedWorkers returns nil unless this node is the master.
func (n *Node) connectedWorkers() []member.Member {
	if r := n.roles.latest(); r != nil && r.master != nil && !r.hasEnded() {
		return r.master.members()
	}
	return nil
}

// standbyOf returns the master's name if this node is a standby.
func (n *Node) standbyOf() (master string, ok bool) {
	own := n.failover.Replica()
	if own == nil {
		return "", false
	}
	s := own.Status()
	return s.Master, s.State != replica.StateRemoved
}
