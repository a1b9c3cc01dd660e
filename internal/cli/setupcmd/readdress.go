package setupcmd

import (
	"errors"
	"fmt"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/ops/localnode"
	"testudo/internal/ops/setup"
)

// Readdress implements "testudo readdress" (docs/failover.md#change-addresses).
type Readdress struct {
	command.NodeFlags
	Address string `placeholder:"HOST[:PORT]" help:"Where the other nodes now reach this one."`
	Bind    string `placeholder:"IP" help:"The address on which its cluster port now listens."`
	Master  string `placeholder:"HOST[:PORT]" help:"Where it now reaches the master, or any master-eligible node."`
}

// restartTimeout limits the wait for the node's restart.
const restartTimeout = 2 * time.Minute

// Help returns the extra paragraph shown by --help and in the man page.
func (*Readdress) Help() string {
	return "It saves the addresses, and restarts the node or witness if that runs. The node keeps its identity and its data. " +
		"You need it only for addresses that the node can't find out: " +
		"its own name or address behind NAT, and the master's if all nodes that it knew have moved."
}

// Validate rejects a call that would change nothing.
func (c *Readdress) Validate() error {
	if c.Address+c.Bind+c.Master == "" {
		return errors.New("give --address, --bind or --master")
	}
	return nil
}

// Run saves the addresses, and restarts a running node.
func (c *Readdress) Run(e *command.Env) error {
	dir, err := c.LocateRunning(e.Ctx)
	if err != nil {
		return err
	}
	p, err := localnode.FindProcess(e.Ctx, dir, e.Caller())
	if err != nil {
		return err
	}
	addresses := setup.Readdress{Address: c.Address, Bind: c.Bind, Master: c.Master}
	if err := addresses.Save(dir); err != nil {
		return asUsage(err)
	}
	outcome := "The node isn't running; " + localnode.HowToStart()
	if p != nil {
		if err := p.RestartOnly(e.Ctx, restartTimeout, c.Progress(e)); err != nil {
			return fmt.Errorf("the addresses are saved, but: %w", err)
		}
		outcome = "The node has restarted; 'testudo status' shows whether it has found the others"
	}
	if c.JSON {
		return command.WriteJSON(e.Out, map[string]bool{"restarted": p != nil})
	}
	return e.Print("Saved the addresses. " + outcome + ".\n")
}
