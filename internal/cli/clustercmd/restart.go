package clustercmd

import (
	"errors"
	"fmt"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/terminal"
)

// RollingRestart implements "testudo ctl restart", which restarts nodes one at a time.
type RollingRestart struct {
	command.ClusterFlags
	All     bool          `help:"Restart all nodes, also those that don't need it."`
	Timeout time.Duration `default:"2m" placeholder:"TIME" help:"How long to wait for each node. Default: 2m."`
	Names   []string      `arg:"" optional:"" name:"node" help:"Restart these nodes, even if they don't need it."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*RollingRestart) Help() string {
	return "Agents stay connected, unless a load balancer moves them. " +
		"The command waits until each node is back and ready, and at the end until the agents have returned. " +
		"An elected master hands over first, and no restart costs the majority. " +
		"A node that can't start with its new settings returns to its last good ones, and the command stops with exit code 1. " +
		"Without names, the exit code is 3 if a node is left out because it is absent or can't be restarted from here."
}

// Validate rejects conflicting arguments.
func (c *RollingRestart) Validate() error {
	if c.All && len(c.Names) > 0 {
		return errors.New("give either --all or names of nodes")
	}
	return nil
}

// Run restarts the nodes and prints its progress.
func (c *RollingRestart) Run(e *command.Env) error {
	client, dir, err := c.Connect(e)
	if err != nil {
		return err
	}
	r := &ctl.RollingRestart{Client: client, Names: c.Names, All: c.All, Timeout: c.Timeout, Progress: c.Progress(e)}
	warnIfAllListed(e, client, c.Names)
	err = r.Run(e.Ctx)
	switch {
	case err != nil:
		err = printableError{command.WithRemedy(err, dir)}
	case len(r.Skipped) > 0 && len(c.Names) > 0:
		err = fmt.Errorf("%s can't be restarted from here", terminal.Plural(len(r.Skipped), "node"))
	case len(r.Restarted) == 0 && len(r.Missing) > 0:
		r.Progress("No node that answers needs a restart.")
	case len(r.Restarted) == 0:
		r.Progress("No node needs a restart.")
	}
	e.Record.IsPartial = len(r.Restarted) > 0
	if c.JSON {
		result := struct {
			Restarted []string          `json:"restarted"`
			Skipped   map[string]string `json:"skipped"`
			Missing   []fanout.Gap      `json:"missing_nodes,omitempty"`
		}{command.OrEmpty(r.Restarted), r.Skipped, r.Missing}
		err = errors.Join(err, command.WriteJSON(e.Out, result))
	}
	return e.EndWithGaps(err, r.Missing)
}
