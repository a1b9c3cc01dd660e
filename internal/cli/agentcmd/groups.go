package agentcmd

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"testudo/internal/agents/groups"
	"testudo/internal/cli/command"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/agentadmin"
	"testudo/internal/platform/terminal"
)

// Groups holds the subcommands of "testudo groups", which manage agent groups.
type Groups struct {
	List    groupsListCmd    `cmd:"" default:"withargs" help:"List the groups with their agent and file counts."`
	Add     groupsAddCmd     `cmd:"" help:"Add a group on the master."`
	Set     groupsSetCmd     `cmd:"" help:"Make a group ephemeral, or ordinary again."`
	Collect groupsCollectCmd `cmd:"" help:"Make a group send Sysmon, PowerShell, Defender and audit logs."`
	Remove  groupsRemoveCmd  `cmd:"" help:"Remove a group and its files on the master. Its agents leave it."`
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
	if slices.ContainsFunc(list.Groups, func(g agentadmin.Group) bool { return g.Ephemeral != "" }) {
		columns = append(columns, terminal.Column{Title: "ephemeral"})
		for i, g := range list.Groups {
			rows[i] = append(rows[i], cmp.Or(g.Ephemeral, "no"))
		}
	}
	return e.PrintTable(columns, rows)
}

// groupFlags are the arguments of the commands that change a group.
type groupFlags struct {
	command.HomeFlag
	command.RemoteFlags
	Name string `arg:"" placeholder:"GROUP" help:"Name of the group: letters, digits, '.', '_' and '-'."`
	JSON bool   `name:"json" help:"Write JSON."`
}

// Validate checks the syntax of the group name.
func (c *groupFlags) Validate() error {
	if err := agent.CheckGroupName(c.Name); err != nil && c.Name != "" {
		return fmt.Errorf("%.64q: %w", c.Name, err)
	}
	return nil
}

// groupsAddCmd implements "testudo groups add".
type groupsAddCmd struct {
	groupFlags
	Ephemeral expiryFlag `placeholder:"TIME" help:"For machines that come and go: raise no alert when an agent falls silent, and remove it after this time, such as 1h."`
}

// expiryFlag is the value of --ephemeral.
type expiryFlag struct{ groups.Expiry }

// UnmarshalText implements encoding.TextUnmarshaler.
func (f *expiryFlag) UnmarshalText(text []byte) (err error) {
	if string(text) != "off" {
		f.Expiry, err = groups.ParseExpiry(string(text))
	}
	return err
}

// describe returns a line that explains the effect of the expiry on a group.
func (f *expiryFlag) describe(group string) string {
	if f.Expiry == 0 {
		return "Group " + group + " isn't ephemeral: its agents raise an alert when they fall silent, and stay.\n"
	}
	return fmt.Sprintf("Group %s is ephemeral: its agents raise no alert when they fall silent, and are removed after %v. "+
		"That doesn't apply to an agent that is in an ordinary group too.\n", group, f.Expiry)
}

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
	var about string
	if c.Ephemeral.Expiry > 0 {
		if err := admin.SetExpiry(e.Ctx, c.Name, c.Ephemeral.Expiry); err != nil {
			return fmt.Errorf("the group is added, but isn't ephemeral; try again with the command \"groups set\": %w", err)
		}
		about = c.Ephemeral.describe(c.Name)
	}
	if c.JSON {
		return command.WriteJSON(e.Out, struct {
			Created   string `json:"created"`
			Directory string `json:"directory,omitempty"`
			Ephemeral string `json:"ephemeral,omitempty"`
		}{c.Name, dir, c.Ephemeral.String()})
	}
	where := cmp.Or(dir, layout.SharedDir+"/"+c.Name+" on the master")
	return e.Print(fmt.Sprintf("Added group %s; its files are in %s.\n", c.Name, where) + about)
}

// groupsSetCmd implements "testudo groups set".
type groupsSetCmd struct {
	groupFlags
	Ephemeral expiryFlag `required:"" placeholder:"TIME" help:"Raise no alert when an agent falls silent, and remove it after this time, such as 1h. 'off' ends that."`
}

// Run changes the group.
func (c *groupsSetCmd) Run(e *command.Env) error {
	admin, err := openAdmin(e, &c.RemoteFlags, c.HomeFlag)
	if err != nil {
		return err
	}
	if err := admin.SetExpiry(e.Ctx, c.Name, c.Ephemeral.Expiry); err != nil {
		return err
	}
	if c.JSON {
		return command.WriteJSON(e.Out, map[string]string{"changed": c.Name, "ephemeral": c.Ephemeral.String()})
	}
	return e.Print(c.Ephemeral.describe(c.Name))
}

// groupsRemoveCmd implements "testudo groups remove".
type groupsRemoveCmd struct{ groupFlags }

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
