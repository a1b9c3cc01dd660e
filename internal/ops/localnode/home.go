// Package localnode inspects and controls the node of a home on this machine.
package localnode

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/lastgood"
	"testudo/internal/node/failover"
	"testudo/internal/ops/backup"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/child"
)

// HasConf reports whether dir has an etc/ossec.conf.
func HasConf(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, config.ConfPath))
	return err == nil
}

// IsHome reports whether dir holds a node or a witness.
func IsHome(dir string) bool { return HasConf(dir) || identity.Exists(dir) }

// IsWitness reports whether dir holds a witness that has an identity.
func IsWitness(dir string) bool {
	if HasConf(dir) || !identity.Exists(dir) {
		return false
	}
	holder, err := identity.Open(dir)
	if err != nil {
		return true // the witness reports the damage when it starts
	}
	self, _ := holder.Self()
	return self.Role == identity.Witness
}

// Reserve keeps a node from starting in dir until release is called.
func Reserve(dir string) (release func(), err error) {
	lock, err := home.Reserve(dir)
	if _, inUse := errors.AsType[*home.InUseError](err); inUse {
		return nil, fmt.Errorf("a node is running in %s; end it with 'testudo stop' first", dir)
	}
	if err != nil {
		return nil, err
	}
	return sync.OnceFunc(func() { _ = lock.Release() }), nil // closing a lock file loses nothing
}

// Describe returns the manifest for a backup of dir. Its Kind is empty if ossec.conf is
// missing or too damaged to give the node's role.
func Describe(dir string) backup.Manifest {
	m := backup.Manifest{Made: time.Now().UTC().Truncate(time.Second)}
	m.UID, _, _ = home.NodeIdentity(dir)
	holder, _ := identity.Open(dir) // a nil Holder has no identity
	own, _ := holder.Identity()
	if self, ok := holder.Self(); ok {
		m.Key = fmt.Sprintf("%x", self.Key[:])
		m.Node = self.Name
		m.Cluster = own.Cluster
		if IsWitness(dir) {
			m.Kind = backup.Witness
			return m
		}
	}
	cfg, problems := home.ReadConfig(dir, home.StartedAs(dir))
	text, _ := os.ReadFile(filepath.Join(dir, config.ConfPath))
	isDamaged := config.HasErrors(problems) || !strings.Contains(string(text), "<ossec_config")
	if _, line := cfg.Source("cluster.node_name"); line == 0 && isDamaged {
		return m
	}
	m.Kind = backup.Master
	m.Node = cfg.Cluster.NodeName
	m.Cluster = cfg.Cluster.Name
	if ctl.IsEligible(cfg) {
		m.Kind = backup.Eligible
		m.Address = failover.JoinedAddress(cfg)
	} else if !cfg.Cluster.Disabled && cfg.Cluster.Role == config.Worker {
		m.Kind = backup.Worker
	}
	return m
}

// CheckSettings reads a home's configuration as its node would. The problems include those that
// lastgood.Check finds.
func CheckSettings(dir string) (*config.Config, []config.Problem) {
	cfg, problems := home.ReadConfig(dir, home.StartedAs(dir))
	return cfg, append(lastgood.Check(cfg), problems...)
}

// LoadWithAnalysis loads a home's configuration for a command that uses its rules or alerts. Unlike
// config.Load, it reads the settings of an external analysis too. The result is never nil.
func LoadWithAnalysis(dir string) (*config.Config, error) {
	cfg, problems := config.Load(config.LoadOptions{Home: dir})
	if !cfg.Runs(config.AnalysisService) {
		if analysis, ok := config.LoadAnalysis(dir, cfg.ConfFile); ok {
			cfg.Analysis = *analysis
		}
	}
	return cfg, config.Error(problems)
}

// DefaultClusterPort is the port used if an address doesn't specify one.
const DefaultClusterPort = 1516

// HowToStart tells the operator how to start a stopped node.
func HowToStart() string {
	if child.IsInContainer() {
		return "start its container"
	}
	return "start it with 'testudo node --daemon', or with systemctl if it is a service"
}

// MayBeWorker reports whether the node in dir is a worker or can become one. It reads only
// the configuration, so the node's own process may call it.
func MayBeWorker(dir string) bool {
	cfg, _ := config.Load(config.LoadOptions{Home: dir})
	return !cfg.Cluster.Disabled && cfg.Cluster.Role == config.Worker || ctl.IsEligible(cfg)
}
