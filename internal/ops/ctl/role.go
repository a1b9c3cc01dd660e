package ctl

import (
	"context"
	"errors"
	"path/filepath"
	"slices"

	"testudo/internal/cluster/election/findmaster"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/installation/config"
	"testudo/internal/installation/fault"
	"testudo/internal/installation/home"
	"testudo/internal/platform/confine"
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
	isOwn := func(m findmaster.Master) bool { return m.Name == cfg.Cluster.NodeName }
	return replica.HasState(filepath.Join(cfg.Home, home.MastersDir)) ||
		cfg.Cluster.Role == config.Master && slices.ContainsFunc(SavedMasters(cfg.Home), isOwn)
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
	case !fault.Has(err, fault.NotRunning):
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
