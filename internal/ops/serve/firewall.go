package serve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"time"

	"testudo/internal/analysis/respond/firewall"
	"testudo/internal/analysis/respond/response"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/why"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/node/failover"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sdnotify"
	"testudo/internal/platform/unixsock"
)

// Firewall carries out the blocks of the node in dir until ctx ends. Like [Execd], it logs only to
// standard error.
func Firewall(ctx context.Context, dir string) error {
	cfg, problems := home.ReadConfig(dir, home.StartedAs(dir))
	if err := config.Error(problems); err != nil {
		return err
	}
	var listener *unixsock.Listener
	err := home.AsOwner(dir, func() (err error) {
		listener, err = unixsock.Listen(filepath.Join(dir, firewall.Socket), 0o660)
		return err
	})
	if err != nil {
		return fmt.Errorf("serve %s: %w", firewall.Socket, err)
	}
	output, err := logging.Open(logging.Options{Stderr: true, JSON: cfg.Testudo.Log.Format == "json"})
	if err != nil {
		return errors.Join(err, listener.Close())
	}
	log := output.Logger().With(logging.Tag("Firewall"))
	p := &protected{cfg: cfg, log: log}
	err = firewall.Serve(ctx, listener, firewall.Config{Guard: p.guard, Log: log, Ready: func() {
		log.Info("Ready to block addresses.")
		_ = sdnotify.Ready() // if this fails, systemd reports a timeout
	}})
	return errors.Join(err, output.Close())
}

// protectedTime limits each of the two slow steps of protected.guard.
const protectedTime = 3 * time.Second

// protected finds the addresses that must never be blocked. When a source fails, its last
// answer stays in use.
type protected struct {
	cfg      *config.Config
	nodes    []string                // the hosts that the master has named
	voters   []string                // the hosts of the election's members
	resolved map[string][]netip.Addr // by host
	log      *slog.Logger
	failures logging.Recurring
}

// guard implements firewall.Config.Guard.
func (p *protected) guard(ctx context.Context) firewall.Guard {
	if next, problems := p.cfg.Reread(); !config.HasErrors(problems) { // the node reports errors
		p.cfg = next
	}
	var hosts []string
	if !p.cfg.Cluster.Disabled {
		p.askNode(ctx)
		hosts = slices.Concat(p.nodes, p.voters, p.cfg.Cluster.Nodes)
	}
	for _, m := range p.cfg.Testudo.Masters {
		hosts = append(hosts, m.Address)
	}
	ctx, cancel := context.WithTimeout(ctx, protectedTime)
	defer cancel()
	resolved, isNode := map[string][]netip.Addr{}, map[netip.Addr]bool{}
	for _, host := range hosts {
		if name, _, err := net.SplitHostPort(host); err == nil {
			host = name
		}
		addresses, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
		if err != nil {
			addresses = p.resolved[host]
			p.failures.Fail(p.log, slog.LevelWarn, "Can't resolve the name of a node; add its address to <white_list>.", slog.Any("err", err))
		}
		resolved[host] = addresses
		for _, address := range addresses {
			isNode[address.Unmap()] = true
		}
	}
	p.resolved = resolved
	isListed := response.WhiteList(p.cfg.Analysis.WhiteList)
	return func(address netip.Addr) string {
		if isNode[address] {
			return "it is a node of the cluster"
		} else if isListed(address.String()) {
			return "it is in <white_list>"
		}
		return ""
	}
}

// askNode renews p.voters, and p.nodes with the connected nodes and the absent workers.
func (p *protected) askNode(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, protectedTime)
	defer cancel()
	client := ctl.New(p.cfg.Home)
	if election, err := client.Masters(ctx, failover.Request{Op: failover.OpStatus}); err == nil { // works without a master
		p.voters = nil
		for _, m := range election.Masters {
			p.voters = append(p.voters, m.Address)
		}
		for _, m := range cmp.Or(election.Replica, new(replica.Status)).Members {
			p.voters = append(p.voters, m.Address)
		}
	}
	nodes, err := client.Nodes(ctx, nil)
	if err != nil {
		p.failures.Fail(p.log, slog.LevelWarn, "Can't list the cluster's nodes; only the known ones are protected.", slog.Any("err", err))
		return
	}
	p.nodes = nil
	for _, n := range nodes {
		p.nodes = append(p.nodes, n.Address)
		if n.Type != string(config.Master) {
			continue
		}
		reports, _ := client.Why(ctx, n.Name) // the next call tries again
		for _, lost := range why.Lost(reports) {
			if lost.Kind == why.AbsentWorker && lost.Address != "" {
				p.nodes = append(p.nodes, lost.Address)
			}
		}
	}
}
