package failover

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"time"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/authority"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/node/hungdisk"
	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/diskwatch"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// WitnessConfig configures RunWitness.
type WitnessConfig struct {
	Dir     string        // holds the witness's log, and its identity if it has one
	Cluster string        // the cluster's name
	Name    string        // the witness's name
	Listen  string        // HOST:PORT at which it listens
	Address string        // HOST:PORT at which the others reach it
	KeyFile string        // a copy of the masters' key; not needed with an identity
	Join    []string      // addresses of master-eligible nodes
	Timeout time.Duration // see replica.Config

	Log     *slog.Logger
	Metrics *status.Registry // may be nil
	Health  *status.Board    // may be nil

	Listening func() // is called once the port is open; may be nil
}

// RunWitness votes in the election until ctx ends. A witness that was removed keeps asking
// to join, which succeeds once an operator has added it again.
func RunWitness(ctx context.Context, cfg WitnessConfig) error {
	budget := descriptors.New(descriptors.Limit(), nil, cfg.Log)
	own, err := identity.Open(cfg.Dir)
	if err != nil {
		return err
	}
	if joined, _ := own.Identity(); joined.Address == cfg.Address {
		bind, _, _ := net.SplitHostPort(cfg.Listen) // openElection reports an invalid one
		save := func(address string) error { return readdressIdentity(own, address) }
		cfg.Address, err = followMachine(cfg.Dir, bind, cfg.Address, cfg.Log, save)
		if err != nil {
			return fmt.Errorf("record the witness's address: %w", err)
		}
	}
	e, err := openElection(ctx, portConfig{bind: cfg.Listen, keyPath: cfg.KeyFile, identity: own, descriptors: budget}, replica.Config{
		Dir: cfg.Dir, Cluster: cfg.Cluster, Name: cfg.Name, Address: cfg.Address, Witness: true, Seeds: cfg.Join, Timeout: cfg.Timeout,
		Log: cfg.Log, Metrics: cfg.Metrics, Health: cfg.Health,
	}, nil)
	if err != nil {
		return err
	}
	e.tasks.Add("identity", func(ctx context.Context) error { return authority.RunWitness(ctx, own, e.replica, cfg.Log) })
	disks := hungdisk.Config{Watch: diskwatch.New(layout.DiskProbe, cfg.Dir), Health: cfg.Health, Log: logging.OrDiscard(cfg.Log)}
	e.tasks.Add("watch of the disk", func(ctx context.Context) error { return hungdisk.Run(ctx, disks) })
	if cfg.Metrics != nil {
		status.Publish(cfg.Metrics, "masters", func() Report {
			return Report{Mode: ModeEligible, Node: cfg.Name, Role: string(replica.StateWitness), Replica: new(e.replica.Status())}
		})
	}
	if cfg.Listening != nil {
		cfg.Listening()
	}
	return e.run(ctx)
}
