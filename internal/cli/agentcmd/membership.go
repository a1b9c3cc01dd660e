package agentcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/agents/db/agentreader"
	"testudo/internal/cli/command"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/fault"
	"testudo/internal/platform/screen"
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
	return "The settings of a later group override those of an earlier one. You can make changes on any running node that is connected to the master, but on a worker that has joined with a token only with --url."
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

func (c *agentGroupsCmd) named() []string { return slices.Concat(c.Set, c.Add, c.Remove) }

// membershipReport is the JSON output of "testudo agents groups".
type membershipReport struct {
	agentReport
	Groups  []string `json:"groups"`
	Changed bool     `json:"changed"`
}

// Run applies the requested change, if any, and prints the agent's resulting groups.
func (c *agentGroupsCmd) Run(e *command.Env) error {
	access, err := openAccess(e, &c.RemoteFlags, c.HomeFlag, c.byFlag)
	if err != nil {
		return err
	}
	dir := access.where
	key, err := access.find(c.Agent)
	if err != nil {
		return err
	}
	groups, err := access.groupsOf(e.Ctx, key.ID.String())
	changed := false
	switch change := len(c.named()) > 0; {
	case change && err == nil:
		old := groups
		groups, err = c.change(e.Ctx, access, key.ID.String(), old)
		changed = !slices.Equal(old, groups)
	case !change && (fault.Has(err, fault.NotRunning) || fault.Has(err, fault.NotConnected)):
		fmt.Fprintf(e.Err, "testudo: can't reach the master; showing the groups from the database in %s\n", dir)
		groups, err = storedGroups(e.Ctx, dir, key.ID)
	case !change && fault.Has(err, fault.NotForWorkers): // the master keeps every worker's copy up to date
		groups, err = storedGroups(e.Ctx, dir, key.ID)
	}
	if err != nil {
		return command.WithRemedy(err, dir)
	}
	if c.JSON {
		return command.WriteJSON(e.Out, membershipReport{reportOf(key), command.OrEmpty(groups), changed})
	}
	return e.Print(screen.Printable(fmt.Sprintf("Groups of agent %s, %s: %s", key.Text, key.Name, cmp.Or(strings.Join(groups, ", "), "(none)"))) + "\n")
}

// change applies the flags to an agent's groups and returns the new groups. It checks
// all group names before it changes anything.
func (c *agentGroupsCmd) change(ctx context.Context, access agentAccess, id string, old []string) ([]string, error) {
	wanted := c.wanted(old)
	if len(wanted) > agent.MaxGroups {
		return nil, fmt.Errorf("an agent can be in at most %d groups; this change would make it %d", agent.MaxGroups, len(wanted))
	}
	for _, group := range c.named() {
		if slices.Contains(old, group) {
			continue
		}
		var err error
		if access.node.IsRemote() {
			err = access.checkGroup(group)
		} else { // ask the master, because a worker may lack a new group
			err = access.node.CheckGroup(ctx, group)
		}
		if fault.Has(err, fault.GroupAbsent) {
			return nil, unknownGroup(access.where, group)
		} else if err != nil {
			return nil, err
		}
	}
	if err := access.changeGroups(ctx, id, old, wanted); err != nil {
		return nil, fmt.Errorf("the change may be incomplete, see 'testudo agents groups %s': %w", id, err)
	}
	return access.groupsOf(ctx, id)
}

// wanted returns the groups that result from applying the flags to old.
func (c *agentGroupsCmd) wanted(old []string) (groups []string) {
	if len(c.Set) > 0 {
		old = c.Set
	}
	for _, group := range slices.Concat(old, c.Add) {
		if !slices.Contains(groups, group) && !slices.Contains(c.Remove, group) {
			groups = append(groups, group)
		}
	}
	if len(groups) == 0 {
		return []string{agent.DefaultGroup}
	}
	return groups
}

// storedGroups reads an agent's groups from the agent database of the node in dir.
func storedGroups(ctx context.Context, dir string, id agent.ID) (groups []string, err error) {
	reader, err := OpenAgents(ctx, dir)
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	_, err = reader.List(ctx, agentreader.Filter{After: int64(id) - 1, Limit: 1}, func(a agentreader.Agent) error {
		if a.ID == id.String() {
			groups = a.Groups
		}
		return nil
	})
	return groups, err
}
