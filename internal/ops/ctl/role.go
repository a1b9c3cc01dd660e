package ctl

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"time"

	"testudo/internal/cluster/election/findmaster"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/terminal"
)

// ErrStoppedMember is returned by FindRole for a master-eligible node that isn't running.
// Such a node has no role, and its files are only copies of the data in the ledger.
var ErrStoppedMember = errors.New("the node is master-eligible and isn't running")

// RoleEligible is the role shown for a master-eligible node that can't be asked for its
// current role.
const RoleEligible = "eligible"

// SavedMasters returns the list of master-eligible nodes that the node in dir last saved.
func SavedMasters(dir string) []findmaster.Master {
	root, err := confine.Open(dir)
	if err != nil {
		return nil
	}
	defer root.Close()
	return findmaster.NewWorker(findmaster.WorkerConfig{Home: root}).Masters()
}

// HasJoined reports whether a node has joined an election. A former master that has lost
// its state still counts, because it joins again when it starts.
func HasJoined(cfg *config.Config) bool {
	if replica.HasState(filepath.Join(cfg.Home, layout.MastersDir)) {
		return true
	}
	isOwn := func(m findmaster.Master) bool { return m.Name == cfg.Cluster.NodeName }
	return cfg.Cluster.Role == config.Master && slices.ContainsFunc(SavedMasters(cfg.Home), isOwn)
}

// IsEligible reports whether an election, and not ossec.conf, decides a node's role.
func IsEligible(cfg *config.Config) bool {
	_, listed := cfg.OwnMasterEntry()
	return !cfg.Cluster.Disabled && (listed || HasJoined(cfg))
}

// FindRole returns a node's real role, and whether an election has decided it. It asks a
// master-eligible node, and fails if that doesn't answer. A stopped node has the role from
// its ossec.conf only if it has never joined an election.
func FindRole(ctx context.Context, cfg *config.Config) (role config.Role, elected bool, err error) {
	if cfg.Cluster.Disabled {
		return config.Master, false, nil
	}
	if !IsEligible(cfg) {
		return cfg.Cluster.Role, false, nil
	}
	running, err := New(cfg.Home).Config(ctx)
	switch {
	case err == nil:
		return config.Role(running.Type), true, nil
	case !errcode.Has(err, errcode.NotRunning):
		return "", true, err
	case HasJoined(cfg):
		return "", true, ErrStoppedMember
	}
	return cfg.Cluster.Role, false, nil
}

// ConfiguredRole describes a node's role from its configuration alone, without asking the
// node.
func ConfiguredRole(cfg *config.Config) string {
	if IsEligible(cfg) {
		return "master-eligible node"
	}
	return string(cfg.Cluster.Role)
}

// roleTimeout limits a request whose answer only improves a message.
const roleTimeout = 3 * time.Second

// IsWorker reports whether the node in dir is known to be a worker at the moment.
func IsWorker(ctx context.Context, dir string) bool {
	ctx, cancel := context.WithTimeout(ctx, roleTimeout)
	defer cancel()
	cfg, _ := config.Load(config.LoadOptions{Home: dir})
	role, _, _ := FindRole(ctx, cfg) // ignore the error: the role is then empty
	return role == config.Worker
}

// RunOnMaster tells the operator of the worker in dir where to run a command that changes the
// master's data.
func RunOnMaster(ctx context.Context, dir string) string {
	if !identity.Exists(dir) {
		return "run this on the master, which sends the change to the workers"
	}
	return "run this on the master, " + masterName(ctx, dir) + ", " + errcode.OrLogIn
}

// EditNote warns that edits of the cluster's files in the home dir don't last. It returns "" on the
// master, and if the node's role is unknown.
func EditNote(ctx context.Context, dir string) string {
	const effect = ", so edits of rules, decoders, lists and groups' files in this home are undone. Make them on the master, "
	ctx, cancel := context.WithTimeout(ctx, roleTimeout)
	defer cancel()
	cfg, _ := config.Load(config.LoadOptions{Home: dir})
	switch role, _, err := FindRole(ctx, cfg); {
	case role == config.Worker:
		return "This node isn't the master" + effect + masterName(ctx, dir) + "."
	case errors.Is(err, ErrStoppedMember):
		return "This node isn't the master while it is stopped" + effect + "which 'testudo ctl masters' names."
	}
	return ""
}

// masterName returns the name of the master of the worker in dir, or how to find it.
func masterName(ctx context.Context, dir string) string {
	ctx, cancel := context.WithTimeout(ctx, roleTimeout)
	defer cancel()
	master := "which 'testudo ctl nodes' names"
	nodes, _ := New(dir).Nodes(ctx, nil) // ignore the error: the node may be stopped
	for _, n := range nodes {
		if n.Type == string(config.Master) {
			master = terminal.Printable(n.Name)
		}
	}
	return master
}

// IsJoinedWorker reports whether the node in dir has joined as a plain worker.
func IsJoinedWorker(dir string) bool {
	own, _ := identity.Open(dir) // ignore the error: a nil Holder has no identity
	self, joined := own.Self()
	return joined && !self.Role.Votes()
}
