package agentcmd

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/cli/command"
	"testudo/internal/installation/agent"
	"testudo/internal/ops/agentadmin"
	"testudo/internal/platform/terminal"
)

// agentGroupsCmd shows and changes the groups of one agent.
type agentGroupsCmd struct {
	command.ClusterFlags
	Agent  string   `arg:"" help:"ID or name of the agent."`
	Set    []string `placeholder:"GROUP" xor:"add,remove" help:"Put the agent in exactly these groups, in this order."`
	Add    []string `placeholder:"GROUP" xor:"add" help:"Append these groups to the agent's groups."`
	Remove []string `placeholder:"GROUP" xor:"remove" help:"Remove the agent from these groups. If none remains, it joins the group default."`
	byFlag
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*agentGroupsCmd) Help() string {
	return "The settings of a later group override those of an earlier one. " +
		"You can make changes on any running node that is connected to the master, " +
		"but on a worker that has joined with a token only with --url."
}

// Validate checks the group names in --set, --add and --remove.
func (c *agentGroupsCmd) Validate() error {
	for _, groups := range [][]string{c.Set, c.Add, c.Remove} {
		if groups != nil && len(groups) == 0 {
			return errors.New("--set, --add and --remove need the name of a group")
		}
		for _, group := range groups {
			if err := agent.CheckGroupName(group); err != nil {
				return fmt.Errorf("%.64q: %w", group, err)
			}
		}
	}
	return nil
}

// membershipReport is the JSON output of "testudo agents groups".
type membershipReport struct {
	agentReport
	Groups  []string `json:"groups"`
	Changed bool     `json:"changed"`
}

// Run applies the requested change, if any, and prints the agent's resulting groups.
func (c *agentGroupsCmd) Run(e *command.Env) error {
	admin, err := openAdmin(e, &c.RemoteFlags, c.HomeFlag)
	if err != nil {
		return err
	}
	key, err := admin.Find(e.Ctx, c.Agent, c.By)
	if err != nil {
		return err
	}
	e.Record.Details.Add("name", key.Name)
	old, groups, err := admin.Regroup(e.Ctx, key.ID, agentadmin.Regrouping{Set: c.Set, Add: c.Add, Remove: c.Remove})
	if err != nil {
		return err
	}
	if c.JSON {
		return command.WriteJSON(e.Out, membershipReport{
			agentReport: reportOf(key),
			Groups:      command.OrEmpty(groups),
			Changed:     !slices.Equal(old, groups),
		})
	}
	list := cmp.Or(strings.Join(groups, ", "), "(none)")
	line := fmt.Sprintf("Groups of agent %s, %s: %s", key.Text, key.Name, list)
	return e.Print(terminal.Printable(line) + "\n")
}
