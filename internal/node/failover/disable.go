package failover

import (
	"context"
	"errors"
	"fmt"
	"syscall"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
)

// disable turns the election off on this node: the last member becomes a fixed master
// again, and a removed node becomes a worker. The configuration must already specify the
// new role, or the next start would give the node a different one.
func (c *Controller) disable(ctx context.Context, e *election) (string, error) {
	s := e.replica.Status()
	role := config.Master
	switch lease := c.adopted.Load(); {
	case s.Removed:
		role = config.Worker
	case len(s.Members) != 1:
		return "", errors.New("only a removed node, or a master that is the last member, can end the election; " +
			"use 'testudo ctl masters remove NAME' first")
	case lease == nil || lease.Err() != nil:
		return "", errors.New("this node hasn't taken over as the master, so its files may lack acknowledged changes; " +
			"see its log, and repeat the command")
	}
	cfg, err := c.cfg.Reload()
	if err != nil {
		return "", err
	}
	if err := checkConfigured(cfg, role); err != nil {
		return "", err
	}
	err = c.betweenRoles(ctx, func() (plan, error) {
		if role == config.Master {
			syscall.Sync() // while the ledger was authoritative, the home's files were written without fsync
		}
		if err := c.leaveElection(e); err != nil {
			return plan{}, err
		}
		c.fixedMaster.Store(role == config.Master)
		return plan{}, nil
	})
	message := fmt.Sprintf("%s is a %s by configuration.", c.name(), role)
	if role == config.Worker && cfg.Cluster.MasterAddress() != c.cfg.Node.Cluster.MasterAddress() {
		message += " Restart it, so that it uses the new <node>."
	}
	return message, err
}

// checkConfigured returns an error unless cfg gives the node the given role as a fixed
// role, with no entry in the "masters" list.
func checkConfigured(cfg *config.Config, role config.Role) error {
	if _, ok := cfg.OwnMasterEntry(); ok {
		return fmt.Errorf("delete the list \"masters\" in %s, and repeat the command", layout.Settings)
	}
	if cfg.Cluster.Role != role {
		return fmt.Errorf("set <node_type> to %s in %s, and repeat the command", role, config.ConfPath)
	}
	return nil
}
