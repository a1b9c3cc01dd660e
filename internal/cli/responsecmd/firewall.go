package responsecmd

import (
	"context"
	"fmt"
	"net/netip"
	"time"

	"testudo/internal/analysis/respond/firewall"
	"testudo/internal/cli/command"
	"testudo/internal/installation/home"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/serve"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/sdnotify"
	"testudo/internal/platform/terminal"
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
	return e.PrintTable([]terminal.Column{{Title: "address"}, {Title: "blocked until"}}, rows)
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
	}
	if !reply.WasBlocked {
		return fmt.Errorf("%s isn't blocked", address)
	}
	return e.Print(fmt.Sprintf("Unblocked %s. To keep it from being blocked again, add it to <white_list>.\n", address))
}

type firewallServeCmd struct {
	command.HomeFlag
}

// Run serves until a signal ends it.
func (c *firewallServeCmd) Run(e *command.Env) error {
	dir, err := c.Locate("")
	if err != nil && sdnotify.IsManaged() {
		fmt.Fprintf(e.Err, "Waiting for the node's first start: %v\n", err)
		if !c.awaitNode(e.Ctx) {
			return nil
		}
		dir, err = c.Locate("")
	}
	if err != nil {
		return err
	}
	return serve.Firewall(e.Ctx, dir)
}

// awaitNode waits until a node runs, whose home is then complete. It returns false if ctx ends
// first. On a new machine the node's service creates the home, and systemd starts that service
// only once this one is ready.
func (c *firewallServeCmd) awaitNode(ctx context.Context) bool {
	_ = sdnotify.Ready() // if this fails, systemd reports a timeout
	for lifecycle.Sleep(ctx, 200*time.Millisecond) {
		dir, _ := home.Locate(c.Home)
		if _, running, _ := ctl.FindProcess(ctx, dir); running {
			return true
		}
	}
	return false
}
