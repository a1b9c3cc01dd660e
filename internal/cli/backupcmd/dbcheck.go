package backupcmd

import (
	"fmt"

	"testudo/internal/cli/command"
	"testudo/internal/ops/globaldb"
	"testudo/internal/platform/terminal"
)

// dbCheckCmd implements "testudo db check".
type dbCheckCmd struct {
	command.HomeFlag
	JSON bool `name:"json" help:"Write JSON."`
}

// Run checks the database and prints the result. The exit code is 1 if there are
// problems.
func (c *dbCheckCmd) Run(e *command.Env) error {
	dir, err := c.Locate("")
	if err != nil {
		return err
	}
	report, err := globaldb.Check(e.Ctx, dir)
	if err != nil {
		return fmt.Errorf("can't check the database of %s: %w", dir, err)
	}
	if c.JSON {
		err = command.WriteJSON(e.Out, report)
	} else {
		err = printCheck(e, report)
	}
	if err == nil && !report.OK {
		return command.CodeError(command.ExitFailed)
	}
	return err
}

func printCheck(e *command.Env, r *globaldb.Report) error {
	for _, problem := range r.Problems {
		fmt.Fprintln(e.Err, problem)
	}
	if r.Newer {
		fmt.Fprintf(e.Err, "testudo: %s is not damaged, but a node can't use it; "+
			"use a later Testudo, or restore a backup from before the file's upgrade with 'testudo restore FILE'\n", r.File)
		return nil
	}
	if !r.OK {
		fmt.Fprintf(e.Err, "testudo: %s is damaged. "+
			"Stop the node and restore a backup with 'testudo restore FILE', or move the file away. "+
			"A worker then refills its database from the master; "+
			"a master rebuilds it from etc/client.keys and loses the agents' group assignments.\n", r.File)
		return nil
	}
	state := "no node is running"
	if r.Served {
		state = "a node is running"
	}
	if r.Older {
		state += ".\nThe schema is outdated; a Testudo node backs it up and upgrades it when it starts"
	}
	_, err := fmt.Fprintf(e.Out, "%s is intact: schema %s, %s, %s, %s; %s.\n",
		r.File, r.Schema, terminal.Plural(r.Agents, "agent"), terminal.Plural(r.Groups, "group"), terminal.Size(r.Bytes), state)
	return err
}
