package ctl

import (
	"context"
	"errors"
	"path/filepath"

	"testudo/internal/cluster/replica"
	"testudo/internal/installation/config"
	"testudo/internal/installation/fault"
	"testudo/internal/installation/home"
)

// ErrStoppedMember is returned by FindRole for a master-eligible node that isn't running.
// It has no role, and its files are copies of the ledger.
var ErrStoppedMember = errors.New("the node is master-eligible and isn't running")

// RoleEligible stands for the role of a master-eligible node that can't be asked.
const RoleEligible = "eligible"

// HasElectionState reports whether the node in dir has joined an election.
func HasElectionState(dir string) bool { return replica.HasState(filepath.Join(dir, home.MastersDir)) }

// IsEligible reports whether an election, and not ossec.conf, decides a node's role.
func IsEligible(cfg *config.Config) bool {
	_, listed := cfg.OwnMasterEntry()
	return !cfg.Cluster.Disabled && (listed || HasElectionState(cfg.Home))
}

// FindRole returns a node's real role, and whether an election has decided it. It asks a
// master-eligible node, and fails if that doesn't answer. Only a node that has never
// joined an election has the role in its ossec.conf while it is stopped.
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
	case HasElectionState(cfg.Home):
		return "", true, ErrStoppedMember
	}
	return cfg.Cluster.Role, false, nil
}
