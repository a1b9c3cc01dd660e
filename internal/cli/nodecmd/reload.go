package nodecmd

import (
	"testudo/internal/cli/command"
	"testudo/internal/ops/localnode"
)

// Reload implements "testudo reload".
type Reload struct{ command.HomeFlag }

// Help returns the extra paragraph shown by --help and in the man page.
func (*Reload) Help() string {
	return "Agents stay connected. The exit code is 1 if a change isn't in force afterwards. " +
		"Nodes that have joined apply the master's changes without this command."
}

// Run makes the node apply its settings.
func (c *Reload) Run(e *command.Env) error {
	dir, err := c.Locate("")
	if err != nil {
		return err
	}
	if err := localnode.Reload(e.Ctx, dir); err != nil {
		return err
	}
	return e.Print("The node runs with its current settings.\n")
}
