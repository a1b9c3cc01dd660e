package nodecmd

import (
	"errors"
	"fmt"

	"testudo/internal/cli/clustercmd"
	"testudo/internal/cli/command"
	"testudo/internal/ops/localnode"
)

// Restart implements "testudo restart".
type Restart struct {
	clustercmd.RollingRestart
	Needed bool `help:"Restart the nodes whose changed settings need it."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (c *Restart) Help() string {
	return "Without arguments, it checks the settings of this home's node, restarts it and waits until it is ready. " +
		"The process stays, unless its program was upgraded. " +
		"With names, --all or --needed, it restarts nodes of the cluster one at a time, the master last. " + c.RollingRestart.Help()
}

// Validate rejects conflicting arguments.
func (c *Restart) Validate() error {
	if c.Needed && (c.All || len(c.Names) > 0) {
		return errors.New("give either --needed, --all or names of nodes")
	}
	return c.RollingRestart.Validate()
}

// Run restarts this node, or nodes of the cluster.
func (c *Restart) Run(e *command.Env) error {
	isRolling := c.Needed || c.All || len(c.Names) > 0
	if err := c.RefuseIf(!isRolling, "with --url, name the nodes to restart, or give --needed or --all"); err != nil {
		return err
	}
	if isRolling {
		return c.RollingRestart.Run(e)
	}
	dir, err := c.LocateRunning(e.Ctx)
	if err != nil {
		return err
	}
	p, err := localnode.FindProcess(e.Ctx, dir, e.Caller())
	if err != nil {
		return err
	}
	if p == nil {
		return fmt.Errorf("no node is running in %s; %s", dir, localnode.HowToStart())
	}
	name := localnode.Describe(dir).Node
	if err := p.Restart(e.Ctx, c.Timeout, c.Progress(e)); err != nil {
		return err
	}
	if c.JSON {
		return command.WriteJSON(e.Out, map[string]any{"restarted": []string{name}, "skipped": map[string]string{}})
	}
	return nil
}
