package failover

import (
	"context"
	"errors"
	"fmt"
	"syscall"

	"testudo/internal/installation/config"
)

// disable ends the election on this node: the last member becomes a master by
// configuration again, and a removed node a worker. The configuration must already say so,
// or the next start would give the node another role.
func (c *Controller) disable(ctx context.Context, e *election) (string, error) {
	s := e.replica.Status()
	role := config.Master
	switch {
	case s.Removed:
		role = config.Worker
	case len(s.Members) != 1 || !c.master.Load():
		return "", errors.New("only a removed node, or a master that is the last member, can end the election; " +
			"use 'testudo ctl masters remove NAME' first")
	}
	if err := c.checkConfigured(role); err != nil {
		return "", err
	}
	err := c.betweenRoles(ctx, func() error {
		if role == config.Master {
			syscall.Sync() // the home was a copy of the ledger, and written without waiting for the disk
			c.follower.Set(nil)
			if err := e.replica.Disband(); err != nil {
				return err
			}
		}
		c.fixedMaster.Store(role == config.Master)
		return c.leaveElection(e)
	})
	return fmt.Sprintf("%s is a %s by configuration.", c.name(), role), err
}

// checkConfigured returns an error unless the configuration files give the node this role
// without an election.
func (c *Controller) checkConfigured(role config.Role) error {
	cfg, err := c.cfg.Reload()
	if err != nil {
		return err
	}
	if _, ok := cfg.OwnMasterEntry(); ok {
		return fmt.Errorf("delete the list \"masters\" in %s, and repeat the command", config.SettingsPath)
	}
	if cfg.Cluster.Role != role {
		return fmt.Errorf("set <node_type> to %s in %s, and repeat the command", role, config.ConfPath)
	}
	return nil
}
