// Package responsecmd has the commands for active responses: execd and firewall.
package responsecmd

import (
	"testudo/internal/cli/command"
	"testudo/internal/ops/serve"
)

// Execd implements "testudo execd".
type Execd struct {
	command.HomeFlag
}

// Run runs active responses until a signal ends it.
func (c *Execd) Run(e *command.Env) error {
	dir, err := c.Locate("")
	if err != nil {
		return err
	}
	return serve.Execd(e.Ctx, dir)
}
