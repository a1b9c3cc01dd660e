package agentcmd

import (
	"errors"
	"fmt"

	"testudo/internal/cli/command"
	"testudo/internal/ops/agentadmin"
	"testudo/internal/platform/terminal"
)

// agentRestartCmd implements "testudo agents restart".
type agentRestartCmd struct {
	command.ClusterFlags
	byFlag
	Agents []string `arg:"" name:"agent" help:"IDs or names of the agents."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*agentRestartCmd) Help() string {
	return "It sends each agent the active response that restarts it, and doesn't wait for the restart. " +
		"An agent with active responses turned off ignores that. The command fails if any agent is unknown or isn't connected."
}

// Validate checks that the arguments are valid agent IDs if --by=id is given.
func (c *agentRestartCmd) Validate() error { return c.check(c.Agents...) }

// Run restarts the agents. It continues with the rest if one can't be restarted.
func (c *agentRestartCmd) Run(e *command.Env) error {
	admin, err := openAdmin(e, &c.RemoteFlags, c.HomeFlag)
	if err != nil {
		return err
	}
	return c.report(e, admin.Restart(e.Ctx, c.Agents, c.By))
}

func (c *agentRestartCmd) report(e *command.Env, outcomes []*agentadmin.RestartOutcome) (err error) {
	rows := make([][]string, 0, len(outcomes))
	failed := 0
	for _, o := range outcomes {
		text := "told to restart"
		if !o.Sent {
			text = "failed: " + o.Error
			failed++
		} else {
			e.Record.Details.Add("restarted", o.Name)
			e.Record.IsPartial = true
		}
		rows = append(rows, []string{terminal.OrDash(o.ID), terminal.OrDash(o.Name), terminal.Printable(text)})
	}
	if c.JSON {
		err = command.WriteJSON(e.Out, map[string]any{"agents": outcomes, "failed": failed})
	} else {
		err = e.PrintTable([]terminal.Column{{Title: "id"}, {Title: "name"}, {Title: "result"}}, rows)
	}
	if failed > 0 {
		err = errors.Join(err, fmt.Errorf("%d of %s failed", failed, terminal.Plural(len(outcomes), "restart")))
	}
	return err
}
