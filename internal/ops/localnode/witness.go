package localnode

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"syscall"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/node/failover"
)

// Witness holds the options of a witness (docs/failover.md). Errors name them by their flags.
type Witness struct {
	Dir             string
	Name            string
	Address         string   // at which the master-eligible nodes reach it
	Join            []string // their addresses
	Listen          string
	Cluster         string
	KeyFile         string
	ElectionTimeout time.Duration
	Metrics         string // where to serve metrics and health checks, or ""
	Debug           int    // 1 logs more, 2 even more
}

// DefaultElectionTimeout is the default of limits.election_timeout.
const DefaultElectionTimeout = 500 * time.Millisecond

// RestartSignal makes a witness start again in its process. Testudo before 0.4 ignores it.
const RestartSignal = syscall.SIGUSR1

// UseIdentity fills in the options that weren't given from the directory of a witness that has joined.
func (w *Witness) UseIdentity() error {
	holder, err := identity.Open(w.Dir)
	if err != nil || !holder.Has() {
		return err
	}
	own, _ := holder.Identity()
	self, _ := holder.Self()
	if self.Role != identity.Witness {
		return fmt.Errorf("%s is the home of node %s, not a witness's directory; start it with 'testudo node'", w.Dir, self.Name)
	}
	w.Name = cmp.Or(w.Name, self.Name)
	w.Cluster = cmp.Or(w.Cluster, own.Cluster)
	w.Address = cmp.Or(w.Address, own.Address)
	if len(w.Join) == 0 {
		w.Join = own.Masters
	}
	w.Listen = cmp.Or(w.Listen, own.Listen)
	w.Metrics = cmp.Or(w.Metrics, own.Metrics)
	return nil
}

// Settings validates the options and returns them as the witness's settings.
func (w *Witness) Settings() (cfg failover.WitnessConfig, err error) {
	cfg = failover.WitnessConfig{
		Dir: w.Dir, Cluster: cmp.Or(w.Cluster, "wazuh"), Name: w.Name, Timeout: w.ElectionTimeout,
		KeyFile: cmp.Or(w.KeyFile, filepath.Join(w.Dir, filepath.Base(layout.MastersKey))),
	}
	if w.Dir == "" || w.Name == "" || w.Address == "" || len(w.Join) == 0 {
		return cfg, errors.New("--dir, --name, --address and --join are required, unless 'testudo join' has made the directory")
	}
	if err := config.CheckWorkerName(w.Name); err != nil {
		return cfg, fmt.Errorf("--name: %w", err)
	}
	if cfg.Address, err = config.MasterAddress(w.Address, DefaultClusterPort); err != nil {
		return cfg, fmt.Errorf("--address: %w", err)
	}
	_, port, _ := net.SplitHostPort(cfg.Address) // MasterAddress has validated it
	cfg.Listen = cmp.Or(w.Listen, net.JoinHostPort("0.0.0.0", port))
	if _, _, err := net.SplitHostPort(cfg.Listen); err != nil {
		return cfg, fmt.Errorf("--listen must be HOST:PORT: %w", err)
	}
	if w.ElectionTimeout < 400*time.Millisecond || w.ElectionTimeout > 10*time.Second {
		return cfg, errors.New("--election-timeout must be between 400ms and 10s")
	}
	if _, _, err := net.SplitHostPort(w.Metrics); err != nil && w.Metrics != "" {
		return cfg, fmt.Errorf("--metrics must be HOST:PORT: %w", err)
	}
	cfg.Join = make([]string, len(w.Join))
	for i, text := range w.Join {
		if cfg.Join[i], err = config.MasterAddress(text, DefaultClusterPort); err != nil {
			return cfg, fmt.Errorf("--join: %w", err)
		}
	}
	return cfg, nil
}
