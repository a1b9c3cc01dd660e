package agentcmd

import (
	"fmt"

	"testudo/internal/cli/command"
	"testudo/internal/installation/fault"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/ctl"
)

// createElected asks the elected master to create the group. The master answers after the
// commit.
func (c *groupsCreateCmd) createElected(e *command.Env, dir string) error {
	if err := ctl.New(dir).CreateGroup(e.Ctx, c.Name); err != nil {
		return command.WithRemedy(err, dir)
	}
	return c.printOnMaster(e)
}

// printOnMaster prints that the group was created. It shows only a relative path, because
// the master may be another machine.
func (c *groupsCreateCmd) printOnMaster(e *command.Env) error {
	if c.JSON {
		return command.WriteJSON(e.Out, map[string]any{"created": c.Name})
	}
	return e.Print(fmt.Sprintf("Added group %s; its files are in %s/%[1]s on the master.\n", c.Name, layout.SharedDir))
}

// removeElected asks the elected master to remove the group. The master answers after the
// commit.
func (c *groupsRemoveCmd) removeElected(e *command.Env, dir string, agents *int) error {
	err := ctl.New(dir).RemoveGroup(e.Ctx, c.Name)
	switch {
	case fault.Has(err, fault.GroupAbsent):
		return unknownGroup(dir, c.Name)
	case err != nil:
		return command.WithRemedy(err, dir)
	}
	return c.print(e, agents)
}
