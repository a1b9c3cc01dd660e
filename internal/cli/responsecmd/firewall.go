package responsecmd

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
	"testudo/internal/cli/command"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/why"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/node/failover"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/screen"
	"testudo/internal/platform/sdnotify"
	"testudo/internal/platform/unixsock"
)

// Firewall holds the subcommands of "testudo firewall".
type Firewall struct {
	List   firewallListCmd   `cmd:"" default:"withargs" help:"List the addresses that are blocked on this machine."`
	Remove firewallRemoveCmd `cmd:"" help:"Unblock an address. Its next alert blocks it again."`
	Serve  firewallServeCmd  `cmd:"" help:"Carry out the node's blocks with nftables. testudo-firewall.service runs this."`
}

// askFirewall sends a request to the firewall service of the home.
func askFirewall(ctx context.Context, h command.HomeFlag, request firewall.Request) (firewall.Reply, error) {
	dir, err := h.Locate("")
	if err != nil {
		return firewall.Reply{}, err
	}
	return firewall.Ask(ctx, dir, request)
}

type firewallListCmd struct {
	command.HomeFlag
	JSON bool `help:"Print JSON."`
}

// Run prints the blocks.
func (c *firewallListCmd) Run(e *command.Env) error {
	reply, err := askFirewall(e.Ctx, c.HomeFlag, firewall.Request{})
	switch {
	case err != nil:
		return err
	case c.JSON:
		return command.WriteJSON(e.Out, map[string]any{"blocks": command.OrEmpty(reply.Blocks)})
	case len(reply.Blocks) == 0:
		return e.Print("No address is blocked.\n")
	}
	rows := make([][]string, len(reply.Blocks))
	for i, b := range reply.Blocks {
		rows[i] = []string{b.Address.String(), b.Until.Local().Format(time.DateTime)}
	}
	return e.Print(screen.Table([]screen.Column{{Title: "address"}, {Title: "blocked until"}}, rows, screen.New(e.Out).Width()))
}

type firewallRemoveCmd struct {
	command.HomeFlag
	Address string `arg:"" help:"An IPv4 or IPv6 address."`
}

// Run ends a block.
func (c *firewallRemoveCmd) Run(e *command.Env) error {
	address, err := netip.ParseAddr(c.Address)
	if err != nil {
		return command.UsageError{Text: fmt.Sprintf("%q isn't an IP address", c.Address)}
	}
	reply, err := askFirewall(e.Ctx, c.HomeFlag, firewall.Request{Address: address})
	if err != nil {
		return err
	} else if !reply.WasBlocked {
		return fmt.Errorf("%s isn't blocked", address)
	}
	return e.Print(fmt.Sprintf("Unblocked %s. To keep it from being blocked again, add it to <white_list>.\n", address))
}

type firewallServeCmd struct {
	command.HomeFlag
}

// Run serves until a signal ends it. It logs only to standard error, like "testudo execd".
func (c *firewallServeCmd) Run(e *command.Env) error {
	dir, err := c.Locate("")
	if err != nil {
		return err
	}
	cfg, problems := home.ReadConfig(dir, home.StartedAs(dir))
	if err := config.Error(problems); err != nil {
		return err
	}
	var listener *unixsock.Listener
	err = home.AsAccount(func() (err error) {
		listener, err = unixsock.Listen(filepath.Join(dir, firewall.Socket), 0o660, -1, -1)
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
	err = firewall.Serve(e.Ctx, listener, firewall.Config{Guard: p.guard, Log: log, Ready: func() {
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
