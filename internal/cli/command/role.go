package command

import (
	"context"
	"errors"
	"fmt"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/fault"
	"testudo/internal/installation/identity"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/screen"
)

// IsWorker reports whether the node in dir is known to be a worker at the moment.
func IsWorker(ctx context.Context, dir string) bool {
	ctx, cancel := context.WithTimeout(ctx, StatusTimeout)
	defer cancel()
	cfg, _ := config.Load(config.LoadOptions{Home: dir})
	role, _, _ := ctl.FindRole(ctx, cfg) // ignore the error: the role is then empty
	return role == config.Worker
}

// mayBeWorker reports whether the node in dir is a worker or can become one. It reads only
// the configuration, so the node's own process may call it.
func mayBeWorker(dir string) bool {
	cfg, _ := config.Load(config.LoadOptions{Home: dir})
	return !cfg.Cluster.Disabled && cfg.Cluster.Role == config.Worker || ctl.IsEligible(cfg)
}

// RoleForChange returns the role of the node in dir, for a command that changes keys or
// groups. If elected is true, the change must go through the running node, because only
// the master can commit it.
func RoleForChange(ctx context.Context, dir string) (role config.Role, elected bool, err error) {
	cfg, problems := config.Load(config.LoadOptions{Home: dir})
	if config.HasErrors(problems) {
		return "", false, fmt.Errorf("can't determine the role of the node in %s because its configuration has errors; 'testudo node -t' shows them", dir)
	}
	role, elected, err = ctl.FindRole(ctx, cfg)
	if errors.Is(err, ctl.ErrStoppedMember) {
		return "", false, fmt.Errorf("the node in %s is master-eligible and isn't running, so a change to its files would be undone; "+
			"start it, or run this on the master", dir)
	}
	return role, elected, WithRemedy(err, dir)
}

// RequireMaster returns an error unless the node in dir is the master. sent names the command's files.
func RequireMaster(ctx context.Context, dir, sent string) error {
	role, _, err := RoleForChange(ctx, dir)
	if err == nil && role != config.Master {
		return fmt.Errorf("the node in %s isn't the master; run this on the master, which sends %s to the workers", dir, sent)
	}
	return err
}

// RunOnMaster tells the operator of the worker in dir where to run a command that changes the
// master's data.
func RunOnMaster(ctx context.Context, dir string) string {
	if !identity.Exists(dir) {
		return "run this on the master, which sends the change to the workers"
	}
	ctx, cancel := context.WithTimeout(ctx, StatusTimeout)
	defer cancel()
	master := "which 'testudo ctl nodes' names"
	nodes, _ := ctl.New(dir).Nodes(ctx, nil) // ignore the error: the node may be stopped
	for _, n := range nodes {
		if n.Type == string(config.Master) {
			master = screen.Printable(n.Name)
		}
	}
	return "run this on the master, " + master + ", " + fault.OrLogIn
}

// IsJoinedWorker reports whether the node in dir has joined as a plain worker.
func IsJoinedWorker(dir string) bool {
	own, _ := identity.Open(dir) // ignore the error: a nil Holder has no identity
	self, joined := own.Self()
	return joined && !self.Role.Votes()
}

// StatusTimeout is the timeout for one request to the node.
const StatusTimeout = 3 * time.Second
