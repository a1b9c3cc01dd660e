package agentcmd

import (
	"cmp"
	"fmt"
	"strconv"

	"testudo/internal/agents/groups"
	"testudo/internal/cli/command"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/terminal"
)

// Groups holds the subcommands of "testudo groups", which manage agent groups.
type Groups struct {
	List   groupsListCmd   `cmd:"" default:"withargs" help:"List the groups with their agent and file counts."`
	Add    groupsAddCmd    `cmd:"" help:"Add a group on the master."`
	Remove groupsRemoveCmd `cmd:"" help:"Remove a group and its files on the master. Its agents leave it."`
}

// groupsListCmd implements "testudo groups list".
type groupsListCmd struct {
	command.HomeFlag
	command.RemoteFlags
	JSON bool `name:"json" help:"Write JSON."`
}

// Run lists the groups with their agent and file counts.
func (c *groupsListCmd) Run(e *command.Env) error {
	admin, err := openAdmin(e, &c.RemoteFlags, c.HomeFlag)
	if err != nil {
		return err
	}
	list, err := admin.Groups(e.Ctx)
	if err != nil {
		return err
	}
	if c.JSON {
		return command.WriteJSON(e.Out, map[string]any{"groups": command.OrEmpty(list.Groups)})
	}
	if len(list.Groups) == 0 && list.Dir != "" {
		return e.Print("No groups in " + list.Dir + ".\n")
	}
	if len(list.Groups) == 0 {
		return e.Print("No groups.\n")
	}
	number := func(n *int) string {
		if n == nil {
			return "?"
		}
		return strconv.Itoa(*n)
	}
	rows := make([][]string, 0, len(list.Groups))
	for _, g := range list.Groups {
		rows = append(rows, []string{g.Name, number(g.Agents), number(g.Files)})
	}
	columns := []terminal.Column{{Title: "group"}, {Title: "agents", Right: true}, {Title: "files", Right: true}}
	return e.PrintTable(columns, rows)
}

// groupFlags are the arguments shared by "groups add" and "groups remove".
type groupFlags struct {
	command.HomeFlag
	command.RemoteFlags
	Name string `arg:"" placeholder:"GROUP" help:"Name of the group: letters, digits, '.', '_' and '-'."`
	JSON bool   `name:"json" help:"Write JSON."`
}

// groupsAddCmd implements "testudo groups add".
type groupsAddCmd struct{ groupFlags }

// Validate checks that the name is allowed for a new group.
func (c *groupsAddCmd) Validate() error {
	if err := groups.CheckName(c.Name); err != nil && c.Name != "" { // the parser reports a missing name
		return fmt.Errorf("%.64q: %w", c.Name, err)
	}
	return nil
}

// Run adds the group, and says where its files are.
func (c *groupsAddCmd) Run(e *command.Env) error {
	admin, err := openAdmin(e, &c.RemoteFlags, c.HomeFlag)
	if err != nil {
		return err
	}
	dir, err := admin.AddGroup(e.Ctx, c.Name)
	if err != nil {
		return err
	}
	if c.JSON {
		return command.WriteJSON(e.Out, struct {
			Created   string `json:"created"`
			Directory string `json:"directory,omitempty"`
		}{c.Name, dir})
	}
	where := cmp.Or(dir, layout.SharedDir+"/"+c.Name+" on the master")
	return e.Print(fmt.Sprintf("Added group %s; its files are in %s.\n", c.Name, where))
}

// groupsRemoveCmd implements "testudo groups remove".
type groupsRemoveCmd struct{ groupFlags }

// Validate checks the syntax of the group name.
func (c *groupsRemoveCmd) Validate() error {
	if err := agent.CheckGroupName(c.Name); err != nil && c.Name != "" {
		return fmt.Errorf("%.64q: %w", c.Name, err)
	}
	return nil
}

// Run removes the group and prints how many agents were in it.
func (c *groupsRemoveCmd) Run(e *command.Env) error {
	admin, err := openAdmin(e, &c.RemoteFlags, c.HomeFlag)
	if err != nil {
		return err
	}
	agents, err := admin.RemoveGroup(e.Ctx, c.Name)
	if err != nil {
		return err
	}
	if c.JSON {
		return command.WriteJSON(e.Out, map[string]any{"removed": c.Name, "agents": agents})
	}
	text := fmt.Sprintf("Removed group %s.", c.Name)
	if agents != nil {
		text += fmt.Sprintf(" Agents removed from it: %d.", *agents)
	}
	return e.Print(text + "\n")
}
